package session

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Inherit gives a table from [NewFrom] the idempotency keys and the used client ids of a lost cluster's table. It
// leaves out those of transitions after the accepted sequence last: the recovered history lacks them, so a retry must
// execute them. No receipt keeps a Raft index above index, because a client would wait for the new log to reach it. It
// returns the receipts of the keys whose transitions are part of the history, without their details.
func (t *Table) Inherit(from *Table, last, index uint64, nowMs int64) (accepted []Receipt) {
	for _, g := range from.used.groups {
		kept := usedGroup{untilMs: g.untilMs}
		for _, x := range g.ids {
			t.keepID(&kept, x)
		}
		t.used.groups = append(t.used.groups, kept)
	}
	t.ReleaseIDs(last)
	id := from.keys.session
	if id == 0 {
		return nil
	}
	t.beginKeys(id, from.keys.last)
	t.Skip(max(t.next, id+1))
	if i, known := from.revertedIndex(id); known {
		t.reverted, t.revertedFresh = []revertedRanges{from.reverted[i]}, false
	}
	for _, c := range from.keys.callers {
		for _, k := range c.queue {
			if k == nil {
				continue
			}
			x := readReceipt(command.NewReader(k.receipt))
			if sequence := x.Receipt.Receipt.Sequence; x.Code == state.Accepted && !t.Reverted(id, k.sequence) {
				if sequence > last {
					continue
				}
				accepted = append(accepted, Receipt{Session: id, Sequence: k.sequence, Batch: x.Batch})
			}
			x.Index = min(x.Index, index)
			kept := k.keyRecord
			kept.lastMs, kept.receipt = min(k.lastMs, nowMs), slices.Clone(t.memory.encode(&x))
			t.keepKey(&keptKey{keyRecord: kept, weight: k.weight})
		}
	}
	return accepted
}
