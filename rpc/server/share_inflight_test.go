package server

import "testing"

// An identity that floods gives way to a second one until both have the same, and a third finds room beside them.
func TestIdentitiesShareTheTransitionsInFlight(t *testing.T) {
	const most, group = 65536, 256
	f := newInFlight(most)
	first, second := caller{who: "first", proven: true}, caller{who: "second", proven: true}
	var queue []caller
	flood := func(c caller) {
		for f.admit(c, group) == nil {
			queue = append(queue, c)
		}
	}
	for range 5000 {
		flood(first)
		flood(second)
		f.release(queue[0], group)
		queue = queue[1:]
	}
	if a, b := f.of["first"], f.of["second"]; a > b*5/4 || b > a*5/4 || a+b > most*7/8 {
		t.Errorf("the identities have %d and %d of %d", a, b, most)
	}
	for _, c := range queue {
		f.release(c, group)
	}
	if f.total != 0 || len(f.of) != 0 {
		t.Errorf("%d transitions of %v are left", f.total, f.of)
	}
}
