//go:build linux

package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// With a lease only its holder trades, so two competing sequencers take the place of the flows and the writers. Each one
// sometimes takes a lease that is held, pauses for longer than its own lasts, or resigns. It then keeps submitting until
// it is fenced.

const (
	sequencers    = 2
	leaseDuration = 2 * time.Second
)

// epoch is one lease with its submissions.
type epoch struct {
	granted *pb.LeadResponse
	history *history.Session
}

// compete takes the lease whenever it can, and trades under it, until ctx ends.
func (l *load) compete(ctx context.Context, id int, g *workload.Market) error {
	for harness.Sleep(ctx, l.pause) {
		seen, err := l.client.GetLease(ctx)
		takeOver := rand.IntN(20) == 0
		if err != nil || seen.GetLease().GetState() == pb.LeaseState_LEASE_STATE_HELD && !takeOver {
			continue
		}
		lease, err := l.client.Lead(ctx, &pb.LeadRequest{
			ExpectedEpoch: seen.GetLease().GetEpoch(), TakeOver: takeOver, Holder: fmt.Sprint("sequencer", id+1),
			DurationMs: leaseDuration.Milliseconds(),
		})
		if err == nil {
			err = l.hold(ctx, lease, id, g)
		} else if ctx.Err() != nil {
			continue // the run ends, and a lease that was granted all the same expires
		}
		if err != nil && !errors.Is(err, client.ErrFenced) {
			return err
		}
	}
	return nil
}

// hold trades under a lease until it is fenced, or ctx ends.
func (l *load) hold(ctx context.Context, lease *client.Lease, id int, g *workload.Market) (err error) {
	h := &history.Session{ID: lease.Session.State().ID}
	l.mu.Lock()
	l.epochs = append(l.epochs, epoch{lease.Granted, h})
	l.mu.Unlock()
	for err == nil && harness.Sleep(ctx, l.pause/4) {
		switch lot := rand.IntN(100); {
		case lot < 1:
			harness.Sleep(ctx, 2*leaseDuration)
		case lot < 2:
			err = lease.Resign(l.life)
		case lot < 40:
			err = l.writeRegister(lease.Session, h, id)
		default:
			var t command.Transition
			g.Next(&t)
			_, err = l.submit(lease.Session, h, workload.Beside(id, t))
		}
	}
	return err
}

// checkEpochs checks that at most one epoch wrote at any time (invariant 14).
func checkEpochs(epochs []epoch) error {
	told := make([]models.Epoch, len(epochs))
	for i, e := range epochs {
		lease := e.granted.GetLease()
		told[i] = models.Epoch{Number: lease.GetEpoch(), Holder: lease.GetHolder(), Began: e.granted.GetMark().GetSequence()}
		for _, r := range e.history.Receipts {
			if client.Accepted(r) {
				told[i].Writes = append(told[i].Writes, r.GetAcceptedSequence())
			}
		}
	}
	return models.OneWriter(told)
}
