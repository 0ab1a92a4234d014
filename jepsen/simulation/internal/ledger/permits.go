package ledger

import (
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// rollback is an operator's command to roll back. It permits one rollback until the bad day ends, because a command
// that fails may still take effect.
type rollback struct {
	batch   uint64
	issued  time.Time
	used    time.Time // when the rollback was applied
	removed []*node
}

// PermitRollback records an operator's command to keep a batch, and to remove everything after it.
func (c *Cluster) PermitRollback(batch uint64) {
	defer c.l.lock()()
	c.rollbacks = append(c.rollbacks, &rollback{batch: batch, issued: time.Now()})
}

// PermitOrphans records that a reorg, or an endpoint on another branch, replaces one block by another. A history that
// has consumed an entry which the new block lacks may go back to the batch before that entry.
func (l *Ledger) PermitOrphans(from, to *Contract) {
	defer l.lock()()
	for _, entry := range from.Queue {
		if l.earlyCredit && !to.has(entry) {
			l.orphaned[entry] = true
		}
	}
}

// PermitAdoption records that the cluster may follow L1's batches. Its history may go back to the last batch that the
// two have in common.
func (c *Cluster) PermitAdoption(of *Contract) {
	defer c.l.lock()()
	c.yields = append(c.yields, c.l.last(of))
}

// rolledBack checks that a history may go back to kept, and uses up the command that says so.
func (c *Cluster) rolledBack(from step, kept *node) {
	if c.followsL1(from, kept) {
		return
	}
	if o := c.commandFor(from, kept); o != nil {
		o.used, o.removed = time.Now(), from.tip.after(kept.sequence)
		remove(o.removed)
		return
	}
	c.l.failf("rule 2: transitions %d to %d are rolled back without a permit", kept.sequence+1, from.tip.sequence)
}

// commandFor returns the command to go back to kept; nil if there is none.
func (c *Cluster) commandFor(from step, kept *node) *rollback {
	for _, o := range c.rollbacks {
		if b := from.batch.at(o.batch); o.used.IsZero() && b.Number == o.batch && b.end == kept {
			return o
		}
	}
	return nil
}

// followsL1 reports whether a fault of L1 permits a history to go back to kept.
func (c *Cluster) followsL1(from step, kept *node) bool {
	for _, n := range from.tip.after(kept.sequence) {
		if c.l.orphaned[n.entry()] && from.batch.before(n.sequence).end == kept {
			return true
		}
	}
	for _, last := range c.yields {
		shared := last
		for from.batch.at(shared.Number) != shared {
			shared = shared.parent
		}
		if shared != last && shared.end == kept {
			return true
		}
	}
	return false
}

// remove marks what an operator has removed. Entries of L1's queue, and what prepares an exit, are applied again.
func remove(transitions []*node) {
	for _, n := range transitions {
		n.removed = !n.Kind.FromInbox() && n.Kind != command.Cancel && n.Kind != command.UpdateMarket
	}
}

// Reverted records that the guardian has reverted a batch.
func (l *Ledger) Reverted(h [32]byte) {
	defer l.lock()()
	if b := l.batch(h); b.parent != nil {
		for _, n := range b.end.after(b.parent.end.sequence) {
			n.reverted = true
		}
		remove(b.end.after(b.parent.end.sequence))
		doubt(b.end.after(b.parent.end.sequence))
	}
}

// Keep records an operator's decision to keep the cluster's present history, also what was removed before.
func (c *Cluster) Keep() {
	defer c.l.lock()()
	for _, n := range c.now().tip.after(0) {
		n.removed = false
	}
}

// PermitForgetting records that the cluster is lost before its decisions since a time had to be in the archive. A
// recovery may then bring back an earlier limit, and what a rollback has removed. L1 still shows a revert.
func (c *Cluster) PermitForgetting(since time.Time) {
	defer c.l.lock()()
	for _, o := range c.rollbacks {
		for _, n := range o.removed {
			n.removed = n.removed && (n.reverted || o.used.Before(since))
		}
	}
	for _, x := range c.l.limits {
		if !x.set.Before(since) {
			x.now = x.highest
		}
	}
}
