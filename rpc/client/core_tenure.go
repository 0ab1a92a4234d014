package client

// In checked mode the core has matched a transition before it is sent. So once the core has seen a transition, either
// it is sent or the round ends, and the core's state with it.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Tenure is the time for which a core holds one lease. It may be used concurrently.
type Tenure struct {
	// Granted has the lease's epoch and terms, and the state in which it began.
	Granted *pb.LeadResponse

	ctx    context.Context //nolint:containedctx // the round's, which ends with the lease
	end    context.CancelCauseFunc
	lease  *Lease
	stream *Stream
	core   *serialCore
	gate   *policyGate // nil in attested mode, and under the first protocol

	checked bool

	heard     atomic.Bool   // a receipt has come since the last look, so the lease was renewed
	delivered chan struct{} // capacity 1: signals that a group has its result

	sending sync.Mutex // held from Match to Send, so that the core and the log have one order; guards the fields below
	claims  []command.Claim
	passed  []command.Transition // the gate has let them pass
	matched []command.Claim      // the core's, for those
	scratch []byte

	mu      sync.Mutex // guards waiting; nothing blocks under it
	waiting []waitingGroup
}

// waitingGroup is a group that was sent and has no result yet.
type waitingGroup struct {
	count int
	ids   []clientID // that its orders have used
	done  func(Result)
}

func newTenure(ctx context.Context, lease *Lease, r *coreRound) *Tenure {
	t := &Tenure{
		Granted: lease.Granted, ctx: ctx, end: r.end, lease: lease, core: r.core, delivered: make(chan struct{}, 1),
		checked: r.cfg.Checked,
	}
	// A leader of 0.5.0 grants the first protocol while its minimum version is below 4.
	if r.cfg.Checked && lease.Granted.GetLease().GetProtocol() >= command.Protocol2 {
		t.gate = r.gate
	}
	t.stream = lease.Session.Stream(context.WithoutCancel(ctx), StreamConfig{}, t.deliver) // it drains after ctx has ended
	return t
}

// Submit sends a group of 1 to wire.MaxGroup transitions without waiting for their receipts; in checked mode the core
// matches them first, except those that Holdfast's policy rejects. It blocks while too many groups are in flight, and
// while the core follows an exit request.
//
// If Submit returns nil, done is called exactly once, in the order of the groups, before the next lease begins and
// before RunCore returns. [Result.Outcome] then says what became of each transition. done may be nil, and must not
// block or call Submit.
//
// If Submit returns an error, nothing was sent. The error matches [ErrFenced] if the tenure is over. Otherwise a
// transition is invalid, the core has seen none of the group, and the tenure continues.
func (t *Tenure) Submit(ts []command.Transition, done func(Result)) error {
	t.sending.Lock()
	defer t.sending.Unlock()
	if len(ts) == 0 || len(ts) > wire.MaxGroup {
		return fmt.Errorf("submit: a group has 1 to %d transitions, this has %d", wire.MaxGroup, len(ts))
	}
	for i := range ts {
		if err := cmp.Or(CheckTradable(&ts[i], t.checked), t.validate(&ts[i])); err != nil {
			return fmt.Errorf("submit: transition %d: %w", i, err)
		}
	}
	return t.send(ts, done)
}

// CheckTradable returns the error with which [Tenure.Submit] refuses a transition although it is well-formed, or nil.
//
// A core in checked mode is not given an amend without a size. It may be older than such amends, and its wrong claim
// would then let any trader end the lease.
func CheckTradable(t *command.Transition, checked bool) error {
	switch {
	case t.Kind.FromInbox():
		return errors.New("deposits and exit requests come from L1")
	case checked && t.Kind == command.Amend && t.Size == 0:
		return errors.New("an amend needs a size in checked mode: give the size that remains in the core")
	}
	return nil
}

// validate returns the error with which a replica would refuse a request that has the transition.
func (t *Tenure) validate(tr *command.Transition) (err error) {
	t.scratch, err = wire.AppendSubmission(t.scratch[:0], &command.Submission{Sequence: 1, Transition: *tr})
	return err
}

// send matches and sends valid transitions. The caller holds t.sending.
func (t *Tenure) send(ts []command.Transition, done func(Result)) error {
	if t.ctx.Err() == nil {
		err := t.matchAndSend(ts, done)
		if err == nil {
			return nil
		}
		t.fail(err)
	}
	return fmt.Errorf("submit: %w: %w", ErrFenced, context.Cause(t.ctx))
}

func (t *Tenure) matchAndSend(ts []command.Transition, done func(Result)) (err error) {
	var ids []clientID
	if t.claims = t.claims[:0]; t.gate != nil {
		ids, err = t.matchThroughGate(ts)
	} else if t.checked {
		t.claims, err = t.core.Match(t.claims, ts)
	}
	if err != nil {
		return err
	}
	t.mu.Lock()
	t.waiting = append(t.waiting, waitingGroup{len(ts), ids, done})
	t.mu.Unlock()
	if err = t.stream.SendClaimed(t.ctx, ts, t.claims); err != nil { // in attested mode the claims stay nil
		t.mu.Lock()
		t.waiting = t.waiting[:len(t.waiting)-1]
		t.mu.Unlock()
	}
	return err
}

// matchThroughGate makes the claims of a group, with as few calls of the core as the gate allows. It returns the client
// ids that the transitions have used.
func (t *Tenure) matchThroughGate(ts []command.Transition) (ids []clientID, err error) {
	for len(ts) > 0 {
		run, first := ts[:t.gate.independent(ts)], len(t.claims)
		ts, t.passed = ts[len(run):], t.passed[:0]
		for i := range run {
			var claim command.Claim
			if code := t.gate.rejection(&run[i]); code != state.Accepted {
				claim = command.Claim{Covers: command.Declined, Code: uint16(code)}
			} else {
				t.passed = append(t.passed, run[i])
			}
			t.claims = append(t.claims, claim)
		}
		if len(t.passed) == 0 {
			continue
		}
		if t.matched, err = t.core.Match(t.matched[:0], t.passed); err != nil {
			return nil, err
		}
		for i, next := 0, 0; i < len(run); i++ {
			if claim := &t.claims[first+i]; claim.Covers != command.Declined {
				if *claim, next = t.matched[next], next+1; claim.Accepted {
					ids = t.gate.accepted(&run[i], ids)
				}
			}
		}
	}
	return ids, nil
}

// deliver gives the oldest waiting group its result.
func (t *Tenure) deliver(r Result) {
	t.mu.Lock()
	g := t.waiting[0]
	t.waiting = t.waiting[1:]
	t.mu.Unlock()
	t.heard.Store(true)
	if len(g.ids) > 0 {
		t.gate.answered(g.ids, r.Receipts)
	}
	if t.stream.fenced.Load() {
		cause := ErrFenced
		if i := slices.IndexFunc(r.Receipts, disputed); i >= 0 {
			cause = fmt.Errorf("%w: the claim of submission %d differs", ErrFenced, r.Receipts[i].GetSequence())
		}
		t.fail(cause)
	}
	signal(t.delivered)
	if g.done != nil {
		g.done(r)
	}
}

func disputed(r *pb.Receipt) bool { return r.GetCode() == uint32(state.ClaimDiffers) }

// fail ends the round after an error of the lease's session.
func (t *Tenure) fail(err error) {
	if errors.Is(err, ErrSessionLost) || errors.Is(err, ErrStaleState) {
		err = reload("its lease of epoch %d has ended: %w", t.Granted.GetLease().GetEpoch(), err)
	}
	t.end(err)
}

// endedBy returns the reason to end the round if a replica's record shows that the lease has ended. The record of a
// replica that is behind has a lower epoch.
func (t *Tenure) endedBy(now *pb.Lease) error {
	switch epoch := t.Granted.GetLease().GetEpoch(); {
	case now.GetEpoch() > epoch:
		return reload("%s has taken the lease of epoch %d", now.GetHolder(), now.GetEpoch())
	case now.GetEpoch() == epoch && now.GetState() != pb.LeaseState_LEASE_STATE_HELD:
		return reload("its lease of epoch %d has ended, %s: %s", epoch, now.GetEndCause(), now.GetEndDetail())
	default:
		return nil
	}
}

// hold keeps the lease until the round ends and every group has its result. Then it resigns.
func (t *Tenure) hold() {
	life, stop := context.WithCancel(context.WithoutCancel(t.ctx))
	var renewing sync.WaitGroup
	renewing.Go(func() { t.renew(life) })
	select {
	case <-t.ctx.Done():
	case <-t.stream.done:
		t.fail(t.stream.failure())
	}
	t.drain(life)
	stop()
	renewing.Wait()
}

// renew renews the lease whenever no receipt has come for a quarter to a half of its duration, and the core answers.
func (t *Tenure) renew(ctx context.Context) {
	duration := time.Duration(t.Granted.GetLease().GetDurationMs()) * time.Millisecond
	tick := time.NewTicker(duration / 4)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		err := t.awaitCore(duration)
		if err == nil && !t.heard.Swap(false) {
			err = t.lease.Renew(ctx)
		}
		if err != nil {
			t.fail(err)
			return
		}
	}
}

// awaitCore returns when the core has answered a call. If that takes longer than the limit, it ends the round. Leaving
// out the renewals would not be enough: in attested mode Trade submits without the core, and that renews the lease too.
func (t *Tenure) awaitCore(limit time.Duration) error {
	hung := time.AfterFunc(limit, func() {
		// The round's cause is logged only when the core has answered, which may be never.
		t.lease.Session.client.log.ErrorContext(t.ctx, "trading core does not answer, and loses its lease",
			"core", t.Granted.GetLease().GetHolder(), "limit", limit)
		t.end(reload("it has not answered for %v", limit))
	})
	defer hung.Stop()
	_, err := t.core.Checksums()
	return err
}

// drain gives every group its result, and resigns. A halted or overloaded cluster may not take the groups at all. So
// after one timeout drain resigns early, which fences them. After a second one their outcome is unknown.
func (t *Tenure) drain(ctx context.Context) {
	t.sending.Lock() // a Submit that is blocked returns now, and later ones send nothing
	defer t.sending.Unlock()
	timeout := t.lease.Session.client.cfg.TryTimeout
	resign := sync.OnceFunc(func() {
		limited, cancel := context.WithTimeout(ctx, timeout)
		defer cancel()
		_ = t.lease.Resign(limited) // otherwise the lease expires
	})
	defer time.AfterFunc(timeout, resign).Stop()
	limited, cancel := context.WithTimeout(ctx, 2*timeout)
	defer cancel()
	_ = t.stream.Close(limited) // the groups without a result show what failed
	resign()
	for _, g := range t.waiting {
		if g.done != nil {
			g.done(Result{Receipts: make([]*pb.Receipt, g.count)})
		}
	}
}
