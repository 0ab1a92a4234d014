package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// usualSeeds is how many seeds run unless others are asked for. The gate runs these.
const usualSeeds = 20

// draws lists what a seed decides in advance: each setting of its deployment, and its faults, scenes and incidents.
func draws(seed uint64) []string {
	p := planOf(seed)
	all := strings.Fields(strings.Trim(fmt.Sprintf("%+v", p.deployment), "{}"))
	all = append(all, fmt.Sprint("freezes:", p.freezes), fmt.Sprint("turmoil:", p.turmoil))
	if p.lag != nil {
		all = append(all, "lag:"+nameOf(p.lag))
	}
	all = append(all, p.names()...)
	slices.Sort(all)
	return slices.Compact(all)
}

// selectSeeds picks seeds one by one: the one with the most new draws, and among those the one with the most new pairs
// of draws. The result depends on planOf alone, so a change of the product does not select other seeds.
func selectSeeds(count int) (selected []uint64) {
	type pair [2]string // a single draw is a pair with itself
	seen := map[pair]bool{}
	news := func(seed uint64) (found []pair, singles int) {
		all := draws(seed)
		for i, a := range all {
			if !seen[pair{a, a}] {
				singles++
			}
			for _, b := range all[i:] {
				if !seen[pair{a, b}] {
					found = append(found, pair{a, b})
				}
			}
		}
		return found, singles
	}
	for range count {
		best, bestFound, bestSingles := uint64(0), []pair(nil), -1
		for seed := uint64(1); seed <= manySeeds; seed++ {
			found, singles := news(seed)
			if singles > bestSingles || singles == bestSingles && len(found) > len(bestFound) {
				best, bestFound, bestSingles = seed, found, singles
			}
		}
		for _, p := range bestFound {
			seen[p] = true
		}
		selected = append(selected, best)
	}
	return selected
}

func TestTheUsualSeedsDrawEverything(t *testing.T) {
	selected, usual := selectSeeds(usualSeeds), map[string]bool{}
	for _, seed := range selected {
		for _, name := range draws(seed) {
			usual[name] = true
		}
	}
	t.Logf("seeds %v have %d different draws", selected, len(usual))
	for seed := uint64(1); seed <= 2000; seed++ {
		for _, name := range draws(seed) {
			if !usual[name] {
				t.Fatalf("seed %d draws %s, and none of the usual seeds does", seed, name)
			}
		}
	}
}
