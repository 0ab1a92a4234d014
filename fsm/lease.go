package fsm

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// At most one session trades under a lease. Lead is a compare-and-swap on the lease's epoch, and opens that session.
// Other sessions may still cancel and administer. Once the lease has ended, its session executes nothing new
// (fsm/session), and nobody trades until the next Lead, or until an operator releases the lease.
//
// No order runs on a state that its sequencer has not seen. So whatever changes the state behind the holder's back ends
// the lease in the same command: a rollback, an adoption, a recovery, and in checked mode (checked.go) any other
// writer.
//
// The machine does not time the lease, because the log's clock also counts time without a leader, and may run many
// times too fast. The leader times it (cluster/lease.go), and proposes an expiry that names the newest renewal that it
// has seen. If another renewal is earlier in the log, the expiry is refused.
//
// Until the first Lead the lease is in no snapshot and no digest.

// Refusals of the lease's commands.
var (
	// ErrFenced: the caller does not hold the lease, or may not take it.
	ErrFenced = errors.New("fsm: fenced")
	// ErrStaleTimer: what the leader's timer waited for has happened in the meantime.
	ErrStaleTimer = errors.New("fsm: the lease has changed since the timer was started")
)

// LeaseState says who may trade. Its values never change their meaning.
type LeaseState uint8

// The states.
const (
	LeaseFree  LeaseState = iota // every session: nobody has led, or an operator has released the lease
	LeaseHeld                    // the holder's session
	LeaseEnded                   // nobody
	leaseStates
)

// EndCause says why a lease ended. It is replicated and part of the API, so the texts never change.
type EndCause string

// The causes.
const (
	// EndExpired: no renewal came.
	EndExpired EndCause = "expired"
	// EndResigned: the holder called Resign.
	EndResigned EndCause = "resigned"
	// EndReleased: an operator ran `holdfast cluster core release`.
	EndReleased EndCause = "released"
	// EndTakenOver: another sequencer took the lease. Only the audit trail shows this: the next lease begins at once.
	EndTakenOver EndCause = "taken_over"
	// EndRollback: the cluster rolled back.
	EndRollback EndCause = "rollback"
	// EndAdoption: the cluster adopted batches that it found on L1.
	EndAdoption EndCause = "adoption"
	// EndRecovery: the cluster was recovered. A recovery that finds no record of the decisions leaves the lease free.
	EndRecovery EndCause = "recovery"
	// EndClaimDiffers: the holder's claim differed from Holdfast's result; the detail has both.
	EndClaimDiffers EndCause = "claim_differs"
	// EndAttestationDiffers: the holder attested other checksums than Holdfast's; the detail has both.
	EndAttestationDiffers EndCause = "attestation_differs"
	// EndOtherSession: in checked mode, Holdfast accepted another session's transition, which the core had not executed.
	// Commands refuse to cause this without `--force`.
	EndOtherSession EndCause = "other_session"
	// EndDepositIgnored: in checked mode, the holder left an entry of the L1 queue waiting for 10 to 20 seconds, so the
	// leader credited it.
	EndDepositIgnored EndCause = "deposit_ignored"
	// EndInboxEntry: the lease had the first protocol, and somebody requested an exit or a deposit was returned.
	EndInboxEntry EndCause = "inbox_entry"
	// EndPolicy: the core accepted a transition that a policy rejects, such as a withdrawal that was in flight when an
	// operator lowered the limit. The receipt has the policy's code.
	EndPolicy EndCause = "policy"
)

// EndCauses lists the causes.
func EndCauses() []EndCause {
	return []EndCause{
		EndExpired, EndResigned, EndReleased, EndTakenOver, EndRollback, EndAdoption, EndRecovery, EndClaimDiffers,
		EndAttestationDiffers, EndOtherSession, EndDepositIgnored, EndInboxEntry, EndPolicy,
	}
}

// Lease is the right to trade. All fields but Confirmed describe the newest lease, even after its end.
type Lease struct {
	Epoch uint64 // rises by one with each Lead; 0 before the first
	State LeaseState
	command.LeaseTerms
	Session uint64    // the holder's reference
	Start   StreamEnd // when the lease began
	SinceMs int64     // log time at which State began
	Renewed uint64    // Raft index of the newest renewal

	Cause       EndCause // empty while the lease is held
	Detail      string   // of the cause, for people
	SwitchPhase SwitchPhase

	// Confirmed is the accepted sequence of the newest state whose checksums a holder in checked mode has claimed
	// correctly. That holder's core agrees with every batch that ends at or before it.
	Confirmed uint64
	// ConsumedAfter is the accepted sequence before the transitions of the holder's newest command.LeaseConsume.
	ConsumedAfter uint64

	nonce [16]byte // of the Lead
}

// StreamEnd names a state by its place in the stream of transitions, and has its checksums.
type StreamEnd struct {
	Rollbacks, Sequence, Batch uint64 // rollbacks so far, newest accepted sequence and newest sealed batch
	Checksums                  state.Checksums
}

// StreamEnd returns the place of the state that is read.
func (r *Reader) StreamEnd() StreamEnd { return r.r.streamEnd() }

func (r *replica) streamEnd() StreamEnd {
	return StreamEnd{
		Rollbacks: uint64(len(r.cursor.Rollbacks())), Sequence: r.store.Counters().Sequence, Batch: r.newestBatch(),
		Checksums: r.store.Checksums(),
	}
}

// Checked reports whether the lease is held in checked mode.
func (l *Lease) Checked() bool { return l.State == LeaseHeld && l.Mode == command.Checked }

func (l *Lease) heldBy(reference uint64) bool { return l.State == LeaseHeld && l.Session == reference }

// excludes reports whether a submission needs the lease, and does not come from its holder.
func (l *Lease) excludes(s *command.Submission) bool {
	return l.State != LeaseFree && !l.heldBy(s.Session) && NeedsLease(s.Transition.Kind)
}

// NeedsLease reports whether a kind of transition trades or moves money. It lists the others, so that a new kind needs
// the lease until somebody decides otherwise. An import is administration: it ends with the first order.
func NeedsLease(k command.Kind) bool {
	return k != command.Cancel && k != command.CancelAll && k != command.OpenAccount && !Administrative(k)
}

// Administrative reports whether a kind of transition sets the exchange up: assets, markets and the import.
func Administrative(k command.Kind) bool {
	switch k {
	case command.RegisterAsset, command.CreateMarket, command.UpdateMarket,
		command.ImportAccount, command.ImportBalance, command.ImportOrder, command.EndImport:
		return true
	default:
		return false
	}
}

// fenced returns the refusal of a caller, with the lease's present state.
func (l *Lease) fenced() error {
	switch l.State {
	case LeaseHeld:
		return fmt.Errorf("%w: %s holds the lease of epoch %d", ErrFenced, l.Holder, l.Epoch)
	case LeaseEnded:
		return fmt.Errorf("%w: the lease of epoch %d has ended: %s", ErrFenced, l.Epoch, l.Detail)
	default:
		return fmt.Errorf("%w: the lease is free at epoch %d", ErrFenced, l.Epoch)
	}
}

func (a *applier) applyLead(c command.Lead, result *Result) error {
	r, l := a.r, &a.r.lease
	needed := Cores
	if c.Terms.Protocol == command.Protocol2 {
		needed = SecondProtocol
	}
	switch result.Err = r.requireVersion(needed); {
	case result.Err != nil:
	case r.repeatsLead(&c):
		l.Renewed = r.index
	case c.ExpectedEpoch != l.Epoch:
		result.Err = fmt.Errorf("expected epoch %d: %w", c.ExpectedEpoch, l.fenced())
	case l.State == LeaseHeld && !c.TakeOver:
		result.Err = l.fenced()
	default:
		r.clamp(c.TimeMs)
		r.endLease(EndTakenOver, c.Terms.Holder+" took it over")
		r.beginLease(&c)
	}
	if result.Err == nil {
		result.Lease = new(*l)
	}
	return nil
}

// repeatsLead reports whether a command is a retry of the one that began the lease, and the lease is still held.
func (r *replica) repeatsLead(c *command.Lead) bool {
	l := &r.lease
	id, _ := session.Split(l.Session)
	held, _ := r.sessions.Info(id)
	return l.State == LeaseHeld && c.Nonce == l.nonce && c.ExpectedEpoch+1 == l.Epoch &&
		c.Terms == l.LeaseTerms && c.Owner == held.Owner
}

func (r *replica) beginLease(c *command.Lead) {
	r.lease = Lease{
		Epoch: r.lease.Epoch + 1, State: LeaseHeld, LeaseTerms: c.Terms, nonce: c.Nonce, Start: r.streamEnd(),
		Session: r.sessions.OpenLeased(c.Owner, r.clockMs), SinceMs: r.clockMs, Renewed: r.index,
		Confirmed: r.lease.Confirmed,
	}
	r.sessions.RefuseUsed(r.lease.Session, min(max(c.RefuseUsedMs, 0), session.MaxRefuseMs))
	r.cursor.BeginTenure(c.Terms.Holder, c.Owner, r.openNumber(), r.at())
	r.auditLease(fmt.Sprintf("taken by %s in %s mode, at sequence %d", c.Owner, c.Terms.Mode, r.lease.Start.Sequence))
}

func (a *applier) applyLeaseChange(c command.LeaseChange, result *Result) error {
	r, l := a.r, &a.r.lease
	if result.Err = r.requireVersion(Cores); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	switch c.Action {
	case command.LeaseRenew:
		if !l.heldBy(c.Session) {
			result.Err = l.fenced()
			return nil
		}
		r.clamp(c.TimeMs)
		l.Renewed = r.index
	case command.LeaseResign:
		if l.heldBy(c.Session) {
			r.clamp(c.TimeMs)
			r.endLease(EndResigned, "its holder resigned")
		}
	case command.LeaseRelease:
		r.clamp(c.TimeMs)
		r.releaseLease()
		result.Lease = new(*l)
	case command.LeaseExpire:
		if !l.heldBy(c.Session) || l.Renewed != c.Seen {
			result.Err = ErrStaleTimer
			return nil
		}
		r.clamp(c.TimeMs)
		r.endLease(EndExpired, fmt.Sprintf("no renewal came for %d ms", l.DurationMs))
	case command.LeaseCredit:
		return a.creditIgnored(c, result)
	case command.LeaseConsume:
		return a.consumeForHolder(c, result)
	case command.LeaseSwitch:
		return a.stepSwitch(c, result)
	}
	return nil
}

// endLease ends the lease if it is held, and fences its session. The detail is replicated, so the texts of callers must
// never change.
func (r *replica) endLease(cause EndCause, detail string) {
	l := &r.lease
	if l.State != LeaseHeld {
		return
	}
	r.sessions.EndLease(l.Session, r.clockMs)
	l.State, l.SinceMs, l.Cause, l.Detail = LeaseEnded, r.clockMs, cause, cursor.Clip(detail, command.MaxReason)
	r.cursor.EndTenure(string(cause), r.firstEmptyBatch()-1, r.at())
	r.auditLease(fmt.Sprintf("ended, %s: %s", cause, l.Detail))
}

// releaseLease lets every session trade again, except those of leases.
func (r *replica) releaseLease() {
	const detail = "an operator released it"
	l := &r.lease
	if l.State == LeaseFree {
		return
	}
	r.endLease(EndReleased, detail)
	l.State, l.SinceMs, l.Cause, l.Detail = LeaseFree, r.clockMs, EndReleased, detail
	r.auditLease("is free: every session trades")
}

// historyReplaced ends the lease because the transitions after an accepted sequence are no longer those that its holder
// knows. The dead man's switch begins again, because orders that it has cancelled may be back.
func (r *replica) historyReplaced(after uint64, cause EndCause, detail string) {
	r.endLease(cause, detail)
	r.lease.Confirmed, r.lease.SwitchPhase = min(r.lease.Confirmed, after), SwitchArmed
}

func (r *replica) auditLease(what string) {
	r.cursor.Lease(r.lease.Holder, fmt.Sprintf("epoch %d %s", r.lease.Epoch, what), r.at())
}

// write appends the lease to the meta of a snapshot or a digest, unless nobody has ever led.
//
//	epoch u64 | state u8 | terms | session, start (5), renewed, confirmed u64 |
//	consumed after u64 (under protocol 2) | since i64 | cause, detail string | switch phase u8 | nonce 16
func (l *Lease) write(w *command.Writer) {
	if l.Epoch == 0 {
		return
	}
	w.U64(l.Epoch)
	w.U8(uint8(l.State))
	command.WriteLeaseTerms(w, l.LeaseTerms)
	for _, n := range l.numbers() {
		w.U64(*n)
	}
	w.I64(l.SinceMs)
	w.String(string(l.Cause), command.MaxReason)
	w.String(l.Detail, command.MaxReason)
	w.U8(uint8(l.SwitchPhase))
	w.Fixed(l.nonce[:])
}

// readLease reads the rest of the meta.
func readLease(in *command.Reader) (l Lease) {
	if in.Remaining() == 0 {
		return l
	}
	l.Epoch, l.State, l.LeaseTerms = in.U64(), LeaseState(in.U8()), command.ReadLeaseTerms(in)
	for _, n := range l.numbers() {
		*n = in.U64()
	}
	l.SinceMs, l.Cause, l.Detail = in.I64(), EndCause(in.String(command.MaxReason)), in.String(command.MaxReason)
	l.SwitchPhase = SwitchPhase(in.U8())
	in.Fixed(l.nonce[:])
	if l.Epoch == 0 || l.State >= leaseStates || l.SwitchPhase >= switchPhases {
		in.Fail(command.ErrValue)
	}
	return l
}

func (l *Lease) numbers() []*uint64 {
	s := &l.Start
	all := []*uint64{
		&l.Session, &s.Rollbacks, &s.Sequence, &s.Batch, &s.Checksums.Orders, &s.Checksums.Funds, &l.Renewed,
		&l.Confirmed,
	}
	if l.Protocol == command.Protocol2 {
		return append(all, &l.ConsumedAfter)
	}
	return all
}
