package client

// RunCore works in rounds. A round loads a snapshot, follows the stream, and holds at most one lease. Whatever ends a
// lease or discredits the core's state ends the round, and the next round begins from nothing. So expiry, takeover,
// rollback and drift have one recovery, and it is the code that runs at every start.
//
//	core_round.go   follows the stream, compares and leads
//	core_attest.go  attests
//	core_tenure.go  submits, renews and resigns
//	core_policy.go  rejects what Holdfast's policy would, before the core matches it
//	core_inbox.go   consumes the L1 queue between the orders
//	core_fates.go   tells the core what became of removed transitions
//	core_serial.go  calls the core, one call at a time
//	core_groups.go  gives a group of transitions to a core that takes single ones

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Core is a sequencer's trading core, as [Client.RunCore] drives it. Its methods are called one at a time, but not
// always from the same goroutine. An error from one of them ends RunCore.
//
// The lease is renewed only while the core answers: RunCore calls Checksums before each renewal. So a call that takes
// more than half of the lease's duration may end the lease, and one that hangs does.
type Core interface {
	// Load takes a page of a snapshot. If the page has First set, the core discards its state before. With the last page,
	// which has More unset, sequence is the newest accepted sequence in the snapshot.
	Load(page *pb.Records, sequence uint64) error
	// Apply executes an accepted transition in its normalized form: a cancel or an amend names only the order's id, which
	// is the sequence of the transition that placed or moved the order. If the core's rules reject the transition, Apply
	// returns nil all the same, so that the checksums tell the cluster of the difference.
	Apply(sequence uint64, t command.Transition) error
	// Checksums returns a new message with the checksums of the core's state (deploy/manual/reference/formats.md). A
	// core without a ledger leaves Funds nil.
	Checksums() *pb.Checksums
}

// ReceiptCore is a Core that needs Holdfast's receipts to follow. A core without a ledger does: it cannot tell how much
// of a market bid the account could pay for.
type ReceiptCore interface {
	Core
	// ApplyWithReceipt is called instead of Apply.
	ApplyWithReceipt(sequence uint64, t command.Transition, r *pb.Receipt) error
}

// Matcher is a Core that matches orders before Holdfast does, which checked mode requires. While it leads, Apply still
// gets the transitions that an exit request or a returned deposit causes.
type Matcher interface {
	Core
	// Match executes a transition of the lease's holder, and reports whether the core accepted it. Apply is not called
	// for it. An accepted transition takes the next sequence; a cancel-all takes one for each order.
	Match(t command.Transition) bool
	// Account returns the account for a deposit to an address that had none when the deposit became creditable. That is
	// an unused id other than 0, unless an earlier deposit has opened an account for the address.
	Account(address command.Address) uint64
}

// GroupCore is a core that takes transitions in groups, and whose every call may fail. That suits a core whose calls
// are expensive, such as one in another process. Otherwise [Core] and [Matcher] describe it.
type GroupCore interface {
	Load(page *pb.Records, sequence uint64) error
	// Apply executes accepted transitions. They have receipts if WantsReceipts says so.
	Apply(accepted []*pb.AcceptedTransition) error
	WantsReceipts() bool
	Checksums() (*pb.Checksums, error)
	// Match appends a claim for each transition to claims. It and Account are called only in checked mode.
	Match(claims []command.Claim, ts []command.Transition) ([]command.Claim, error)
	Account(address command.Address) (uint64, error)
}

// CoreConfig says what part a core plays.
type CoreConfig struct {
	// Name identifies the core in attestations and in the lease; 1 to 64 bytes. Give each instance its own.
	Name string
	// Trade submits orders while the core holds the lease. It is called once for each lease, and must return when ctx
	// ends; context.Cause says why the lease ended. If Trade is nil, the core only follows and attests.
	Trade func(ctx context.Context, t *Tenure) error
	// Checked selects checked mode, for which the core must be a Matcher. The default is attested mode.
	Checked bool
	// Standby makes the core wait until another core has held the lease. Primary and standby both take a lease as soon as
	// it has ended. Neither takes one that is held, or that an operator has released while they ran.
	Standby bool
	// TakeOver takes the first lease even from a live holder. Only a person's decision should set it.
	TakeOver bool
	// LeaseDuration is how long the lease lasts without a renewal; 0 for 2 s.
	LeaseDuration time.Duration
	// DeadMansSwitch is what follows if no successor comes within Grace of the lease's end; 0 for nothing, and for 10 s.
	DeadMansSwitch pb.DeadMansSwitch
	Grace          time.Duration
	// Diverged, if not nil, is called when the core differs from Holdfast at the end of a batch. The core still has that
	// state, and gets no call meanwhile, so Diverged can write it out for `holdfast cluster core diff`.
	Diverged func(batch uint64)
	// RolledBack, if not nil, is called before Trade with what became of the transitions that a rollback removed. It is
	// called again before each later lease, until the rollback's stage is final.
	RolledBack func(Fates)
}

// RunCore keeps a core in step with the cluster: it loads a snapshot into it, applies the stream, and attests sealed
// batches. With cfg.Trade it also takes the lease when it may, renews it, and in checked mode serves the L1 queue.
//
// Whenever the lease ends, a rollback happens or the checksums differ, RunCore waits for Trade and for the outcome of
// each submission, loads a new snapshot, and continues. It logs the cause as a warning.
//
// RunCore returns when ctx ends, when Trade returns although the lease is held, or after an error that a retry cannot
// fix. It waits for the submissions in flight and resigns first, so that a standby takes over at once. That is a
// planned handover. The result is Trade's, or else the cause. It never returns during a call of the core.
func (c *Client) RunCore(ctx context.Context, core Core, cfg CoreConfig) error {
	if _, matches := core.(Matcher); cfg.Checked && !matches {
		return fmt.Errorf("run core %s: checked mode needs a client.Matcher, and %T is none", cfg.Name, core)
	}
	return c.RunGroupCore(ctx, InGroups(core), cfg)
}

// RunGroupCore is [Client.RunCore] for a GroupCore.
func (c *Client) RunGroupCore(ctx context.Context, core GroupCore, cfg CoreConfig) error {
	l := &coreLoop{client: c, core: &serialCore{core: core, withReceipts: core.WantsReceipts()}, cfg: cfg}
	if n := len(cfg.Name); n == 0 || n > maxCoreName {
		return fmt.Errorf("run core %q: the name must have 1 to %d bytes", cfg.Name, maxCoreName)
	}
	for n := 0; ; n++ {
		began := time.Now()
		switch err := l.round(ctx); {
		case errors.Is(err, errResigned):
			return nil
		case !errors.Is(err, errReload):
			return fmt.Errorf("run core %s: %w", cfg.Name, err)
		default:
			c.log.WarnContext(ctx, "trading core reloads", "core", cfg.Name, "cause", err)
		}
		if time.Since(began) > steadyRound {
			n = 0
		}
		if err := c.wait(ctx, n, nil); err != nil { // a core that always differs must not load snapshots without a pause
			return fmt.Errorf("run core %s: %w", cfg.Name, err)
		}
	}
}

const (
	maxCoreName = 64
	// steadyRound is how long a round must last to reset the backoff between rounds.
	steadyRound = 10 * time.Second
)

// Causes of a round's end. Any other cause ends RunCore with an error.
var (
	errReload   = errors.New("the core must reload")
	errResigned = errors.New("the sequencer has finished trading")
)

func reload(format string, args ...any) error {
	return fmt.Errorf("%w: %w", errReload, fmt.Errorf(format, args...))
}

// coreLoop is the state of RunCore that outlives a round.
type coreLoop struct {
	client *Client
	core   *serialCore
	cfg    CoreConfig

	nextFate uint64 // the oldest rollback that the core does not know as final; 0 before the first lease
	hasLed   bool
	sawLease bool // the stream has shown a lease that was held or had ended
}

// mayLead reports whether the core may take the lease in this state.
func (l *coreLoop) mayLead(lease *pb.Lease) bool {
	free := lease.GetState() == pb.LeaseState_LEASE_STATE_FREE
	l.sawLease = l.sawLease || !free
	switch {
	case l.cfg.Trade == nil:
		return false
	case l.cfg.TakeOver && !l.hasLed:
		return true
	case free: // at epoch 0 nobody has released it: the history is new, or was recovered without its lease
		return !l.cfg.Standby && (!l.sawLease || lease.GetEpoch() == 0)
	default:
		return lease.GetState() == pb.LeaseState_LEASE_STATE_ENDED
	}
}

// leadRequest asks for the lease that follows an epoch.
func (l *coreLoop) leadRequest(epoch uint64) *pb.LeadRequest {
	req := &pb.LeadRequest{
		ExpectedEpoch: epoch, TakeOver: l.cfg.TakeOver && !l.hasLed, Holder: l.cfg.Name, Mode: pb.CoreMode_CORE_MODE_ATTESTED,
		DurationMs: l.cfg.LeaseDuration.Milliseconds(), DeadMansSwitch: l.cfg.DeadMansSwitch,
		GraceMs: l.cfg.Grace.Milliseconds(), Protocol: command.Protocol2,
	}
	if l.cfg.Checked {
		req.Mode = pb.CoreMode_CORE_MODE_CHECKED
	}
	return req
}
