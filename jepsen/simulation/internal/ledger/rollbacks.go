package ledger

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Rule 8. From minimum version 6 on, an order that a removed transition had cancelled or moved does not trade again. A
// removed transition of another kind comes back only by an operator's replay that does not leave it out, and only once.
// The cluster's list of what has come back is true and whole.

// replay is an operator's command to replay. It permits that until the bad day ends, because a command that fails may
// still take effect, and a recovered cluster may finish it.
type replay struct{ except []uint64 }

// PermitReplay records an operator's command to put back what is removed, except the transitions of some accounts.
func (l *Ledger) PermitReplay(except ...uint64) {
	defer l.lock()()
	l.replays = append(l.replays, replay{except})
}

// noteRemoved records that a cluster goes back from one history to an earlier one. protects says that it has promised to
// keep the protective acts.
func (c *Cluster) noteRemoved(from, kept *node, protects bool) {
	removed := from.after(kept.sequence)
	c.l.removed = slices.Concat(removed, c.l.removed)
	for _, n := range removed {
		n.replayedAs = nil
		delete(c.cancelled, n)
		ends := n.Kind == command.Cancel || n.Kind == command.Amend && n.Price != 0
		if ends && protects && n.Order <= kept.sequence {
			c.cancelled[kept.at(n.Order)] = true
		}
	}
	if c.l.reach != unlimitedReach && slices.ContainsFunc(removed, func(n *node) bool { return n.committed }) {
		clear(c.cancelled) // the payload may have been released, and the cluster then closes
		c.l.causes = append(c.l.causes, "rolled_back")
	}
}

// checkMakers checks the trades of a request that has led to a history.
func (c *Cluster) checkMakers(end *node, trades []trade) {
	for _, t := range trades {
		if c.cancelled[end.at(t.fill.Maker)] {
			c.l.failf("rule 8: order %d was cancelled before a rollback, and trades with order %d", t.fill.Maker, t.fill.Taker)
		}
	}
}

// checkResting checks that no order rests which was cancelled before a rollback.
func (c *Cluster) checkResting(tip *node) {
	for _, book := range c.l.booksAt(tip).Orders {
		for _, o := range book {
			if c.cancelled[tip.at(o.ID)] {
				c.l.failf("rule 8: order %d was cancelled before a rollback, and rests", o.ID)
			}
		}
	}
}

// settled accounts for the transitions that an entry has added while it settled removed batches.
func (c *Cluster) settled(added []*node) {
	for _, n := range added {
		n.requested = true
		switch old := c.l.replayed(n); {
		case old != nil:
			old.replayedAs, n.removed, n.replayed = n, false, true
			if n.Kind == command.Withdraw && !c.l.consentedToReplay {
				c.l.failf("rule 7: withdrawal %d is replayed without a consent", n.sequence)
			}
		case n.Kind.FromInbox(), n.Kind == command.Cancel, n.Kind == command.UpdateMarket,
			n.Kind == command.Amend && n.Price == 0 && c.l.onlyReduces(n):
			n.removed, n.replayed = false, slices.Contains(c.l.removed, n) // the first removed one may come back as it was
		default:
			c.l.failf("rule 8: transition %d comes back twice, or without a command: %+v", n.sequence, n.Transition)
		}
	}
}

// replayed returns the removed transition that a new one repeats, if a command allows that and it has not come back yet.
// An order may come back smaller. Orders without a client id may differ in nothing else, so it takes the smallest that fits.
func (l *Ledger) replayed(n *node) (found *node) {
	allowed := slices.ContainsFunc(l.replays, func(r replay) bool {
		return !slices.ContainsFunc(n.Accounts(), func(a uint64) bool { return slices.Contains(r.except, a) })
	})
	if !allowed || n.Kind == command.Cancel || n.Kind.FromInbox() {
		return nil
	}
	for _, old := range l.removed {
		same := old.Transition
		if same.Size = min(same.Size, n.Size); same.Kind == command.Amend {
			same.Order = n.Order
		}
		if same == n.Transition && old.replayedAs == nil && (found == nil || old.Size < found.Size) {
			found = old
		}
	}
	return found
}

// onlyReduces reports whether an amend leaves its order in the book under the same id.
func (l *Ledger) onlyReduces(amend *node) bool {
	for _, book := range l.booksAt(amend).Orders {
		for _, o := range book {
			if o.ID == amend.Order {
				return true
			}
		}
	}
	return false
}

// ConsentedToReplay records that the operator has consented to the withdrawals of a replay.
func (l *Ledger) ConsentedToReplay() {
	defer l.lock()()
	l.consentedToReplay = true
}

// Fates checks the list of what has come back after the cluster's newest rollback.
func (c *Cluster) Fates(got *pb.GetRollbackResponse) {
	defer c.l.lock()()
	number := got.GetRollback().GetNumber()
	removed, known := c.removals[number]
	if _, later := c.removals[number+1]; !known || later || got.GetStage() < pb.RollbackStage_ROLLBACK_STAGE_RETURNABLE {
		return
	}
	tip, listed := c.now().tip, map[*node]bool{}
	for _, run := range got.GetReturned() {
		for i := range run.GetCount() {
			old := removed[run.GetFirstSequence()+i-removed[0].sequence]
			now := tip.at(run.GetNewSequence() + i)
			if listed[now] = true; now.sequence != run.GetNewSequence()+i || now.Kind != old.Kind ||
				now.Account != old.Account || now.ClientID != old.ClientID {
				c.l.failf("rule 8: %+v is said to have come back as %+v", old.Transition, now.Transition)
			}
		}
	}
	for _, old := range removed {
		if n := old.replayedAs; n != nil && n.Kind == command.Place && n.ClientID != 0 && !listed[n] {
			c.l.failf("rule 8: order %d has come back as order %d, and is said to be gone", old.sequence, n.sequence)
		}
	}
}

// hasAgain reports whether a history has the replay of a removed transition.
func (n *node) hasAgain(removed *node) bool {
	seen := map[*node]bool{} // a replay may lead to a history that was there before
	for again := removed.replayedAs; again != nil && !seen[again]; again = again.replayedAs {
		if seen[again] = true; n.contains(again) {
			return true
		}
	}
	return false
}
