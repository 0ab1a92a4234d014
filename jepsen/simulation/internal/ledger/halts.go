package ledger

import (
	"slices"
	"strings"
	"time"
)

// PermitHalts records that a fault or a command gives cause for halts.
func (l *Ledger) PermitHalts(causes ...string) {
	defer l.lock()()
	l.causes = append(l.causes, causes...)
}

// EndDay records that the operator has removed the causes of all halts. Only a recent command to roll
// back can still be in flight.
func (l *Ledger) EndDay() {
	defer l.lock()()
	ended := func(r *rollback) bool { return time.Since(r.issued) > time.Second }
	l.replays, l.consentedToReplay = nil, false
	l.causes, l.newest.rollbacks = nil, slices.DeleteFunc(l.newest.rollbacks, ended)
}

// Halted checks a halt. One that the history explains stays permitted, but does not permit others of its kind.
func (l *Ledger) Halted(cause, reason string) {
	defer l.lock()()
	halt, afterRollback := cause+": "+reason, strings.Contains(reason, "a rollback could not")
	switch {
	case slices.Contains(l.causes, cause), slices.Contains(l.causes, halt):
	case cause == "orphaned_deposits" && l.newest.hasIrreversibleOrphan(),
		cause == "held_back" && afterRollback && slices.ContainsFunc(l.newest.rollbacks, l.newest.reachesTooFar):
		l.causes = append(l.causes, halt)
	default:
		l.failf("rule 6: the cluster halts for %s, and no fault gave it cause: %s", cause, reason)
	}
}

// LimitRollbacks records that the replicas keep too few payloads for a rollback by more than so many batches.
func (l *Ledger) LimitRollbacks(batches uint64) {
	defer l.lock()()
	l.reach = batches
}

// outOfReach reports whether a rollback to a batch may fail, because too many have followed it. Those that were removed
// again count too, because a released state does not return.
func (c *Cluster) outOfReach(b *sealed) bool {
	return slices.ContainsFunc(c.steps, func(s step) bool {
		return s.batch.at(b.Number) == b && s.batch.Number-b.Number > c.l.reach
	})
}

// reachesTooFar reports whether an operator's command has not taken effect, and may fail.
func (c *Cluster) reachesTooFar(o *rollback) bool {
	return o.used.IsZero() && c.outOfReach(c.now().batch.at(o.batch))
}

// hasIrreversibleOrphan reports whether the cluster has consumed an entry that a reorg has taken out of L1's queue, and
// that no rollback reaches: the cluster began with it, or has sealed too many batches since.
func (c *Cluster) hasIrreversibleOrphan() bool {
	now := c.now()
	return slices.ContainsFunc(now.tip.after(0), func(n *node) bool {
		return c.l.orphaned[n.entry()] && (c.steps[0].tip.contains(n) || c.outOfReach(now.batch.before(n.sequence)))
	})
}

// StopIntake records that the operator was told that intake is halted, or is about to resume it.
func (c *Cluster) StopIntake(stopped bool) {
	defer c.l.lock()()
	c.stopped = stopped
}

// checkStopped checks that a cluster whose intake is halted gains only transitions that it adopts from L1.
func (c *Cluster) checkStopped(before, after *node) {
	if c.stopped && !before.contains(after) && !after.committed {
		c.l.failf("rule 6: transition %d (%v) is accepted during the operator's halt", after.sequence, after.Kind)
	}
}
