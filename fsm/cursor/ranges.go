package cursor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// One proof covers a range of batches. The ranges are recorded, so that every leader hands out the same ones and a
// running proof stays useful. A batch in no recorded range is a range of one.
//
// The record of a range's last batch holds the proof. Whatever changes a range's bounds removes that proof, so a
// recorded proof is always of the range that ends at its batch.

// Range is consecutive batches, inclusive.
type Range struct{ First, Last uint64 }

// rangeList has the closed ranges that are not final, in order. They do not overlap.
type rangeList struct{ ranges []Range }

// RangeOf returns the range of batch n.
func (l *rangeList) RangeOf(n uint64) Range {
	if i, ok := l.rangeIndex(n); ok {
		return l.ranges[i]
	}
	return Range{First: n, Last: n}
}

// rangeIndex returns the place of the recorded range that has batch n, and whether there is one.
func (l *rangeList) rangeIndex(n uint64) (int, bool) {
	i, _ := slices.BinarySearchFunc(l.ranges, n, func(r Range, n uint64) int { return cmp.Compare(r.Last, n) })
	return i, i < len(l.ranges) && l.ranges[i].First <= n
}

// NextRange returns the first batch of the open range: the first one above all closed ranges and the proven head.
func (c *Cursor) NextRange() uint64 {
	if n := len(c.ranges); n > 0 {
		return max(c.ranges[n-1].Last, c.heads.Proven) + 1
	}
	return c.heads.Proven + 1
}

// ProofOf returns the range of batch n, and the recorded proof of that range; nil if there is none.
func (c *Cursor) ProofOf(n uint64) (Range, *Proof) {
	r := c.RangeOf(n)
	last, _ := c.Batch(r.Last)
	return r, last.Proof
}

// Urgent reports whether the L1 queue needs these batches verified without delay. It does if they consumed an exit
// request, whose deadline runs until then, or if the record of the queue is half full and they consumed any of it. An
// entry stays in that record until its batch is finalized, so haste frees space.
func (c *Cursor) Urgent(r Range) bool {
	before, _ := c.Batch(r.First - 1)
	last, _ := c.Batch(r.Last)
	for i := max(before.InboxTo, c.inboxFrom); i < last.InboxTo; i++ {
		if d, ok := c.Deposit(i); ok && (d.IsExit() || len(c.inbox) >= MaxInbox/2) {
			return true
		}
	}
	return false
}

// RangeClosed states that a range ends at batch Last. Either it is the open range, or it is the first part of a closed
// range, whose other batches become a range too. None of the batches may have a proof, unless it is the only one.
type RangeClosed struct {
	Range
	HeaderHash Hash // of batch Last, because another batch may have its number by now
}

func (e *RangeClosed) fields(c *codec) {
	c.batchRange(&e.Range)
	c.hash(&e.HeaderHash)
}

func (c *codec) batchRange(r *Range) {
	c.uint(&r.First)
	c.uint(&r.Last)
}

func (r Range) valid() bool { return r.First > 0 && r.First <= r.Last && r.Last-r.First < MaxRange }

func (e RangeClosed) apply(c *Cursor, _ Context) error {
	if !e.valid() {
		return ErrMalformed
	}
	if _, err := c.unfinalizedWithHeader(e.Last, e.HeaderHash); err != nil {
		return err
	}
	i, splits := c.rangeIndex(e.First)
	whole := e.Range
	if splits {
		whole = c.ranges[i]
	}
	switch {
	case splits && whole == e.Range:
		return errRepeat
	case whole.First != e.First || whole.Last < e.Last || !splits && e.First != c.NextRange():
		return fmt.Errorf("batches %d to %d: %w", e.First, e.Last, ErrNotARange)
	}
	for n := whole.First; n <= whole.Last && whole.First < whole.Last; n++ {
		if b, _ := c.Batch(n); b.Proof != nil {
			return fmt.Errorf("batch %d: %w", n, ErrProved)
		}
	}
	if splits {
		c.ranges[i].First = e.Last + 1
	}
	c.ranges = slices.Insert(c.ranges, i, e.Range)
	return nil
}

// RangeProved is [Proved] for the range from First to Batch.
type RangeProved struct {
	First uint64
	Proved
}

func (e *RangeProved) fields(c *codec) {
	c.uint(&e.First)
	e.Proved.fields(c)
}

func (e RangeProved) apply(c *Cursor, at Context) error { return c.recordProof(e.First, e.Proved, at) }

// ProofEvent returns the event that records a proof of the batches from first to e.Batch: one that every replica can
// read, if possible.
func ProofEvent(first uint64, e Proved) Event {
	if first == e.Batch {
		return e
	}
	return RangeProved{First: first, Proved: e}
}

// dropRanges removes the ranges that have a batch above n, with their proofs. The proof of a single batch stays valid.
func (c *Cursor) dropRanges(n uint64) {
	i, _ := c.rangeIndex(n + 1)
	for _, r := range c.ranges[i:] {
		if r.First < r.Last {
			c.dropProof(r.Last)
		}
	}
	c.ranges = c.ranges[:i]
}

// pruneRanges removes the final ranges. The contract takes only a proof that begins after its last verified batch. So
// if L1 has verified the first part of a range, as it may for another leader or lineage, the rest becomes the range.
func (c *Cursor) pruneRanges() {
	next := c.heads.Proven + 1
	if i, ok := c.rangeIndex(next); ok && c.ranges[i].First < next {
		c.ranges[i].First = next
		c.dropProof(c.ranges[i].Last)
	}
	i, _ := c.rangeIndex(c.heads.Finalized + 1)
	c.ranges = c.ranges[i:]
}

func (c *Cursor) dropProof(n uint64) {
	if b := c.record(n); b != nil && b.Proof != nil {
		c.editBatch(n, func(b *Batch) { b.Proof = nil })
	}
}

func (c *Cursor) rangesWellFormed() error {
	for i, r := range c.ranges {
		if !r.valid() || r.Last <= c.heads.Finalized || r.Last > c.heads.Sealed || i > 0 && r.First <= c.ranges[i-1].Last {
			return fmt.Errorf("ranges out of order: %w", command.ErrValue)
		}
	}
	return nil
}
