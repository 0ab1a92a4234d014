package ledger

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Contract is the contract's state after one block of L1. It never changes.
type Contract struct {
	Committed []batch.Header // from batch 1 on
	Verified  uint64
	Takers    [][16]byte                  // the lineages that have taken it over
	Queue     []command.Transition        // that must consume its entries, less what the cluster decides
	Paid      map[uint64]batch.Withdrawal // by index
}

// last returns the newest batch that a contract holds.
func (l *Ledger) last(c *Contract) *sealed {
	if len(c.Committed) == 0 {
		return l.batch(hash{})
	}
	return l.batch(c.Committed[len(c.Committed)-1].Hash())
}

func (l *Ledger) verified(c *Contract) *sealed { return l.last(c).at(c.Verified) }

// Mined records a block of any branch, and checks what the contract has verified and paid.
func (l *Ledger) Mined(c *Contract) {
	defer l.lock()()
	for _, entry := range c.Queue {
		l.queued[entry] = true
	}
	for n := l.last(c).end; !n.committed; n = n.parent {
		n.committed = true
	}
	end := l.verified(c).end
	for n := end; !n.verified; n = n.parent {
		if n.verified = true; n.removed {
			l.failf("rule 5: L1 verifies transition %d (%v), which is foreign or was removed", n.sequence, n.Kind)
		}
	}
	due := end.payments()
	for index, paid := range c.Paid {
		if index >= uint64(len(due)) || due[index] != paid {
			l.failf("rule 5: L1 pays %+v, which no verified batch withdraws", paid)
		}
	}
}

// Finalized records the contract's state at the newest block that an endpoint may call final.
func (l *Ledger) Finalized(c *Contract) {
	defer l.lock()()
	l.final = c
	for n := l.last(c).end; n != nil && !n.finallyCommitted; n = n.parent {
		n.finallyCommitted = true
	}
}

// entry returns what L1's queue has of a transition that consumes an entry.
func (n *node) entry() command.Transition {
	t := n.Transition
	if t.Kind == command.Deposit {
		t.Account = 0
	} else {
		t.Amount = 0
	}
	return t
}

// checkEntry checks that a transition consumes the next entry of L1's queue, and not too early.
func (l *Ledger) checkEntry(n *node) {
	if n.Inbox != n.parent.entries || !l.queued[n.entry()] || !l.earlyCredit && !l.final.has(n.entry()) {
		l.failf("rule 3: entry %d is consumed as %+v, which L1 has not queued or finalized",
			n.parent.entries, n.Transition)
	}
}

func (c *Contract) has(entry command.Transition) bool {
	return entry.Inbox < uint64(len(c.Queue)) && c.Queue[entry.Inbox] == entry
}

// reached checks a statement that a history has reached a head. A reorg can take back all heads but the finalized one,
// and a replica learns of that later, so for those any branch counts.
func (l *Ledger) reached(n *node, head pb.Head) {
	if head == pb.Head_HEAD_COMMITTED && !n.committed || head == pb.Head_HEAD_PROVEN && !n.verified ||
		head == pb.Head_HEAD_FINALIZED && !l.verified(l.final).end.contains(n) {
		l.failf("rule 1: transition %d is said to have reached %v, which is not true on L1", n.sequence, head)
	}
}

// Unsettled returns an error unless the cluster's history is the truth, and no money is on its way: L1 has finalized
// that history, has no other entry in its queue, and has paid every withdrawal.
func (c *Cluster) Unsettled(head *Contract) error {
	defer c.l.lock()()
	tip := c.now().tip
	if truth := c.l.verified(c.l.final).end; truth != tip {
		return fmt.Errorf("L1 has finalized %d transitions, %d of the cluster's %d",
			truth.sequence, truth.common(tip).sequence, tip.sequence)
	}
	if uint64(len(head.Paid)) != tip.withdrawals || uint64(len(head.Queue)) != tip.entries {
		return fmt.Errorf("rule 5: L1 paid %d withdrawals of %d, %d entries are consumed of %d",
			len(head.Paid), tip.withdrawals, tip.entries, len(head.Queue))
	}
	c.checkResting(tip)
	for _, n := range tip.after(0) {
		if n.Kind.FromInbox() && !head.has(n.entry()) {
			return fmt.Errorf("rule 3: entry %d is consumed as %+v, L1 has %+v",
				n.Inbox, n.Transition, head.Queue[n.Inbox])
		}
	}
	return nil
}
