package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A core in checked mode cannot undo a transition, so it must never accept one that a policy of the machine rejects.
// Under protocol 2 its holder reads the policies from the stream, and declines such a transition before the core sees
// it. The holder's view is always older than the state. That is safe because, but for an operator's change, no policy
// becomes stricter except by the holder's own transitions, which it counts. The record limit is the exception: it
// begins to apply at a seal. So the holder gets a margin for the orders that it has matched before it hears of that.
//
// The machine still enforces every policy. If one rejects what the core has accepted, the lease ends with EndPolicy.

// holderRecordMargin is how far the holder may exceed the record limit: four times the default window of a session.
const holderRecordMargin = 1 << 18

// Policy is what decides the rejections that do not follow from the records of the state.
type Policy struct {
	ClockMs   int64
	StateFull bool
	Outflows  []cursor.Outflow
	// ForgetsIDs says that the newest lease has no quota of used client ids.
	ForgetsIDs bool
}

// Policy returns the policies in the state that is read.
func (r *Reader) Policy() Policy {
	return Policy{
		ClockMs: r.r.clockMs, StateFull: r.r.leaves >= r.r.maxRecords(), Outflows: r.r.cursor.Outflows(r.r.clockMs),
		ForgetsIDs: r.r.forgetsIDs(),
	}
}

// UsedIDs is [session.Table.UsedIDs] for the state that is read.
func (r *Reader) UsedIDs(after session.UsedID, limit int) (ids []session.UsedID, more bool) {
	return r.r.sessions.UsedIDs(after, limit)
}

// Cooperates reports whether the lease is held in checked mode under protocol 2. Its holder then applies the policies,
// and chooses where each entry of the L1 queue falls.
func (l *Lease) Cooperates() bool { return l.Checked() && l.Protocol == command.Protocol2 }

// fullFor reports whether the state has too many records for a session to add one.
func (r *replica) fullFor(reference uint64) bool {
	most := r.maxRecords()
	if r.lease.Cooperates() && r.lease.Session == reference {
		return r.leaves >= most && r.leaves-most >= holderRecordMargin
	}
	return r.leaves >= most
}

// checkSession asks the session table about a submission. The lease's session carries the orders of all accounts, so
// the quota of used ids must not make it wait. A core that is checked under the first protocol cannot predict the
// rejection, and would lose its lease by it, so it still waits.
func (r *replica) checkSession(s *command.Submission) (answer session.Receipt, execute bool) {
	if l := &r.lease; l.heldBy(s.Session) && r.minVersion >= SecondProtocol && (!l.Checked() || l.Cooperates()) {
		if r.forgetsIDs() {
			return r.sessions.CheckRecent(s, r.clockMs)
		}
		return r.sessions.CheckShared(s, r.clockMs)
	}
	return r.sessions.Check(s, r.clockMs)
}

// forgetsIDs reports whether the session table forgets its oldest used ids to take those of the newest lease.
func (r *replica) forgetsIDs() bool {
	id, _ := session.Split(r.lease.Session)
	return r.minVersion >= RecentIDs && r.sessions.RefusesRecentIDs(id)
}

// declines reports whether the holder has rejected a submission itself, and may do so.
func (l *Lease) declines(s *command.Submission) bool {
	return s.Claim.Covers == command.Declined && l.heldBy(s.Session) && l.Protocol == command.Protocol2 &&
		state.Code(s.Claim.Code) != state.Accepted
}

// isPolicy reports whether a code with which the machine refused to run a transition stands for a policy.
func isPolicy(refusal state.Code) bool {
	return refusal == state.DuplicateClientID || refusal == session.ClientIDQuota || refusal == state.InvalidAddress ||
		refusal == state.WithdrawalLimit || refusal == state.StateFull
}

// Leased reports whether a session belongs to a lease, held or ended.
func (r *Reader) Leased(id uint64) bool { return r.r.sessions.Leased(id) }
