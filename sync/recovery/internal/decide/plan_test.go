package decide

import (
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func stateAt(kind SourceKind, newest batch.Header, sequence uint64, clockMs int64, sealed ...batch.Header) State {
	return State{
		Kind: kind, Lineage: newest.Lineage, Sequence: sequence, ClockMs: clockMs, Term: 1,
		Batch: newest.Number, Hash: newest.Hash(), Sealed: sealed, HadContract: true,
	}
}

func olderCopy(s State) State {
	s.OlderCopy = true
	return s
}

// L1 has our batch 1, and the archive batches 2 and 3.
func TestPlan(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	two := child(one, 20, 200)
	three, anew := child(two, 30, 300), child(two, 25, 900)
	four, inherited := child(three, 40, 400), two
	inherited.Lineage = theirs
	stranded, foreign := child(child(inherited, 21, 600), 22, 700), child(three, 50, 350)
	stranded.Lineage, foreign.Lineage = theirs, theirs
	type edits = []func(*Facts)
	state := func(s State) func(*Facts) { return func(f *Facts) { f.States = append(f.States, s) } }
	archive := func(h batch.Header) func(*Facts) { return func(f *Facts) { f.Archived = append(f.Archived, h) } }
	rollBack := func(ms int64, removed ...cursor.Hash) func(*Facts) {
		return func(f *Facts) {
			f.Rollbacks = []cursor.RollbackRecord{{AppliedTo: 20, TimeMs: ms, RemovedHashes: removed}}
		}
	}
	successor := func(l Lineage) func(*Facts) {
		return func(f *Facts) { f.Holders, f.Lineages[theirs] = [][16]byte{theirs, ours}, l }
	}
	marked := func(began, sequence uint64) func(*Facts) {
		return successor(Lineage{Began: began, Mark: Point{Sequence: sequence, Batch: 9, TimeMs: 500}})
	}
	leader := stateAt(Directory, four, 45, 450, two, three, four)
	unfit, informed, trial := leader, stateAt(Directory, two, 22, 250, two), stateAt(Copy, inherited, 21, 999, inherited)
	unfit.Unfit, informed.Rollbacks, trial.HadContract = Unsealed, make([]cursor.RollbackRecord, 1), false
	heir := stateAt(Directory, three, 35, 500, two, three)
	heir.Lineage = theirs
	ourMark := func(f *Facts) {
		f.Lineages[ours] = Lineage{Began: 30, Mark: Point{Sequence: 30, Batch: 3, TimeMs: 300}}
	}
	for name, c := range map[string]struct {
		edits edits
		want  uint64
	}{
		"the archive alone":                       {nil, 30},
		"L1 alone":                                {edits{func(f *Facts) { f.Archived = nil }}, 10},
		"no L1":                                   {edits{state(leader), func(f *Facts) { f.Holders = nil }}, 45},
		"a directory that lags":                   {edits{state(stateAt(Directory, one, 15, 150))}, 30},
		"the leader's directory":                  {edits{state(leader)}, 45},
		"only its batches":                        {edits{state(unfit)}, 40},
		"a rollback":                              {edits{rollBack(350, three.Hash())}, 20},
		"a rollback that a state has missed":      {edits{state(leader), rollBack(500, three.Hash(), four.Hash())}, 20},
		"a rollback that it has applied":          {edits{state(informed), rollBack(240, three.Hash())}, 22},
		"a state that has replaced a batch":       {edits{state(stateAt(Directory, anew, 26, 950, two, anew))}, 26},
		"an older copy that has done so":          {edits{state(olderCopy(stateAt(Directory, anew, 26, 950, two, anew)))}, 30},
		"an older copy beyond the archive":        {edits{state(olderCopy(leader)), archive(foreign), archive(child(one, 12, 150))}, 45},
		"a later cluster without the contract":    {edits{state(trial)}, 21},
		"a trial":                                 {edits{state(trial), ourMark}, 30},
		"a successor that never ran":              {edits{successor(Lineage{Began: 10})}, 30},
		"an idle successor":                       {edits{marked(10, 10)}, 30},
		"an idle one without a mark":              {edits{successor(Lineage{Began: 20}), archive(inherited)}, 30},
		"one whose beginning is unknown":          {edits{marked(0, 10)}, 10},
		"one that has marked an order":            {edits{marked(10, 11)}, 10},
		"one that has archived an order":          {edits{marked(10, 10), archive(inherited)}, 20},
		"one with a gap in the archive":           {edits{marked(10, 10), archive(stranded)}, 10},
		"one that has rolled back":                {edits{marked(10, 10), rollBack(301)}, 10},
		"one that has inherited a rollback":       {edits{marked(10, 10), rollBack(300)}, 30},
		"one that has continued reverted batches": {edits{marked(30, 50), archive(foreign)}, 50},
		"one that has sealed nothing after them":  {edits{marked(30, 35), state(heir)}, 35},
		"one whose marks are invalid":             {edits{successor(Lineage{Began: 10, InvalidMarks: true})}, 10},
	} {
		f := Facts{
			EndHash: one.Hash(), EndSequence: 10, Holders: [][16]byte{ours}, Archived: []batch.Header{two, three},
			Lineages: map[[16]byte]Lineage{},
		}
		for _, edit := range c.edits {
			edit(&f)
		}
		if got := Plan(f); got.Sequence != c.want {
			t.Errorf("%s: transition %d, want %d", name, got.Sequence, c.want)
		}
	}
}

// Our cluster has archived 20 transitions. Theirs was recovered with fewer or as many, and is closed.
func TestAClosedSuccessorIsCorrected(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	theirBatch := func(parent batch.Header, sequence uint64) batch.Header {
		h := child(parent, sequence, 400)
		h.Lineage = theirs
		return h
	}
	for name, c := range map[string]struct {
		began, marked uint64
		archived      batch.Header
		want, lost    uint64
	}{
		"an idle one":              {began: 10, marked: 10, want: 20},
		"one without a mark":       {began: 12, archived: theirBatch(one, 11), want: 20},
		"marked cancels":           {began: 10, marked: 13, want: 20, lost: 3},
		"more cancels than orders": {began: 10, archived: theirBatch(one, 25), want: 20, lost: 15},
		"cancels after a gap":      {began: 10, archived: theirBatch(theirBatch(one, 12), 14), want: 20, lost: 4},
		"one that lacks nothing":   {began: 20, archived: theirBatch(one, 25), want: 25},
	} {
		l := Lineage{Began: c.began, Closed: true}
		if c.marked > 0 {
			l.Mark = Point{Sequence: c.marked, Batch: 9, TimeMs: 500}
		}
		p := Plan(Facts{
			EndHash: one.Hash(), EndSequence: 10, Holders: [][16]byte{theirs, ours},
			Archived: []batch.Header{child(one, 20, 200), c.archived}, Lineages: map[[16]byte]Lineage{theirs: l},
		})
		var want []Correction
		if c.want == 20 {
			want = []Correction{{theirs, c.lost}}
		}
		if p.Sequence != c.want || !slices.Equal(p.Corrected, want) {
			t.Errorf("%s: transition %d, corrected %v; want %d and %v", name, p.Sequence, p.Corrected, c.want, want)
		}
	}
}

// Both clusters were closed, and the later one lacks only the cancels of the earlier one.
func TestAClosedClustersCancelsComeBack(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	p := Plan(Facts{
		EndHash: one.Hash(), EndSequence: 10, Holders: [][16]byte{theirs, ours},
		Archived: []batch.Header{child(one, 15, 200)},
		Lineages: map[[16]byte]Lineage{
			ours: {Began: 10, Closed: true}, theirs: {Began: 10, Closed: true, Mark: Point{Sequence: 10, TimeMs: 500}},
		},
	})
	if p.Sequence != 15 {
		t.Errorf("%+v", p)
	}
}

func TestAStateAsItIs(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	two, other := child(one, 20, 200), child(batch.Header{}, 11, 100)
	forked := child(other, 20, 200)
	unfit, book := stateAt(Directory, one, 15, 150), stateAt(Directory, one, 15, 150)
	unfit.Unfit, book.OtherBook = LacksUnverified, true
	for name, c := range map[string]struct {
		state State
		want  Refusal
	}{
		"at L1's last batch":     {stateAt(Directory, one, 15, 150), ""},
		"beyond it":              {stateAt(Directory, two, 25, 250, two), ""},
		"at another batch":       {stateAt(Directory, other, 15, 150), OtherHistory},
		"beyond another batch":   {stateAt(Directory, forked, 25, 250, forked), OtherHistory},
		"of another book":        {book, OtherHistory},
		"without needed batches": {unfit, LacksUnverified},
	} {
		p := Plan(Facts{AsItIs: true, EndHash: one.Hash(), States: []State{c.state}, Archived: []batch.Header{two}})
		if p.Replay != c.want || p.Sequence != c.state.Sequence || p.Lineage != ours || p.Path != nil {
			t.Errorf("%s: %+v, want %q", name, p, c.want)
		}
	}
}

func TestIdleSuccessorStaysUnlessItHasLess(t *testing.T) {
	idle := map[[16]byte]Lineage{theirs: {Began: 10, Mark: Point{Sequence: 10, TimeMs: 1}}}
	if got := Plan(Facts{EndSequence: 10, Holders: [][16]byte{theirs, ours}, Lineages: idle}); got.Lineage != theirs {
		t.Errorf("%+v", got)
	}
}

// Before the first commit a successor's sequence is 0, like a beginning that is unknown.
func TestASuccessorWhoseBeginningIsUnknownStays(t *testing.T) {
	f := Facts{Holders: [][16]byte{theirs, ours}}
	if f.unchanged(Planned{Lineage: theirs}, 0) {
		t.Error("it counts as unchanged")
	}
}

func TestNewestState(t *testing.T) {
	at := func(kind SourceKind, lineage [16]byte, term, sequence uint64, ms int64) State {
		return State{Kind: kind, Lineage: lineage, Term: term, Sequence: sequence, ClockMs: ms}
	}
	for name, states := range map[string][]State{ // the second one is the newest
		"by the clock":                {at(Directory, ours, 1, 9, 1), at(Directory, ours, 1, 5, 2)},
		"directories by the term":     {at(Directory, ours, 1, 9, 2), at(Directory, ours, 2, 5, 1)},
		"not a backup's term":         {at(Copy, ours, 2, 5, 1), at(Directory, ours, 1, 5, 2)},
		"nor against a backup":        {at(Directory, ours, 2, 5, 1), at(Copy, ours, 1, 5, 2)},
		"nor that of a trial":         {at(Copy, ours, 1, 5, 1), at(Directory, ours, 1, 5, 2), at(Directory, theirs, 2, 9, 3)},
		"nor that of an older copy":   {olderCopy(at(Directory, ours, 2, 5, 1)), at(Directory, ours, 1, 5, 2)},
		"an older copy that has less": {olderCopy(at(Directory, ours, 1, 4, 2)), at(Copy, ours, 1, 5, 1)},
		"an older copy that has more": {at(Copy, ours, 1, 4, 1), olderCopy(at(Directory, ours, 1, 5, 2)), at(Copy, theirs, 1, 9, 1)},
		"without a holder's state":    {at(Copy, theirs, 1, 9, 1), at(Copy, [16]byte{3}, 1, 5, 2)},
	} {
		if got := NewestState(states, [][16]byte{ours}); got != 1 {
			t.Errorf("%s: %d", name, got)
		}
	}
}

func TestAnUnfitStateHidesNoOpenBatch(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	for name, c := range map[string]struct {
		edit  func(backup, disk *State)
		whole bool
	}{
		"orphaned deposits":   {func(_, _ *State) {}, true},
		"missing batches":     {func(_, disk *State) { disk.Unfit = LacksUnverified }, true},
		"an earlier leader's": {func(_, disk *State) { disk.Term++ }, false},
		"an unfit backup":     {func(backup, _ *State) { backup.Unfit = OrphanedDeposits }, false},
		"one without orders":  {func(backup, _ *State) { backup.Sequence = 10 }, false},
	} {
		for newest := range 2 {
			f := Facts{EndHash: one.Hash(), EndSequence: 10, Holders: [][16]byte{ours}, States: make([]State, 2)}
			backup, disk := &f.States[1-newest], &f.States[newest]
			*backup, *disk = stateAt(Copy, one, 15, 150), stateAt(Directory, one, 18, 180)
			disk.Unfit = OrphanedDeposits
			c.edit(backup, disk)
			if p := Plan(f); p.Newest != newest || (p.State == 1-newest) != c.whole || (p.Sequence == 15) != c.whole {
				t.Errorf("%s: %+v", name, p)
			}
		}
	}
}

func TestAnUnfitStateGivesNoWayToAnotherLineage(t *testing.T) {
	one := child(batch.Header{}, 10, 100)
	backup, disk := stateAt(Copy, one, 15, 150), stateAt(Directory, one, 18, 180)
	disk.Unfit, disk.Lineage = OrphanedDeposits, theirs
	f := Facts{EndHash: one.Hash(), EndSequence: 10, Holders: [][16]byte{theirs, ours}, States: []State{backup, disk}}
	if p := Plan(f); p.Lineage != theirs || p.Sequence != 10 {
		t.Errorf("%+v", p)
	}
}
