package decide

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestNewest(t *testing.T) {
	first := Source{Lineage: ours, ClockMs: 5, Index: 5}
	for name, c := range map[string]struct {
		sources []Source
		want    int
	}{
		"a trial alone":       {[]Source{{Lineage: [16]byte{3}}}, -1},
		"a later trial":       {[]Source{first, {Lineage: [16]byte{3}, ClockMs: 9}}, 0},
		"a later lineage":     {[]Source{first, {Lineage: theirs}}, 1},
		"a later clock":       {[]Source{first, {Lineage: ours, ClockMs: 6}}, 1},
		"a later index":       {[]Source{first, {Lineage: ours, ClockMs: 5, Index: 6}}, 1},
		"a tie":               {[]Source{first, first}, 0},
		"an older copy":       {[]Source{first, {Lineage: ours, ClockMs: 9, OlderCopy: true}}, 0},
		"an older copy alone": {[]Source{{Lineage: ours, OlderCopy: true}}, 0},
	} {
		if got := Newest(c.sources, [][16]byte{theirs, ours}); got != c.want {
			t.Errorf("%s: %d", name, got)
		}
	}
}

// The leader of term 3 wrote its record at transition 10, and its last mark at 20, where the recovered history ends.
func TestDoubt(t *testing.T) {
	type edit = func(*Coverage)
	type edits = []edit
	last := batch.Header{Lineage: ours, LastSequence: 20, FirstTimeMs: 200}
	source := func(kind SourceKind, term, at uint64) edit {
		s := Source{Kind: kind, Term: term, Index: at, Sequence: at, ClockMs: int64(at) * 10}
		return func(c *Coverage) { c.Sources = append(c.Sources, s) }
	}
	record, replica := source(Record, 3, 10), source(Directory, 3, 20)
	unmarked := func(c *Coverage) { *c = Coverage{Sources: c.Sources} }
	unreadCopy := func(c *Coverage) { c.UnreadCopy = true }
	early := func(c *Coverage) { c.Mark.Sequence-- }
	olderCopy := func(c *Coverage) { c.Sources[len(c.Sources)-1].OlderCopy = true }
	invalid := func(term uint64) edit { return func(c *Coverage) { c.InvalidTerm = term } }
	successor := func(l [16]byte) edit { return func(c *Coverage) { c.Successors = [][16]byte{l} } }
	rolledBack := func(ms int64) edit {
		return func(c *Coverage) { c.Sources[0].Rollbacks = []cursor.RollbackRecord{{AppliedFrom: 20, TimeMs: ms}} }
	}
	for name, c := range map[string]struct {
		edits edits
		want  Doubt
	}{
		"nothing":                  {nil, NoSource},
		"the record":               {edits{record}, ""},
		"an unusable one":          {edits{record, func(c *Coverage) { c.Unread = true }}, Unreadable},
		"an earlier leader's":      {edits{source(Record, 2, 20)}, RanOn},
		"a later leader's":         {edits{source(Record, 4, 20)}, ""},
		"another term's mark":      {edits{source(Record, 4, 10)}, RanOn},
		"an early mark":            {edits{record, early}, RanOn},
		"sequences used again":     {edits{record, func(c *Coverage) { c.Mark.TimeMs-- }}, RanOn},
		"a removed batch":          {edits{record, early, rolledBack(200)}, ""},
		"its replacement":          {edits{record, early, rolledBack(199)}, RanOn},
		"a former key's mark":      {edits{record, invalid(2)}, ""},
		"a later invalid mark":     {edits{record, invalid(4)}, RanOn},
		"an old backup":            {edits{source(Copy, 3, 19), unmarked}, RanOn},
		"a recent backup":          {edits{source(Copy, 3, 20)}, Unconfirmed},
		"a lost checkpoint":        {edits{source(Copy, 3, 20), unreadCopy}, Unreadable},
		"it and an old record":     {edits{source(Record, 2, 5), source(Copy, 3, 20), unreadCopy}, Unreadable},
		"it and the record":        {edits{record, unreadCopy}, ""},
		"one after the mark":       {edits{record, early, source(Copy, 3, 20)}, Unconfirmed},
		"one of a later term":      {edits{record, source(Copy, 4, 10)}, RanOn},
		"terms used again":         {edits{record, source(Record, 9, 9)}, ""},
		"a replica alone":          {edits{replica}, Unconfirmed},
		"one that lags":            {edits{record, early, source(Directory, 3, 19)}, RanOn},
		"one of a short last term": {edits{record, source(Directory, 4, 20)}, ""},
		"a deposed leader":         {edits{record, early, source(Directory, 2, 20)}, RanOn},
		"one after the last mark":  {edits{record, early, replica}, ""},
		"one without an archive":   {edits{replica, unmarked}, Unconfirmed},
		"one without marks":        {edits{record, replica, unmarked}, ""},
		"an older copy":            {edits{record, early, replica, olderCopy}, RanOn},
		"an older copy's term":     {edits{record, source(Directory, 4, 20), olderCopy}, ""},
		"an idle successor":        {edits{record, successor(theirs)}, ""},
		"a successor's batch":      {edits{record, successor(ours)}, LaterLineage},
		"a successor's mark":       {edits{record, func(c *Coverage) { c.SuccessorRan = true }}, LaterLineage},
	} {
		coverage := Coverage{Mark: Point{Sequence: 20, TimeMs: 200}, MarkTerm: 3}
		for _, e := range c.edits {
			e(&coverage)
		}
		if got := coverage.Doubt(last); got != c.want {
			t.Errorf("%s: %q, want %q", name, got, c.want)
		}
	}
}

func TestUnknown(t *testing.T) {
	for doubt, want := range map[Doubt][2]bool{"": {false, false}, Unconfirmed: {false, true}, RanOn: {true, true}} {
		if got := [2]bool{doubt.Unknown(false), doubt.Unknown(true)}; got != want {
			t.Errorf("%q, without and with confirmation: %v", doubt, got)
		}
	}
}
