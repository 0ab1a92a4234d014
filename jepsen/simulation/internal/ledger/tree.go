package ledger

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

type hash = [32]byte

// node is a history: a transition with all that came before it. Equal histories are the same node, in any cluster.
type node struct {
	command.Transition
	parent      *node // nil for the empty history
	children    []*node
	sequence    uint64
	withdrawals uint64   // how many the history has
	entries     uint64   // how many entries of L1's queue it has consumed
	cluster     *Cluster // the newest when the node was first seen
	index       uint64   // of the first entry after which a cluster had it
	requests    int      // how many had been sent by then

	replayedAs *node // since it was last removed

	replayed            bool // it repeats a removed one
	requested           bool // a request accounts for it
	removed             bool // by an operator, who has not taken that back
	reverted            bool // by the guardian
	doubtful            bool // it pays, and awaits a consent
	finallyCommitted    bool // in a final block, which does not rule out a later revert
	committed, verified bool // in a block of any branch
}

// at returns the history up to a sequence.
func (n *node) at(sequence uint64) *node {
	for n.sequence > sequence {
		n = n.parent
	}
	return n
}

// contains reports whether n begins with another history.
func (n *node) contains(other *node) bool { return n.at(other.sequence) == other }

// common returns the longest history that both begin with.
func (n *node) common(other *node) *node {
	for n, other = n.at(other.sequence), other.at(n.sequence); n != other; {
		n, other = n.parent, other.parent
	}
	return n
}

// after returns the transitions after a sequence, oldest first.
func (n *node) after(sequence uint64) (path []*node) {
	for ; n.sequence > sequence; n = n.parent {
		path = append(path, n)
	}
	slices.Reverse(path)
	return path
}

// child returns the history that continues with t; nil if no cluster has had it.
func (n *node) child(t command.Transition) *node {
	if i := slices.IndexFunc(n.children, func(c *node) bool { return c.Transition == t }); i >= 0 {
		return n.children[i]
	}
	return nil
}

// payments returns the withdrawals of a history, by index.
func (n *node) payments() (all []batch.Withdrawal) {
	for _, x := range n.after(0) {
		if index := x.parent.withdrawals; x.withdrawals > index {
			all = append(all, batch.Withdrawal{Index: index, Asset: x.Asset, Address: x.Address, Amount: x.Amount})
		}
	}
	return all
}

// sealed is a batch. Two may end at the same node, because a recovery gives unanchored batches new headers.
type sealed struct {
	batch.Header
	parent *sealed // nil for batch 0
	end    *node
}

// at returns the batch with a number in b's chain, or b if the number is higher.
func (b *sealed) at(number uint64) *sealed {
	for b.Number > number {
		b = b.parent
	}
	return b
}

// before returns the newest batch of b's chain that ends before a sequence.
func (b *sealed) before(sequence uint64) *sealed {
	for b.end.sequence >= sequence {
		b = b.parent
	}
	return b
}

// extend returns a history with further transitions, and checks those that no cluster has had before.
func (l *Ledger) extend(n *node, transitions []command.Transition) *node {
	for _, t := range transitions {
		next := n.child(t)
		if next == nil {
			next = &node{
				Transition: t, parent: n, sequence: n.sequence + 1, withdrawals: n.withdrawals, entries: n.entries,
				cluster: l.newest, requests: len(l.requests),
			}
			if t.Kind == command.Withdraw || t.Kind == command.InboxExit && t.Amount > 0 {
				next.withdrawals++
			}
			if t.Kind.FromInbox() {
				next.entries++
				l.checkEntry(next)
			}
			if !l.settling {
				l.checkLimit(next)
			}
			n.children, l.nodes = append(n.children, next), append(l.nodes, next)
		}
		n = next
	}
	return n
}
