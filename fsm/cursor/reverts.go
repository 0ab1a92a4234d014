package cursor

import (
	"cmp"
	"math"
	"slices"
)

// A guardian's revert is open until an operator decides about its batches. A halt cannot carry that fact, because
// other halts replace it, and L1 cannot, because a reorg erases the event.

// Consents is the minimum version from which the cursor stores reverts as values, and only [Released] ends a doubt.
// Below it they are sentences (oldreverts.go).
const Consents uint32 = 6

// maxResent bounds the reverts that are remembered as sent again. The operator is asked again about an older one.
const maxResent = 512

// Revert says that the guardian has reverted the batches from First to Last, as of an L1 block.
type Revert struct {
	First, Last uint64
	Block       uint64
	Index       uint64 // when the cursor last learned of it
	TimeMs      int64
	firstIndex  uint64 // and when first
	firstMs     int64
}

// revertRecord is what the cursor knows about reverts, and about the recovery that ends those of a lost cluster.
type revertRecord struct {
	stored bool     // the minimum version is at least Consents
	open   Revert   // all undecided ones together; zero for none
	resent []Revert // whose batches an operator has had sent again; replaced, never written

	doubted uint64 // the number of the newest rollback that came during a doubt

	recoveredIndex uint64 // when this lineage began
	recoveredMs    int64
}

// knownReverts returns the record, at any minimum version.
func (c *Cursor) knownReverts() revertRecord {
	if c.reverts.stored {
		return c.reverts
	}
	return c.readOldReverts()
}

// StoreReverts converts the sentences about reverts to values, when the minimum version reaches [Consents].
func (c *Cursor) StoreReverts() {
	c.reverts = c.knownReverts()
	c.reverts.stored = true
}

// OpenRevert returns the reverts that await an operator, as one. Nothing may be anchored meanwhile.
func (c *Cursor) OpenRevert() (r Revert, open bool) {
	r = c.knownReverts().open
	return r, r.First != 0
}

// FirstKept returns the first reverted batch that is still part of the history, and that L1 has not verified; 0 if
// there is none.
func (c *Cursor) FirstKept(r Revert) uint64 {
	if first := max(r.First, c.heads.Proven+1); first <= min(r.Last, c.heads.Sealed) {
		return first
	}
	return 0
}

// Orphaned reports whether a reorg has rolled back batches of a revert that could still return to L1, and to which
// batch. No payout can show those batches, and the cluster would adopt them as its own. So only an operator's rollback
// to that batch, or to an earlier one, decides about them.
func (c *Cursor) Orphaned(r Revert) (to uint64, orphaned bool) {
	seen, decided := HaltRecord{Index: r.firstIndex, TimeMs: r.firstMs}, uint64(math.MaxUint64)
	for _, x := range slices.Backward(c.rollbacks) {
		if r.First == 0 || !seen.Precedes(x.TimeMs, x.Index) {
			break
		}
		evidence, _ := DecodeEvent(x.Evidence)
		if _, reorg := evidence.(L1Reorg); !reorg {
			decided = min(decided, x.To)
		} else if c.heads.Proven <= x.To && x.To < min(x.From, decided) && (x.To < r.Last || !c.reverts.stored) {
			to, orphaned, decided = x.To, true, x.To // below Consents, Last may have shrunk with the history
		}
	}
	return to, orphaned
}

// Resent reports whether an operator has had a batch sent again, knowing what became of its commit in an L1 block.
func (c *Cursor) Resent(batch, block uint64) bool {
	return slices.ContainsFunc(c.knownReverts().resent, func(r Revert) bool {
		return r.First <= batch && block <= r.Block
	})
}

// Inherited reports whether a halt is from before the recovery with which this lineage began.
func (c *Cursor) Inherited(h HaltRecord) bool { return c.knownReverts().inherited(h) }

func (r revertRecord) inherited(h HaltRecord) bool {
	return r.recoveredMs != 0 && h.Precedes(r.recoveredMs, r.recoveredIndex+1) // a recovery has the last entry's index
}

// RevertSeen opens a revert of this history's batches. Propose what [Cursor.NoteRevert] returns.
type RevertSeen struct{ First, Last, Block uint64 }

// NoteRevert returns the event that opens a revert at the cursor's minimum version.
func (c *Cursor) NoteRevert(e RevertSeen) Event {
	if c.reverts.stored {
		return e
	}
	return e.sentence()
}

func (e *RevertSeen) fields(c *codec) {
	c.uint(&e.First)
	c.uint(&e.Last)
	c.uint(&e.Block)
}

func (e RevertSeen) apply(c *Cursor, at Context) error {
	if e.First == 0 || e.First > e.Last {
		return ErrMalformed
	}
	c.reverts.add(Revert{First: e.First, Last: e.Last, Block: e.Block, Index: at.Index, TimeMs: at.TimeMs})
	e.sentence().audit(c, at)
	return nil
}

// add joins a later revert to the open ones.
func (r *revertRecord) add(later Revert) {
	later.First = min(later.First, cmp.Or(r.open.First, later.First))
	later.Last, later.Block = max(later.Last, r.open.Last), max(later.Block, r.open.Block)
	later.firstIndex, later.firstMs = later.Index, later.TimeMs
	if r.open.First != 0 && r.open.firstMs <= later.TimeMs {
		later.firstIndex, later.firstMs = r.open.firstIndex, r.open.firstMs
	}
	r.open = later
}

// keep decides about the reverted batches up to n.
func (r *revertRecord) keep(n uint64) {
	if n >= r.open.Last {
		r.open = Revert{}
	} else {
		r.open.First = max(r.open.First, n+1)
	}
}

// remove decides about the reverted batches above n.
func (r *revertRecord) remove(n uint64) {
	if n < r.open.First {
		r.open = Revert{}
	} else {
		r.open.Last = min(r.open.Last, n)
	}
}

// resend remembers a decision, and forgets those that it includes or whose batches are final.
func (r *revertRecord) resend(decided Revert, finalized uint64) {
	r.resent = append(slices.DeleteFunc(slices.Clone(r.resent), func(old Revert) bool {
		return old.Last <= finalized || decided.First <= old.First && old.Block <= decided.Block
	}), decided)
	r.resent = r.resent[max(0, len(r.resent)-maxResent):]
}

func (c *codec) revert(r *Revert) {
	c.uint(&r.First)
	c.uint(&r.Last)
	c.uint(&r.Block)
	c.uint(&r.Index)
	c.ms(&r.TimeMs)
	c.uint(&r.firstIndex)
	c.ms(&r.firstMs)
}

func (c *codec) revertRecord(r *revertRecord) {
	c.flag(&r.stored)
	c.revert(&r.open)
	list(c, &r.resent, maxResent, 21, (*codec).revert)
	c.uint(&r.doubted)
	c.uint(&r.recoveredIndex)
	c.ms(&r.recoveredMs)
}
