package client

// In checked mode the holder decides where each entry of the L1 queue falls between its orders. It submits a deposit
// like an order. What an exit request or a returned deposit does is Holdfast's to say, so for those the holder pauses:
// it has the cluster consume the entry, follows the stream over the result, and matches again under the same lease.

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// serveInbox consumes the entries of the newest Creditable, if the core matches.
func (r *coreRound) serveInbox(ctx context.Context) error {
	if !r.matching() || r.pause != nil {
		return nil
	}
	t := r.tenure
	r.nextInbox = t.credit(r.creditable.GetDeposits(), r.nextInbox)
	if t.gate == nil || r.creditable == nil || r.creditable.ForcedInbox == nil ||
		r.creditable.GetForcedInbox() != r.nextInbox {
		return nil
	}
	t.sending.Lock() // until unpause
	consumed, err := t.force(ctx, r.nextInbox)
	if err != nil {
		t.fail(err)
		t.sending.Unlock()
		return context.Cause(ctx)
	}
	if r.pause = consumed; consumed.GetMark().GetSequence() == consumed.GetAfterSequence() {
		return r.resume(ctx) // nothing was consumed, as during a halt; the next CaughtUp tries again
	}
	return nil
}

// followsInPause reports whether the core must apply a transition although it matches.
func (r *coreRound) followsInPause(sequence uint64) bool {
	return r.pause != nil && sequence > r.pause.GetAfterSequence()
}

// resume lets the core match again, once it has followed to the end of the pause. As at the start of the lease, no
// claim covers that state, so the core attests it if a batch ends there.
func (r *coreRound) resume(ctx context.Context) error {
	r.sequence = r.pause.GetMark().GetSequence()
	err := r.startFrom(ctx, r.pause.GetMark(), r.pause.GetChecksums(), "after an entry of the L1 queue")
	if err != nil {
		return err
	}
	r.unpause()
	return nil
}

// unpause lets the waiting calls of Submit continue.
func (r *coreRound) unpause() {
	if r.pause != nil {
		r.pause = nil
		r.tenure.sending.Unlock()
	}
}

// credit submits the deposits from an index of the L1 queue on, and returns the index after them.
func (t *Tenure) credit(deposits []*pb.Deposit, next uint64) uint64 {
	if len(deposits) == 0 {
		return next
	}
	t.sending.Lock()
	defer t.sending.Unlock()
	for _, d := range deposits {
		if d.GetInbox() != next {
			continue
		}
		tr := command.Transition{
			Kind: command.Deposit, Account: d.GetAccount(), Asset: d.GetAsset(), Amount: d.GetAmount(), Inbox: next,
		}
		if copy(tr.Address[:], d.GetAddress()); tr.Account == 0 {
			var err error
			if tr.Account, err = t.core.Account(tr.Address); err != nil {
				t.fail(err)
				break
			}
		}
		if t.validate(&tr) != nil || t.send([]command.Transition{tr}, nil) != nil {
			break // the leader credits a deposit that the holder leaves out
		}
		next++
	}
	return next
}

// force waits for all receipts, and has the cluster consume an entry of the L1 queue. The caller holds t.sending.
func (t *Tenure) force(ctx context.Context, inbox uint64) (*pb.CreditResponse, error) {
	for t.inFlight() {
		select {
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		case <-t.delivered:
		}
	}
	req := &pb.CreditRequest{Session: t.Granted.GetSession(), Inbox: inbox}
	resp, err := ask(ctx, t.lease.Session.client.urgent, pb.NewHolderServiceClient, pb.HolderServiceClient.Credit, req)
	if err != nil {
		return nil, fmt.Errorf("consume entry %d of the L1 queue: %w", inbox, markFenced(err))
	}
	return resp, nil
}

func (t *Tenure) inFlight() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return len(t.waiting) > 0
}

// consumes returns the entry of the L1 queue that a transition consumes, if any.
func consumes(t *pb.Transition) (inbox uint64, ok bool) {
	switch k := t.GetKind().(type) {
	case *pb.Transition_Deposit:
		return k.Deposit.GetInbox(), true
	case *pb.Transition_ReturnDeposit:
		return k.ReturnDeposit.GetInbox(), true
	case *pb.Transition_InboxExit:
		return k.InboxExit.GetInbox(), true
	default:
		return 0, false
	}
}
