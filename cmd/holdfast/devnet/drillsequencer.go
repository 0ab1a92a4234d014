package devnet

// The drill sequencer-kill, and the handover that gives a drill its sequencers.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// handOver starts two sequencers in a mode, stops the others, and waits until one of the two trades.
func (d *drill) handOver(ctx context.Context, mode pb.CoreMode) error {
	s := d.load.sequencers
	old := s.newest().holder
	var pair []*sequencer
	for range 2 {
		q, err := s.start(ctx, mode)
		if err != nil {
			return err
		}
		pair = append(pair, q)
	}
	if err := d.awaitAttestation(ctx, pair); err != nil {
		return err
	}
	first, stop := d.load.firstWrite(s.acceptedIn(func(e epoch) bool { return slices.Contains(pair, e.holder) }))
	defer stop()
	began := time.Now()
	s.replace(pair...)
	select {
	case at := <-first:
		name := strings.ToLower(strings.TrimPrefix(mode.String(), "CORE_MODE_"))
		what := fmt.Sprintf("%s trades in %s mode", s.newest().holder.name, name)
		if old != nil {
			what += fmt.Sprintf(", %v after %s began to hand over", at.Sub(began).Round(time.Millisecond), old.name)
		}
		d.event("%s", what)
		return nil
	case <-time.After(d.o.Settle):
		return fmt.Errorf("no sequencer traded within %v", d.o.Settle)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// awaitAttestation waits until each sequencer has attested a batch, and so follows the stream.
func (d *drill) awaitAttestation(ctx context.Context, qs []*sequencer) error {
	return until(ctx, d.o.Settle, func(ctx context.Context) error {
		cores, err := d.cores(ctx)
		agrees := map[string]bool{}
		for _, a := range cores.GetAttestations() {
			agrees[a.GetCore()] = a.GetEqual()
		}
		for _, q := range qs {
			if err == nil && !agrees[q.name] {
				err = fmt.Errorf("%s has not attested a batch within %v", q.name, d.o.Settle)
			}
		}
		return err
	})
}

// killSequencer kills the holder of the lease. After the takeover an order of the dead one arrives late.
func killSequencer(ctx context.Context, d *drill, _ *member) (heal func() error, what string, err error) {
	s := d.load.sequencers
	dead := s.newest()
	dead.holder.kill()
	heal = sync.OnceValue(func() error {
		if err := d.writeLate(ctx, dead); err != nil {
			return err
		}
		_, err := s.start(ctx, dead.granted.GetLease().GetMode())
		return err
	})
	return heal, fmt.Sprintf("%s killed; its lease of epoch %d lasts %v", dead.holder.name, dead.number(), drillLease), nil
}

// writeLate submits an order in the session of an ended lease, as a sequencer does that was paused and not dead. It
// tries each number that the dead one may have used, up to the first free one, which must be fenced.
func (d *drill) writeLate(ctx context.Context, e epoch) error {
	ctx, cancel := context.WithTimeout(ctx, d.o.Settle)
	defer cancel()
	late := command.Submission{Transition: command.Transition{
		Kind: command.Place, Market: 1, Account: exampleAccount, Side: command.Bid, Type: command.Market, Size: 1,
	}}
	if e.granted.GetLease().GetMode() == pb.CoreMode_CORE_MODE_CHECKED {
		late.Claim = command.Claim{Covers: command.OrdersOnly}
	}
	for late.Sequence = e.answered + 1; ; late.Sequence++ {
		m, err := wire.SubmissionProto(&late)
		if err != nil {
			return err
		}
		req := &pb.SubmitOneRequest{Session: e.granted.GetSession(), Submission: m}
		resp, err := client.Ask(ctx, d.client, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOne, req)
		if err != nil {
			return fmt.Errorf("submit a late order of epoch %d: %w", e.number(), err)
		}
		switch status := resp.GetReceipt().GetStatus(); status {
		case pb.ReceiptStatus_RECEIPT_STATUS_FENCED:
			return nil
		case pb.ReceiptStatus_RECEIPT_STATUS_CONFLICT, pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED: // the number is used
		default:
			return errors.New("a late order of the dead sequencer was not fenced: " + status.String())
		}
	}
}
