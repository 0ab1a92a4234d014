package ledger

import (
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Request is a transition that a client has sent, however often.
type Request struct {
	transition command.Transition
	original   *Request    // that placed the same order before, in a session that refuses used client ids
	refusal    error       // says that it had no effect
	receipt    *pb.Receipt // the first of an execution
	cluster    *Cluster    // that gave the receipt
	accepted   *node       // the history that the receipt promises; nil for a rejection
	revertedBy *Cluster    // that has said so in place of a receipt
	effects    []*node     // the histories that end with it
}

// Sent records a request before its first try. Until it is answered or refused, its outcome is unknown.
func (l *Ledger) Sent(t command.Transition) *Request {
	defer l.lock()()
	r := &Request{transition: t}
	l.requests = append(l.requests, r)
	return r
}

// SentAgain records a new request with the order of an earlier one. Their sessions refuse used client ids.
func (l *Ledger) SentAgain(original *Request) *Request {
	r := l.Sent(original.transition)
	defer l.lock()()
	r.original = original
	return r
}

// Refused records that a client was told that its request had no effect.
func (l *Ledger) Refused(r *Request, told error) {
	defer l.lock()()
	r.refusal = told
}

// Foreign records a batch that somebody else has made. Unless the operator's configuration accepts it, L1 must never
// verify it.
func (l *Ledger) Foreign(h [32]byte, accepted bool) {
	defer l.lock()()
	b := l.batch(h)
	for _, n := range b.end.after(b.parent.end.sequence) {
		n.requested, n.removed = true, !accepted
	}
}

// Stands reports whether a request was acknowledged as accepted, and is in the cluster's present history.
func (c *Cluster) Stands(r *Request) bool {
	defer c.l.lock()()
	return r.accepted != nil && c.now().tip.contains(r.accepted) && !r.accepted.replayed
}

// tookEffect notes that a request accounts for the transitions after start.
func (r *Request) tookEffect(start, end *node) {
	r.effects = append(r.effects, end)
	for _, n := range end.after(start.sequence) {
		n.requested = true
	}
}

// Account checks, once the clients have stopped, that every transition of every history has an origin. It returns how
// many orders were cancelled for exits.
func (l *Ledger) Account() (exitCancels int) {
	defer l.lock()()
	for _, n := range l.nodes {
		if n.Kind == command.InboxExit {
			exitCancels += l.accountExit(n)
		}
	}
	for _, n := range l.nodes {
		if n.requested || n.Kind.FromInbox() {
			continue
		}
		if r := l.origin(n); r == nil {
			l.failf("rule 3: transition %d is a repetition, or nobody sent it: %+v", n.sequence, n.Transition)
		} else if r.refusal != nil {
			l.failf("rule 3: transition %d (%v) took effect, and its client was told: %w",
				n.sequence, n.Kind, r.refusal)
		} else if c := n.cluster; r.revertedBy == c && !c.lost(n, n.index) {
			l.failf("invariant 6: transition %d stands, and its client was told that it is reverted", n.sequence)
		}
	}
	return exitCancels
}

// origin finds the request of a transition for which no client has a receipt; nil if there is none. A session can
// outlive its cluster, so a request that the next cluster has answered may also have run in the lost one.
func (l *Ledger) origin(n *node) (refused *Request) {
	for _, r := range slices.Backward(l.requests[:n.requests]) {
		kind := r.transition.Kind
		twice := slices.ContainsFunc(r.effects, func(e *node) bool { return e.contains(n) || n.contains(e) })
		if r.cluster == n.cluster || twice || kind != n.Kind && kind != command.CancelAll {
			continue
		}
		if end, _, _ := l.execute(n.parent, r.transition); end == nil || !end.contains(n) {
			continue
		} else if r.refusal == nil {
			r.tookEffect(n.parent, end)
			return r
		}
		refused = r
	}
	return refused
}

// accountExit accounts for the cancels before an exit: of its account's orders that lock its asset, oldest first. The
// model rejects an exit that leaves such an order. A halted market is cancel-only meanwhile. It returns their number.
func (l *Ledger) accountExit(exit *node) (cancels int) {
	balance := models.Holding{Account: exit.Account, Asset: exit.Asset}
	locked := func(n *node) uint64 { return l.booksAt(n).Locked[balance] }
	n, below := exit.parent, uint64(math.MaxUint64)
	if n.Kind == command.UpdateMarket && n.Status == command.Halted && !n.requested {
		n = n.parent
	}
	for ; exit.Amount > 0 && n.Kind == command.Cancel && n.Order < below; n = n.parent {
		if locked(n.parent) == locked(n) {
			break
		}
		n.requested, below = true, n.Order
		cancels++
	}
	undone := n.Transition
	if undone.Status = command.Halted; cancels > 0 && undone == exit.parent.Transition {
		n.requested, exit.parent.requested = true, true
	}
	return cancels
}
