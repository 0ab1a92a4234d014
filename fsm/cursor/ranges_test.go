package cursor_test

import (
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func closed(first, last uint64) cursor.RangeClosed {
	return cursor.RangeClosed{First: first, Last: last, HeaderHash: hash(1000 + last)}
}

func rangeProved(first, last uint64) cursor.Event { return cursor.ProofEvent(first, proved(last, 1)) }

// ranges checks the last batch of each closed range above the proven head, and which of them have a proof. It reads them
// from a decoded snapshot.
func (w *world) ranges(ends, withProof []uint64) {
	w.t.Helper()
	c, err := cursor.Decode(w.c.Append(nil))
	if err != nil {
		w.t.Fatal(err)
	}
	var gotEnds, gotProofs []uint64
	for n := c.Heads().Proven + 1; n <= c.Heads().Sealed; n++ {
		r, proof := c.ProofOf(n)
		if r.Last == n && n < c.NextRange() {
			gotEnds = append(gotEnds, n)
		}
		if r.Last == n && proof != nil {
			gotProofs = append(gotProofs, n)
		}
	}
	if !slices.Equal(gotEnds, ends) || !slices.Equal(gotProofs, withProof) {
		w.t.Fatalf("ranges end at %v with proofs at %v, want %v and %v", gotEnds, gotProofs, ends, withProof)
	}
}

// Ranges follow one another, and a proof counts only for the exact range that it was made of.
func TestRangesAreClosedHalvedAndProved(t *testing.T) {
	w := newWorld(t, 9)
	w.ready(9)
	w.refused(closed(0, 4), cursor.ErrMalformed)
	w.refused(closed(3, 2), cursor.ErrMalformed)
	w.refused(closed(1, cursor.MaxRange+1), cursor.ErrMalformed)
	w.refused(closed(1, 10), cursor.ErrUnknownBatch)
	w.refused(closed(2, 4), cursor.ErrNotARange)
	w.refused(cursor.RangeClosed{First: 1, Last: 4}, cursor.ErrHeaderMismatch)
	w.must(closed(1, 4), closed(1, 4), closed(5, 6))
	w.refused(closed(1, 5), cursor.ErrNotARange)
	w.refused(closed(2, 3), cursor.ErrNotARange)
	w.ranges([]uint64{4, 6}, nil)

	before := w.c.Clone()
	w.must(closed(1, 2))
	if r := before.RangeOf(3); r.First != 1 {
		t.Errorf("a clone has changed: %+v", r)
	}
	for _, stale := range []cursor.Event{rangeProved(1, 4), proved(4, 1), proved(3, 1), rangeProved(7, 8)} {
		w.refused(stale, cursor.ErrNotARange)
	}
	w.must(rangeProved(3, 4), proved(8, 1))
	w.refused(closed(3, 3), cursor.ErrProved)
	w.refused(closed(7, 9), cursor.ErrProved)
	w.must(closed(7, 7), closed(8, 8))
	w.ranges([]uint64{2, 4, 6, 7, 8}, []uint64{4, 8})
}

func TestWhatChangesARangeRemovesItsProof(t *testing.T) {
	for name, c := range map[string]struct {
		change       func(w *world)
		ends, proofs []uint64
	}{
		"a rollback": {func(w *world) {
			if _, err := w.c.RollbackTo(4, 4, "r", nil, w.at); err != nil {
				w.t.Fatal(err)
			}
		}, []uint64{3}, []uint64{3}},
		"a revert": {func(w *world) { w.must(cursor.TakenBack{To: 4, Block: block(100, 0)}) }, []uint64{3}, []uint64{3, 7}},
		"a verification of its first part": {
			func(w *world) { w.anchor(cursor.Verify, 1, 4, 1, 100) }, []uint64{6, 7}, []uint64{7},
		},
		"but not a verification of the range before it": {
			func(w *world) { w.anchor(cursor.Verify, 1, 3, 1, 100) }, []uint64{6, 7}, []uint64{6, 7},
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t, 7)
			w.ready(7)
			w.anchor(cursor.Commit, 1, 7, 1, 100)
			w.must(closed(1, 3), closed(4, 6), closed(7, 7), rangeProved(1, 3), rangeProved(4, 6), proved(7, 1))
			c.change(w)
			w.ranges(c.ends, c.proofs)
		})
	}
}

// A reorganization can remove a verification, so a range keeps its proof until it is final.
func TestRangeIsKeptUntilFinal(t *testing.T) {
	w := newWorld(t, 3)
	w.ready(3)
	w.observe(102, 0, 0)
	w.anchor(cursor.Commit, 1, 3, 1, 100)
	w.must(closed(1, 3), rangeProved(1, 3))
	w.anchor(cursor.Verify, 1, 3, 1, 102)
	w.must(cursor.L1Reorg{Ancestor: block(101, 0), Head: block(102, 1)})
	w.ranges([]uint64{3}, []uint64{3})
	w.observeFork(103, 0, 0, 1)
	w.must(cursor.Included{Kind: cursor.Verify, Nonce: 1, TxHash: tx(cursor.Verify, 1, 0), Block: w.seen(103)},
		cursor.AtDepth{Kind: cursor.Verify, Nonce: 1})
	w.observeFork(104, 103, 103, 1)
	if w.c.Heads().Finalized != 3 || w.c.NextRange() != 4 {
		t.Errorf("heads %+v, next range %d", w.c.Heads(), w.c.NextRange())
	}
	w.ranges(nil, nil)
}

func TestUrgentRanges(t *testing.T) {
	w := newWorld(t, 0)
	first := deposit(0, cursor.Hash{}, w.seen(100))
	w.must(cursor.InboxEvent([]cursor.Deposit{first, exitRequest(1, first.Hash, w.seen(100))}))
	for i, to := range []uint64{1, 2, 2} {
		w.c.Seal(cursor.Batch{Number: uint64(i + 1), InboxTo: to})
	}
	urgent := func() (batches []uint64) {
		for n := uint64(1); n <= 3; n++ {
			if w.c.Urgent(cursor.Range{First: n, Last: n}) {
				batches = append(batches, n)
			}
		}
		return batches
	}
	if got := urgent(); !slices.Equal(got, []uint64{2}) || !w.c.Urgent(cursor.Range{First: 1, Last: 3}) {
		t.Errorf("urgent batches %v, want the one with the exit", got)
	}
	for w.c.Inbox().To < cursor.MaxInbox/2 {
		w.must(w.queue(slices.Repeat([]cursor.BlockRef{w.seen(100)}, cursor.MaxDeposits)...))
	}
	if got := urgent(); !slices.Equal(got, []uint64{1, 2}) {
		t.Errorf("urgent batches %v, want those that consumed entries of a half-full inbox", got)
	}
}
