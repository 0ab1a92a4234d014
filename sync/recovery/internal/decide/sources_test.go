package decide

import "testing"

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
