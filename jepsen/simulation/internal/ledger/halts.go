package ledger

import (
	"slices"
)

// PermitHalts records that a fault or a command gives cause for halts.
func (l *Ledger) PermitHalts(causes ...string) {
	defer l.lock()()
	l.causes = append(l.causes, causes...)
}

// EndDay records that the operator has removed the causes of all halts, and has no command in flight.
func (l *Ledger) EndDay() {
	defer l.lock()()
	l.causes, l.newest.rollbacks = nil, nil
}

// Halted checks a halt.
func (l *Ledger) Halted(cause, reason string) {
	defer l.lock()()
	if !slices.Contains(l.causes, cause) {
		l.failf("rule 6: the cluster halts for %s, and no fault gave it cause: %s", cause, reason)
	}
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
