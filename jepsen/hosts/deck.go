//go:build linux

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
)

// deck returns the steps of one round: every fault alone, and then as many pairs. Both parts are shuffled.
func deck(random *rand.Rand, faults []fault) (steps [][]fault) {
	for _, i := range random.Perm(len(faults)) {
		steps = append(steps, faults[i:i+1])
	}
	mixed := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return f.alone })
	var pairs [][]fault
	for _, a := range mixed {
		for _, b := range mixed {
			if a.name != b.name && (!a.everyHost || b.network) && (!b.everyHost || a.network) {
				pairs = append(pairs, []fault{a, b})
			}
		}
	}
	for _, i := range random.Perm(len(pairs))[:min(len(pairs), len(faults))] {
		steps = append(steps, pairs[i])
	}
	return steps
}

// checkDrawn checks that each of the faults has begun at least once.
func checkDrawn(faults []fault, begun map[string]int) error {
	missing := slices.DeleteFunc(slices.Clone(faults), func(f fault) bool { return begun[f.name] > 0 })
	if len(missing) > 0 {
		return fmt.Errorf("the run never drew %s", faultNames(missing))
	}
	return nil
}
