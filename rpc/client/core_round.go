package client

// The stream's goroutine drives the core, until a lease in checked mode begins. From then on only the Tenure does. The
// stream then repeats what the core has matched, and serves to learn of the L1 queue, the policy and the lease's end.

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// coreRound is one round of RunCore. Only the stream's goroutine uses its fields.
type coreRound struct {
	*coreLoop
	end      context.CancelCauseFunc // the first cause counts
	workers  sync.WaitGroup
	attester *attester
	gate     *policyGate

	loaded     bool
	sequence   uint64         // newest accepted sequence that the core has from the stream
	nextInbox  uint64         // index of the next entry of the L1 queue
	creditable *pb.Creditable // the newest one
	sealed     *pb.Sealed     // the newest seal
	sealedAt   uint64         // its accepted sequence
	stated     *pb.Checksums  // the core's checksums at that seal

	mark    *pb.StreamMark // of the last item that was taken whole
	differs bool           // the core has differed within a batch, and has not reached its seal

	tenure  *Tenure // nil before Lead
	trading bool    // the core has reached the state in which the lease began
	// unclaimed is the core's checksums at sequence, while it matches: where the lease began, or the last pause ended.
	unclaimed *pb.Checksums
	pause     *pb.CreditResponse // what the core follows before it matches again; the tenure's sending is held meanwhile
}

// round runs one round, and returns the cause of its end.
func (l *coreLoop) round(parent context.Context) error {
	ctx, end := context.WithCancelCause(parent)
	r := &coreRound{
		coreLoop: l, end: end, attester: newAttester(l.client, l.cfg.Name), gate: newPolicyGate(l.client.refuseMs()),
	}
	r.workers.Go(func() { end(r.attester.run(ctx)) })
	err := l.client.Follow(ctx, &pb.FollowRequest{WithReceipts: l.core.withReceipts}, func(m *pb.FollowResponse) error {
		err := r.take(ctx, m)
		if differs, ok := errors.AsType[*differsError](err); ok {
			// The cluster must hear of this even if the round ends meanwhile, because a reloaded core agrees again.
			if err = r.attester.attest(parent, differs.statement); err == nil {
				err = reload("%w", differs)
			}
			r.diverged(differs.sealed)
		}
		if err == nil && m.GetMark() != nil {
			r.mark = m.GetMark()
		}
		return err
	})
	if lostMark(err) {
		err = reload("the stream cannot continue at its mark: %w", err)
	}
	end(err)
	r.unpause()
	r.workers.Wait()
	cause := context.Cause(ctx)
	if r.differs && (errors.Is(cause, errReload) || errors.Is(cause, errResigned)) {
		r.reportAtSeal(parent)
	}
	return cause
}

// lostMark reports whether a replica cannot continue the stream at the reader's mark. It calls the mark invalid if it has
// another root for that batch than the replica that gave the mark.
func lostMark(err error) bool {
	d := wire.ErrorDetails(err)
	return d.Reason == wire.ReasonMarkReleased || d.Reason == wire.ReasonLineageChanged || d.Field == "after"
}

// diverged calls the hook for a core that differs at a seal.
func (r *coreRound) diverged(at *pb.Sealed) {
	if r.cfg.Diverged != nil {
		r.core.exclusively(func() { r.cfg.Diverged(at.GetBatch()) })
	}
}

// matching reports whether the core runs ahead of the stream.
func (r *coreRound) matching() bool { return r.trading && r.cfg.Checked }

func (r *coreRound) take(ctx context.Context, m *pb.FollowResponse) error {
	switch item := m.GetItem().(type) {
	case *pb.FollowResponse_Records:
		return r.load(item.Records, m.GetMark().GetSequence())
	case *pb.FollowResponse_Transitions:
		return r.apply(ctx, item.Transitions.GetAccepted())
	case *pb.FollowResponse_Sealed:
		if !r.matching() {
			return r.seal(item.Sealed)
		}
		if m.GetMark().GetSequence() == r.sequence { // claims attest the other batches
			r.attester.post(statement{item.Sealed, r.unclaimed})
		}
	case *pb.FollowResponse_RolledBack:
		return reload("a rollback to batch %d: %s", item.RolledBack.GetToBatch(), item.RolledBack.GetReason())
	case *pb.FollowResponse_Creditable:
		r.creditable = item.Creditable
		return r.serveInbox(ctx)
	case *pb.FollowResponse_Policy:
		r.gate.replace(item.Policy)
	case *pb.FollowResponse_CaughtUp:
		return r.caughtUp(ctx, item.CaughtUp, m.GetMark())
	}
	return nil
}

func (r *coreRound) load(page *pb.Records, sequence uint64) error {
	if r.loaded {
		return reload("the cluster was recovered with another history")
	}
	if err := r.core.Load(page, sequence); err != nil {
		return fmt.Errorf("load a snapshot: %w", err)
	}
	if r.gate.load(page); page.GetMore() {
		return nil
	}
	r.loaded, r.sequence, r.nextInbox = true, sequence, page.GetNextInbox()
	own, err := r.core.Checksums()
	if err != nil {
		return err
	}
	if want := page.GetSealed().GetChecksums(); want != nil && !sameChecksums(own, want) {
		r.diverged(page.GetSealed())
		// Another snapshot would not help.
		return fmt.Errorf("the core has just loaded batch %d, and its checksums are {%v} instead of {%v}",
			page.GetSealed().GetBatch(), own, want)
	}
	return r.seal(page.GetSealed())
}

func (r *coreRound) apply(ctx context.Context, accepted []*pb.AcceptedTransition) error {
	for len(accepted) > 0 {
		if first := accepted[0]; r.matching() && !r.followsInPause(first.GetSequence()) {
			r.gate.streamed(first.GetTransition(), true)
			accepted = accepted[1:]
			continue
		}
		stop := r.nextStop()
		n := 1 + slices.IndexFunc(accepted, func(a *pb.AcceptedTransition) bool { return a.GetSequence() == stop })
		if n == 0 {
			n = len(accepted)
		}
		for _, a := range accepted[:n] {
			r.gate.streamed(a.GetTransition(), false)
			if inbox, ok := consumes(a.GetTransition()); ok {
				r.nextInbox = inbox + 1
			}
		}
		if err := r.core.Apply(accepted[:n]); err != nil {
			return err
		}
		if err := r.reached(ctx, accepted[n-1].GetSequence()); err != nil {
			return err
		}
		accepted = accepted[n:]
	}
	return nil
}

// nextStop returns the sequence after which trading begins or resumes; 0 for none.
func (r *coreRound) nextStop() uint64 {
	if r.tenure != nil && !r.trading {
		return r.tenure.Granted.GetMark().GetSequence()
	}
	return r.pause.GetMark().GetSequence()
}

// reached begins or resumes trading if the core has followed as far as that needs.
func (r *coreRound) reached(ctx context.Context, sequence uint64) error {
	switch {
	case r.pause == nil:
		r.sequence = sequence
		return r.beginTrading(ctx)
	case sequence < r.pause.GetMark().GetSequence():
		return nil
	}
	if err := r.resume(ctx); err != nil {
		return err
	}
	return r.serveInbox(ctx)
}

// seal compares the core's state with a batch that ends there, and attests the batch.
func (r *coreRound) seal(s *pb.Sealed) error {
	if s.GetBatch() == 0 || s.GetChecksums() == nil {
		return nil
	}
	own, err := r.core.Checksums()
	if err != nil {
		return err
	}
	r.sealed, r.sealedAt, r.stated, r.differs = s, r.sequence, own, false
	if !sameChecksums(r.stated, s.GetChecksums()) {
		return &differsError{statement{s, r.stated}}
	}
	r.attester.post(statement{s, r.stated})
	return nil
}

// caughtUp looks for the end of the core's own lease, or for a lease to take.
func (r *coreRound) caughtUp(ctx context.Context, now *pb.CaughtUp, mark *pb.StreamMark) error {
	lease := now.GetLease()
	mayLead := r.mayLead(lease)
	if r.tenure != nil {
		if err := r.tenure.endedBy(lease); err != nil {
			return err
		}
	}
	if r.matching() {
		return r.serveInbox(ctx)
	}
	switch own, err := r.core.Checksums(); {
	case err != nil:
		return err
	case sameChecksums(own, now.GetChecksums()):
	case r.sealed != nil && r.sealedAt == r.sequence: // no transition is open, so no seal will come
		return r.seal(r.sealed)
	default: // the seal ends the round, and until then the core does not lead
		r.reportWithinBatch(ctx, mark, own)
		return nil
	}
	if r.tenure != nil || !mayLead {
		return nil
	}
	return r.lead(ctx, lease.GetEpoch(), mark)
}

// lead takes the lease that follows an epoch, unless another core is faster.
func (r *coreRound) lead(ctx context.Context, epoch uint64, seen *pb.StreamMark) error {
	lease, err := r.client.Lead(ctx, r.leadRequest(epoch))
	if errors.Is(err, ErrFenced) {
		return nil
	}
	if err != nil {
		return err
	}
	r.hasLed, r.sawLease = true, true
	t := newTenure(ctx, lease, r)
	r.tenure = t
	r.workers.Go(t.hold)
	began := lease.Granted.GetMark()
	if began.GetRollbacks() != seen.GetRollbacks() || !bytes.Equal(began.GetLineage(), seen.GetLineage()) {
		return reload("the history was rolled back just before the lease began")
	}
	if r.sealed != nil {
		r.attester.post(statement{r.sealed, r.stated}) // the core's earlier attestation may not have counted
	}
	if t.gate != nil {
		if err = t.gate.listUsed(ctx, r.client); err != nil {
			return err
		}
	}
	return r.beginTrading(ctx)
}

// beginTrading calls Trade if the core has just reached the state in which its lease began.
func (r *coreRound) beginTrading(ctx context.Context) error {
	t := r.tenure
	if t == nil || r.trading || r.sequence != t.Granted.GetMark().GetSequence() {
		return nil
	}
	if err := r.startFrom(ctx, t.Granted.GetMark(), t.Granted.GetChecksums(), "at the start of the lease"); err != nil {
		return err
	}
	if err := r.tellFates(ctx, t.Granted.GetMark().GetRollbacks()); err != nil {
		return err
	}
	r.client.log.InfoContext(ctx, "trading core leads", "core", r.cfg.Name, "epoch", t.Granted.GetLease().GetEpoch())
	r.trading = true
	if err := r.serveInbox(ctx); err != nil {
		return err
	}
	r.workers.Go(func() {
		if err := r.cfg.Trade(ctx, t); err != nil {
			r.end(err)
		}
		r.end(errResigned)
	})
	return nil
}

// startFrom compares the core with the state from which it is about to trade, and keeps its checksums there.
func (r *coreRound) startFrom(ctx context.Context, at *pb.StreamMark, want *pb.Checksums, when string) (err error) {
	if r.unclaimed, err = r.core.Checksums(); err != nil || sameChecksums(r.unclaimed, want) {
		return err
	}
	r.reportWithinBatch(ctx, at, r.unclaimed)
	return reload("its checksums %s are {%v} instead of {%v}", when, r.unclaimed, want)
}

// sameChecksums compares a core's checksums with Holdfast's.
func sameChecksums(core, holdfast *pb.Checksums) bool {
	return core.GetOrders() == holdfast.GetOrders() && (core.Funds == nil || core.GetFunds() == holdfast.GetFunds())
}
