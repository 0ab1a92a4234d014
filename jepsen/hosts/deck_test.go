//go:build linux

package main

import (
	"math/rand/v2"
	"os"
	"strings"
	"testing"
)

// A deck begins with every kind alone, in an order that depends on the seed. A run that stops earlier fails.
func TestDeckDealsEveryKindFirst(t *testing.T) {
	kinds, orders := allFaults(), map[string]bool{}
	const seeds = 20
	for seed := range uint64(seeds) {
		steps, begun, order := deck(rand.New(rand.NewPCG(seed, 0)), kinds), map[string]int{}, ""
		for _, step := range steps[:len(kinds)] {
			if err := checkDrawn(kinds, begun); len(step) != 1 || err == nil || !strings.Contains(err.Error(), step[0].name) {
				t.Fatalf("seed %d, before %s: %v", seed, faultNames(step), err)
			}
			begun[step[0].name]++
			order += step[0].name
		}
		if err := checkDrawn(kinds, begun); err != nil {
			t.Errorf("seed %d: %v", seed, err)
		}
		orders[order] = true
		for _, step := range steps[len(kinds):] {
			if len(step) != 2 || step[0].alone || step[1].alone {
				t.Errorf("seed %d pairs %s", seed, faultNames(step))
			}
		}
	}
	if len(orders) != seeds {
		t.Errorf("%d seeds give %d orders", seeds, len(orders))
	}
}

func TestEveryFaultHasItsRow(t *testing.T) {
	page, err := os.ReadFile("../README.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range allFaults() {
		if !strings.Contains(string(page), "\n| `"+f.name+"` |") {
			t.Errorf("jepsen/README.md has no row for %s", f.name)
		}
	}
}
