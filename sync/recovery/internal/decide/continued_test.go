package decide

import "testing"

func TestContinued(t *testing.T) {
	trace := func(name byte, ms int64) Trace { return Trace{Lineage: [16]byte{name}, LastMs: ms, Marked: ms > 0} }
	backup, idle, rekeyed := trace('b', 50), trace('i', 0), Trace{Lineage: [16]byte{'r'}, InvalidMarks: true}
	for name, c := range map[string]struct {
		holders []Trace
		want    byte
	}{
		"no recovery":                             {[]Trace{backup}, 'b'},
		"a recovery that never ran":               {[]Trace{idle, backup}, 'b'},
		"a successor":                             {[]Trace{trace('s', 60)}, 's'},
		"a successor, then a failed recovery":     {[]Trace{idle, trace('s', 60)}, 's'},
		"a backup of the replaced cluster":        {[]Trace{trace('s', 40)}, 's'},
		"the same, then a failed recovery":        {[]Trace{idle, trace('s', 40), backup}, 's'},
		"the backup's cluster left no trace":      {[]Trace{trace('b', 0), trace('p', 60)}, 'b'},
		"it never got its predecessor's contract": {[]Trace{idle, trace('p', 50)}, 'b'},
		"the same, and the marks are lost":        {[]Trace{{Lineage: [16]byte{'p'}, LastMs: 40}}, 'b'},
		"a successor that was replaced itself":    {[]Trace{rekeyed, trace('s', 60), backup}, 'b'},
	} {
		if got := Continued(c.holders, backup); got[0] != c.want {
			t.Errorf("%s: lineage %c, want %c", name, got[0], c.want)
		}
	}
}
