package oldercopy

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// Lineage i has the contract from block 10*i to 10*i+9, and some lineages leave a notice. A cluster refuses exactly if
// a source shows a later lineage, wherever in the list that is.
func TestOnlyALaterLineageIsASuccessor(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		during := func(i byte) Sighting { return at(i, 10*uint64(i)+rapid.Uint64Range(0, 9).Draw(t, "block")) }
		lineages := rapid.ByteRange(1, 8)
		own := lineages.Draw(t, "own")
		s, shown := Succession{Own: [16]byte{own}, EpochBlock: during(own).Block, Claimed: true}, own
		for _, i := range rapid.SliceOfDistinct(lineages, rapid.ID).Draw(t, "noted") {
			s.Notices, shown = append(s.Notices, during(i)), max(shown, i)
		}
		if rapid.Bool().Draw(t, "L1 has answered") {
			s.L1 = during(lineages.Draw(t, "on L1"))
			shown = max(shown, s.L1.Lineage[0])
		}
		if other, found := s.Successor(); found != (shown > own) || found && other.Lineage[0] <= own {
			t.Fatalf("%+v: successor %+v, %t", s, other, found)
		}
	})
}

// After the leader has written a notice that is due, a replica that starts without L1 decides as the leader does.
func TestOneNoticeOutdatesAllThatL1Has(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		head := rapid.Uint64Range(1, 20).Draw(t, "head")
		s := Succession{Own: [16]byte{us}, L1: at(us, head)}
		for _, i := range rapid.SliceOfDistinct(rapid.ByteRange(them, 8), rapid.ID).Draw(t, "others") {
			s.Notices = append(s.Notices, at(i, rapid.Uint64Range(1, head+1).Draw(t, "block")))
		}
		place := rapid.IntRange(0, len(s.Notices)).Draw(t, "place")
		s.Notices = slices.Insert(s.Notices, place, at(us, rapid.Uint64Range(1, head).Draw(t, "own")))
		want, _ := s.Successor()
		if s.NoticeDue() {
			s.Notices[place] = s.L1
		}
		if got, _ := (Succession{Own: s.Own, Notices: s.Notices}).Successor(); got != want || s.NoticeDue() {
			t.Fatalf("%+v: without L1 the successor is %+v, want %+v", s, got, want)
		}
	})
}

// entry is an entry of a log. It accepts some transitions, and may then seal the open batch. Or it is a rollback.
type entry struct {
	Accepts uint64
	Seals   bool
	AfterMs int64
	Undoes  int // the open batch counts as one, and each sealed batch as another
}

func drawLog(t *rapid.T, name string) []entry {
	return rapid.SliceOfN(rapid.Custom(func(t *rapid.T) entry {
		return entry{
			rapid.Uint64Range(0, 3).Draw(t, "accepts"), rapid.Bool().Draw(t, "seals"),
			rapid.Int64Range(0, 5000).Draw(t, "after"), 0,
		}
	}), 0, 12).Draw(t, name)
}

// drawRollbacks returns a log that begins with a rollback, and may have more.
func drawRollbacks(t *rapid.T) (log []entry) {
	for _, undoes := range rapid.SliceOfN(rapid.IntRange(1, 4), 1, 3).Draw(t, "rollbacks") {
		log = append(append(log, entry{Undoes: undoes}), drawLog(t, "after a rollback")...)
	}
	return log
}

// factsOf returns what a replica with that log gathers about a mark.
func factsOf(log []entry, mark Mark) Facts {
	f := Facts{Mark: mark}
	var sealed []*Batch
	ends := []uint64{0} // the newest transition of each batch
	for _, e := range log {
		f.Index++
		if f.NowMs += e.AfterMs; f.Open == 0 {
			f.OpenFirstMs = f.NowMs
		}
		f.Applied, f.Open = f.Applied+e.Accepts, f.Open+e.Accepts
		if e.Undoes > 0 {
			stay := max(len(sealed)+1-e.Undoes, 0)
			f.Rollbacks = append(f.Rollbacks, Rollback{Index: f.Index, From: f.Applied, To: ends[stay]})
			sealed, ends, f.Applied, f.Open = sealed[:stay], ends[:stay+1], ends[stay], 0
		}
		if e.Seals && f.Open > 0 {
			sealed = append(sealed, &Batch{Number: uint64(len(ends)), Index: f.Index, FirstMs: f.OpenFirstMs})
			ends, f.Open = append(ends, f.Applied), 0
		}
	}
	for i, b := range sealed {
		if ends[i] < mark.Sequence && mark.Sequence <= ends[i+1] {
			f.Holder = b
		}
		if ends[i] <= mark.Sequence && mark.Sequence < ends[i+1] {
			f.Next = b
		}
	}
	f.Sealed, f.InSealed, f.Began, f.BeganIndex = uint64(len(sealed)), ends[len(sealed)], f.Applied, f.Index
	return f
}

// ledSince returns the facts of a leader that began after the first entries of its log.
func ledSince(entries int, log []entry, mark Mark) Facts {
	f, then := factsOf(log, mark), factsOf(log[:entries], mark)
	f.Began, f.BeganIndex = then.Applied, then.Index
	return f
}

func markOf(log []entry) Mark {
	f := factsOf(log, Mark{})
	return Mark{Sequence: f.Applied, Batch: f.Sealed, Index: f.Index, TimeMs: f.NowMs}
}

func TestEveryCopyAgainstEveryMarkOfItsHistory(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		log := drawLog(t, "log")
		for copied := range len(log) + 1 {
			for marked := range len(log) + 1 {
				f, want := factsOf(log[:copied], markOf(log[:marked])), Decision{Stage: Confirmed}
				lost := slices.ContainsFunc(log[min(copied, marked):marked], func(e entry) bool { return e.Accepts > 0 })
				if lost {
					want = Decision{Halt: Shorter, Stage: Behind}
				}
				if Decide(f) != want || Begin(f) != want.Stage || (Refusal(f) != "") != lost {
					t.Fatalf("%d entries, marked after %d: %+v, want %+v", copied, marked, Decide(f), want)
				}
			}
		}
	})
}

// The copy starts after the mark was written, closes its open batch, and accepts whatever comes.
func TestACopyThatRanOnIsBehindUntilWaived(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		copied := drawLog(t, "copied")
		mark := markOf(slices.Concat(copied, []entry{{Accepts: 1}}, drawLog(t, "lost")))
		start := entry{Seals: true, AfterMs: mark.TimeMs - markOf(copied).TimeMs + markClockSlackMs + 1}
		f := factsOf(slices.Concat(copied, []entry{start}, drawLog(t, "later")), mark)
		if d := Decide(f); d.Stage != Behind || d.Halt == None || Refusal(f) == "" {
			t.Fatalf("%+v: %+v", f, d)
		}
		if f.Waived = true; Decide(f) != (Decision{Stage: Confirmed}) {
			t.Fatalf("%+v: %+v", f, Decide(f))
		}
	})
}

func TestNoRollbackMakesAHistoryItsOwnOlderCopy(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		log := slices.Concat(drawLog(t, "log"), drawRollbacks(t))
		for began := range len(log) + 1 {
			for marked := range began + 1 {
				if f := ledSince(began, log, markOf(log[:marked])); f.MarkSign() != None {
					t.Fatalf("marked after %d entries: sign %d of %+v", marked, f.MarkSign(), f)
				}
			}
		}
	})
}

// The copy's first leader reads the mark only after rollbacks.
func TestNoRollbackHidesACopyFromItsFirstLeader(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		copied := drawLog(t, "copied")
		mark := markOf(slices.Concat(copied, []entry{{Accepts: 1}}, drawLog(t, "lost")))
		f := ledSince(len(copied), slices.Concat(copied, drawLog(t, "later"), drawRollbacks(t)), mark)
		if d := Decide(f); d != (Decision{Halt: Shorter, Stage: Behind}) {
			t.Fatalf("%+v: %+v", f, d)
		}
	})
}
