package decide

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The elements of each list are drawn one by one, so that a rule which looks at only one of them fails.

func upTo(t *rapid.T, most uint64, what string) uint64 {
	return rapid.Uint64Range(0, most).Draw(t, what)
}

func drawSource(t *rapid.T) Source {
	return Source{
		Lineage: [16]byte{byte(upTo(t, 2, "lineage"))}, ClockMs: int64(upTo(t, 3, "clock")),
		Index: upTo(t, 3, "index"), OlderCopy: upTo(t, 4, "older copy") == 4,
	}
}

func TestNoSourceIsNewerThanTheNewest(t *testing.T) {
	rank := func(s Source) []int64 {
		return []int64{int64(s.Lineage[0]), map[bool]int64{false: 1}[s.OlderCopy], s.ClockMs, int64(s.Index)}
	}
	rapid.Check(t, func(t *rapid.T) {
		sources := rapid.SliceOfN(rapid.Custom(drawSource), 0, 6).Draw(t, "sources")
		newest := Newest(sources, [][16]byte{theirs, ours})
		for i, s := range sources {
			trial := s.Lineage == [16]byte{}
			if trial && i == newest || !trial && (newest < 0 || slices.Compare(rank(s), rank(sources[newest])) > 0) {
				t.Fatalf("source %d is chosen, despite source %d", newest, i)
			}
		}
	})
}

func TestTheFirstDoubtfulBatchIsHeldBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := Recovered{Newest: 6, Committed: upTo(t, 6, "committed"), Alleged: &Decided{}}
		var want uint64
		for n, verified := r.Newest, upTo(t, r.Committed, "verified"); n > verified; n-- {
			x := Batch{Number: n, Hash: [32]byte{byte(n)}, Root: [32]byte{1, byte(n)}}
			r.Unverified = slices.Insert(r.Unverified, 0, x)
			rollback := cursor.RollbackRecord{RemovedHashes: []cursor.Hash{{99}, x.Hash, {98}}}
			switch fate := upTo(t, 8, "fate"); {
			case fate == 8:
				r.Rollbacks, want = append(r.Rollbacks, rollback), n
			case fate == 7:
				r.Alleged.Rollbacks, want = append(r.Alleged.Rollbacks, rollback), n
			case fate == 6 && n > r.Committed:
				r.Reverted, want = append(r.Reverted, x), n
			}
		}
		if got := Begin(r); got.HeldBack != want || got.Halts()[0].Batch != want ||
			!slices.Contains(got.Halts(), cursor.Closed()) {
			t.Fatalf("%+v, want batch %d", got, want)
		}
	})
}

func TestNoHaltOverARecoveredBatchEnds(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		r := Recovered{Newest: 2}
		for range 4 {
			kind := rapid.SampledFrom([]cursor.HaltKind{cursor.HaltHeldBack, cursor.HaltExecution}).Draw(t, "kind")
			details := cursor.HaltDetails{Batch: upTo(t, 4, "batch")}
			r.Halts = append(r.Halts, cursor.HaltRecord{Kind: kind, HaltDetails: details})
		}
		ended := Begin(r).Ended
		for _, h := range r.Halts {
			kept := func(o cursor.HaltRecord) bool { return o.Kind == h.Kind && o.Batch <= 2 }
			if slices.Contains(ended, h.Kind) == slices.ContainsFunc(r.Halts, kept) {
				t.Fatalf("%v end of %+v", ended, r.Halts)
			}
		}
	})
}

// The archive holds a tree of batches, some of them rolled back, missing or of another lineage.
func TestARestoreEndsAtTheLastSoundBatch(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		all := []batch.Header{child(batch.Header{}, 1, 1)}
		f := RestoreFacts{Lineage: ours, BackupLineage: ours, EndHash: all[0].Hash()}
		paths := map[batch.Header][]batch.Header{all[0]: nil}
		var want []batch.Header
		for i := range 8 {
			parent := all[i-int(upTo(t, uint64(i), "parent"))]
			h, fate := child(parent, uint64(i+2), int64(i+2)), upTo(t, 8, "fate")
			switch path, sound := paths[parent]; {
			case fate == 8: // it counts only as the ancestor of one of ours
				if h.Lineage = theirs; sound {
					paths[h] = append(slices.Clone(path), h)
				}
			case fate == 7:
				f.Rollbacks = append(f.Rollbacks, cursor.RollbackRecord{RemovedHashes: []cursor.Hash{{}, h.Hash()}})
			case fate != 6 && sound:
				want = append(slices.Clone(path), h)
				paths[h] = want
			}
			if all = append(all, h); fate != 6 {
				f.Later = append(f.Later, h)
			}
		}
		f.Later = rapid.Permutation(f.Later).Draw(t, "listing")
		if got := Restore(f).Path; !slices.Equal(got, want) {
			t.Fatalf("%+v, want %+v", got, want)
		}
	})
}

func TestTheLastHolderThatRanIsContinued(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		backup := Trace{Lineage: ours, LastMs: 2, Marked: true}
		holders, want := []Trace{backup, {Lineage: theirs, LastMs: 9}}, ours
		for i := range upTo(t, 5, "successors") {
			h := Trace{Lineage: [16]byte{9, byte(i)}, LastMs: int64(upTo(t, 3, "ran until"))}
			if holders = slices.Insert(holders, 0, h); h.LastMs > 0 {
				want = h.Lineage
			}
		}
		if got := Continued(RestoreFacts{}, holders, backup); got != want {
			t.Fatalf("%x, want %x", got, want)
		}
	})
}
