package ledger

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Fills returns the check of a watch that has just begun. It must deliver each later fill of an account, or for 0 of
// all, once and in order, and say so before it continues after a rollback.
func (c *Cluster) Fills(account uint64) func(*pb.WatchFillsResponse) {
	began := cmp.Or(c.Index(), math.MaxUint64)
	others := func(t trade) bool { return account != 0 && t.money.Maker != account && t.money.Taker != account }
	var index uint64 // of the entry that is being delivered
	var due []trade  // the rest of its fills
	return func(got *pb.WatchFillsResponse) {
		defer c.l.lock()()
		mark := got.GetMark()
		if index == 0 {
			index = min(began, mark.GetIndex()-1)
		}
		for ; index < mark.GetIndex() && len(due) == 0; index++ {
			before, after := c.at(index).tip, c.at(index+1).tip
			announced := index+1 == mark.GetIndex() && got.GetRollback() != nil
			if !after.contains(before) && !announced {
				c.l.failf("rule 4: a watch of fills passes over the rollback at entry %d", index+1)
			}
			for _, n := range after.after(before.sequence) {
				due = append(due, slices.DeleteFunc(c.l.replay(c.l.modelAt(n.parent), n), others)...)
			}
		}
		switch back := got.GetRollback(); {
		case index == mark.GetIndex() && back != nil && back.GetToBatch() == c.at(index).batch.Number:
		case index == mark.GetIndex() && len(due) > 0 && due[0].is(got.GetFill()):
			due = due[1:]
		default:
			c.l.failf("rule 4: a watch delivers %v, and the fills %+v of entry %d are due", got, due, index)
		}
	}
}

// RolledBack checks the cluster's record of the rollback at an index: the last sequences before it, and after it.
func (c *Cluster) RolledBack(number, index, from, to uint64) {
	defer c.l.lock()()
	before, after := c.at(index-1).tip, c.at(index).batch.end
	if c.removals[number] = before.after(to); before.sequence != from || after != before.at(to) {
		c.l.failf("rule 6: a rollback from transition %d to %d is recorded as one from %d to %d",
			before.sequence, after.sequence, from, to)
	}
}

// Removals returns the check of one watch of reverted transitions. After each rollback, the watch must deliver the
// removed transitions once and in order. If replicas release the payloads of committed batches, it may lack those.
func (c *Cluster) Removals(released bool) func(*pb.WatchRevertedResponse) {
	var due []*node
	var last *pb.RevertedMark
	var known bool // this cluster has applied the rollback, so it has not inherited it
	return func(got *pb.WatchRevertedResponse) {
		defer c.l.lock()()
		back, t, mark := got.GetRollback(), got.GetTransition(), got.GetMark()
		if number := mark.GetRollback(); last != nil && number != last.GetRollback() &&
			(back == nil || number != last.GetRollback()+1) {
			c.l.failf("rule 6: a watch of reverted transitions skips from %v to %v", last, mark)
		}
		last = mark
		for released && got.GetSubmissions() == nil && len(due) > 0 && due[0].committed &&
			due[0].sequence != t.GetAcceptedSequence() {
			due = due[1:]
		}
		switch {
		case back != nil && len(due) == 0:
			due, known = c.removals[back.GetNumber()]
		case back == nil && (t == nil || !known):
		case len(due) > 0 && t.GetAcceptedSequence() == due[0].sequence &&
			(due[0].Kind != command.Place || due[0].Size == t.GetTransition().GetPlace().GetSize()):
			due = due[1:]
		default:
			c.l.failf("rule 6: a watch of reverted transitions delivers %v, and %d others are due", got, len(due))
		}
	}
}
