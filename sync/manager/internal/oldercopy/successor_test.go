package oldercopy

import "testing"

const nobody, us, them = 0, 1, 2

func at(lineage byte, block uint64) Sighting {
	return Sighting{Lineage: [16]byte{lineage}, Block: block, TimeMs: int64(block) * 1000}
}

func TestSuccession(t *testing.T) {
	list := func(all ...Sighting) []Sighting { return all }
	dated := func(ms int64) Sighting { return Sighting{Lineage: [16]byte{them}, Block: 30, TimeMs: ms} }
	for name, c := range map[string]struct {
		Succession
		refuses, due bool
	}{
		"no answers":            {Succession{EpochBlock: 10}, false, false},
		"no commit yet":         {Succession{L1: at(nobody, 20)}, false, false},
		"no notice yet":         {Succession{L1: at(us, 20)}, false, true},
		"noted":                 {Succession{L1: at(us, 20), Notices: list(at(them, 5), at(us, 9))}, false, false},
		"L1 shows another":      {Succession{EpochBlock: 9, Claimed: true, L1: at(them, 9), Live: true}, true, false},
		"L1 before the epoch":   {Succession{EpochBlock: 10, Claimed: true, L1: at(them, 9)}, false, false},
		"never had it":          {Succession{EpochBlock: 10, L1: at(them, 9)}, true, false},
		"a successor":           {Succession{EpochBlock: 10, Notices: list(at(them, 11))}, true, false},
		"a predecessor":         {Succession{EpochBlock: 10, Notices: list(at(them, 10))}, false, false},
		"no block of its own":   {Succession{Notices: list(at(them, 10))}, false, false},
		"L1 lags":               {Succession{L1: at(us, 19), Notices: list(at(us, 9), at(them, 20))}, true, false},
		"L1 is live":            {Succession{EpochBlock: 1, Live: true, Notices: list(at(them, 20))}, false, false},
		"reorged out":           {Succession{L1: at(us, 20), Notices: list(at(us, 9), at(them, 20))}, false, true},
		"of an older branch":    {Succession{Notices: list(at(us, 20), dated(19_999))}, false, false},
		"later in that instant": {Succession{Notices: list(at(us, 20), dated(20_000))}, true, false},
	} {
		c.Own = [16]byte{us}
		if _, refuses := c.Successor(); refuses != c.refuses || c.NoticeDue() != c.due {
			t.Errorf("%s: refuses %t, a notice is due %t", name, refuses, c.NoticeDue())
		}
	}
}
