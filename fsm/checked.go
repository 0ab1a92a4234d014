package fsm

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// In checked mode the holder's core has executed each transition before it submits it, and claims the result. The
// machine executes the transition and compares. If the claim differs, it undoes that one transition within the same
// command, so that no reader ever sees it, rejects it with state.ClaimDiffers, and ends the lease.
//
// The core's later claims assume that nobody else writes. So a transition of another session stands, and ends the
// lease. For the same reason the holder submits the deposits, and chooses the ids of their accounts; the leader's
// Credit is refused. If the holder ignores a deposit for too long, one command credits it and ends the lease. Under
// protocol 2 the holder also chooses where exits and returns fall, under the same timer (consumeForHolder). A holder of
// the first protocol cannot, so the leader applies them at once, which ends the lease. policy.go deals with the
// rejections that a core cannot derive from its state.

// ErrHolderCredits refuses a Credit while the lease is held in checked mode.
var ErrHolderCredits = fmt.Errorf("%w: the holder of the lease submits the deposits", ErrStaleCredit)

var errLeaderCredits = errors.New("fsm: only a holder in checked mode under protocol 2 consumes the L1 queue")

var errClaimCount = errors.New("claims and submissions differ in number")

// applyClaimedEntry is applyEntry for submissions of which some have claims.
func (a *applier) applyClaimedEntry(body []byte, result *Result) error {
	if err := a.decodeClaimedEntry(body); err != nil {
		return err
	}
	if result.Err = a.r.requireVersion(Cores); result.Err != nil {
		return nil //nolint:nilerr // the refusal stands in the result
	}
	return a.executeEntry(result)
}

func (a *applier) decodeClaimedEntry(body []byte) (err error) {
	if a.claims, body, err = command.CutClaims(a.claims[:0], body); err != nil {
		return err
	}
	if err = a.decodeEntry(body); err != nil {
		return err
	}
	if len(a.claims) != len(a.entry.Submissions) {
		return fmt.Errorf("decode committed entry: %w", errClaimCount)
	}
	for i, claim := range a.claims {
		a.entry.Submissions[i].Claim = claim
	}
	return nil
}

// checks reports whether a session holds the lease in checked mode.
func (l *Lease) checks(reference uint64) bool { return l.Checked() && l.Session == reference }

// undoPoint is the state before one submission, as lengths of the lists that it extends.
type undoPoint struct{ transitions, changes int }

func (r *replica) undoPoint() undoPoint {
	return undoPoint{transitions: len(r.open.transitions), changes: len(r.recorder.changed)}
}

// enforceChecked applies the rules of checked mode to a submission that was just executed or rejected. refusal is
// the code with which the machine kept it from package state, if it did.
func (r *replica) enforceChecked(
	s *command.Submission, receipt *session.Receipt, refusal state.Code, before undoPoint,
) error {
	accepted, byPolicy := receipt.Code == state.Accepted, s.Claim.Accepted && isPolicy(refusal)
	switch {
	case !r.lease.checks(s.Session):
		if accepted {
			detail := fmt.Sprintf("session %d changed the state (%s)", receipt.Session, s.Transition.Kind)
			r.endLease(EndOtherSession, detail)
		}
	case r.lease.declines(s):
	case byPolicy && r.lease.Cooperates():
		r.endLease(EndPolicy, fmt.Sprintf("its core accepted submission %d (%s), which a policy rejects with code %d",
			s.Sequence, s.Transition.Kind, refusal))
	case agrees(&s.Claim, accepted, r.store.Checksums()):
		r.lease.Confirmed = r.store.Counters().Sequence
	default:
		dispute := describeDispute(s, receipt.Code, r.store.Checksums())
		if l := &r.lease; !byPolicy {
			detail := fmt.Sprintf("core %s, epoch %d, %s: %s", l.Holder, l.Epoch, EndClaimDiffers, dispute)
			r.cursor.NoteDifference(l.Holder, r.openNumber(), detail, r.at())
		}
		r.endLease(EndClaimDiffers, dispute)
		// The trades stay in the receipt, so that the core's authors can compare them. They never took place.
		receipt.Receipt = state.Receipt{
			Code: state.ClaimDiffers, Filled: receipt.Filled, QuoteFilled: receipt.QuoteFilled, Fills: receipt.Fills,
		}
		if accepted {
			return r.undo(before)
		}
	}
	return nil
}

func agrees(c *command.Claim, accepted bool, sums state.Checksums) bool {
	return c.Stated() && c.Covers != command.Declined && c.Accepted == accepted && c.Orders == sums.Orders &&
		(c.Covers == command.OrdersOnly || c.Funds == sums.Funds)
}

func describeDispute(s *command.Submission, code state.Code, sums state.Checksums) string {
	c, claimed := &s.Claim, "nothing"
	if c.Stated() {
		claimed = fmt.Sprintf("accepted %t, orders %d", c.Accepted, c.Orders)
	}
	if c.Covers == command.OrdersAndFunds {
		claimed += fmt.Sprintf(", funds %d", c.Funds)
	}
	return fmt.Sprintf("submission %d (%s): the core claims %s; Holdfast has %s, orders %d, funds %d",
		s.Sequence, s.Transition.Kind, claimed, code, sums.Orders, sums.Funds)
}

// undo takes back the newest submission. The store can only go back to the last cut, so the rest of the open batch is
// executed again. That takes time in proportion to the open batch, but happens once in a lease at most. An undo log
// would cost time with every transition.
func (r *replica) undo(to undoPoint) error {
	r.open.transitions, r.recorder.changed = r.open.transitions[:to.transitions], r.recorder.changed[:to.changes]
	r.store.Discard()
	if err := r.openRules().Replay(r.store, r.open.transitions); err != nil {
		return fmt.Errorf("undo a disputed transition: %w", err)
	}
	return nil
}

// maySubmitDeposit reports whether a submitted deposit comes from the holder in checked mode, and is the entry that a
// Credit could take next. Only its account is the holder's choice, and package state checks that against the address.
func (r *replica) maySubmitDeposit(s *command.Submission) bool {
	t := &s.Transition
	if !r.lease.checks(s.Session) || t.Inbox != r.store.Inbox().Next {
		return false
	}
	next, refusal := r.mayCredit(command.Credit{From: t.Inbox, To: t.Inbox + 1})
	return refusal == nil && next[0].Kind == command.Deposit &&
		next[0].Address == t.Address && next[0].Asset == t.Asset && next[0].Amount == t.Amount
}

// creditForced applies the leader's Credit in checked mode. It must begin with an entry that the holder cannot take, and
// only a holder of the first protocol has such entries. Even one without effect takes a sequence number, from which the
// holder's core derives order ids. So the lease always ends.
func (a *applier) creditForced(c command.Credit, result *Result) error {
	if a.r.lease.Cooperates() || !a.r.creditable().Forced {
		result.Err = ErrHolderCredits
		return nil
	}
	if err := a.creditAll(c, result); err != nil || result.Err != nil {
		return err
	}
	a.r.endLease(EndInboxEntry, fmt.Sprintf("entry %d of the L1 queue was an exit request or was returned", c.From))
	return nil
}

// consumeForHolder consumes the entries that are due, for a holder that has paused and will execute the resulting
// transitions from the stream. A repetition finds the queue advanced and changes nothing, so the lease remembers where
// the transitions began.
func (a *applier) consumeForHolder(c command.LeaseChange, result *Result) error {
	r, l := a.r, &a.r.lease
	switch {
	case !l.heldBy(c.Session):
		result.Err = l.fenced()
		return nil
	case !l.Cooperates():
		result.Err = errLeaderCredits
		return nil
	}
	r.clamp(c.TimeMs)
	l.Renewed = r.index
	due := r.creditable()
	if c.Seen >= due.From {
		l.ConsumedAfter = r.store.Counters().Sequence
	}
	if c.Seen == due.From && due.From < due.To {
		// During a halt the credit is refused. The holder sees that there are no transitions, and calls again later.
		if err := a.creditAll(command.Credit{From: due.From, To: due.To, TimeMs: c.TimeMs}, &Result{}); err != nil {
			return err
		}
	}
	result.Lease, result.End = new(*l), new(r.streamEnd())
	return nil
}

// creditIgnored credits the deposits that the holder has ignored, and ends the lease. If these were two commands, a
// core that leads again at once could keep the deposits out for ever.
func (a *applier) creditIgnored(c command.LeaseChange, result *Result) error {
	r := a.r
	due := r.creditable()
	if !r.lease.checks(c.Session) || due.From >= c.Seen || due.From == due.To {
		result.Err = ErrStaleTimer
		return nil
	}
	credit := command.Credit{From: due.From, To: due.To, TimeMs: c.TimeMs}
	if err := a.creditAll(credit, result); err != nil || result.Err != nil {
		return err
	}
	r.endLease(EndDepositIgnored, fmt.Sprintf("its holder did not submit deposit %d in time", due.From))
	return nil
}
