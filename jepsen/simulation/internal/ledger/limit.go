package ledger

import (
	"cmp"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// limit is an asset's daily limit on withdrawals. A run is shorter than a day.
type limit struct {
	lowest, highest uint64    // of all its amounts
	now             uint64    // the highest that may apply now
	set             time.Time // when it was last changed
	after           int       // how many nodes there were when the cluster began to count
}

// Limit records that a limit on an asset's withdrawals is about to be set. The caller calls done when it is.
func (l *Ledger) Limit(asset uint32, amount uint64) (done func()) {
	defer l.lock()()
	x := cmp.Or(l.limits[asset], &limit{lowest: amount, after: len(l.nodes)})
	l.limits[asset], x.lowest, x.highest = x, min(x.lowest, amount), max(x.highest, amount)
	x.now = max(x.now, amount)
	return func() {
		defer l.lock()()
		x.now, x.set = amount, time.Now()
	}
}

// PermitNewDay records that every record of the limits is destroyed, so that they count from zero.
func (l *Ledger) PermitNewDay() {
	defer l.lock()()
	for _, x := range l.limits {
		x.after = len(l.nodes)
	}
}

// checkLimit checks that a new transition keeps its history within the limit.
func (l *Ledger) checkLimit(n *node) {
	x := l.limits[n.Asset]
	if x == nil || n.Kind != command.Withdraw {
		return
	}
	sum := n.Amount
	for _, w := range l.nodes[x.after:] {
		if w.Kind == command.Withdraw && w.Asset == n.Asset && n.contains(w) {
			sum += w.Amount
		}
	}
	if sum > x.now {
		l.failf("rule 5: transition %d brings the withdrawals to %d, and the limit is %d", n.sequence, sum, x.now)
	}
}

// mayExceedLimit reports whether a withdrawal may be rejected for the limit. Withdrawals count even if they were
// rolled back, and after a recovery forced exits count too.
func (c *Cluster) mayExceedLimit(t command.Transition) bool {
	sum, x := t.Amount, c.l.limits[t.Asset]
	for _, n := range c.l.nodes {
		if n.Asset == t.Asset && (n.Kind == command.Withdraw || n.Kind == command.InboxExit && n.cluster != c) {
			sum += n.Amount
		}
	}
	return t.Kind == command.Withdraw && x != nil && sum > x.lowest
}
