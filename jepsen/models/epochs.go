package models

import (
	"cmp"
	"fmt"
	"slices"
)

// Epoch is what a sequencer was told under one lease. Positions are in any one order of the cluster's history, such as
// Raft indices or accepted sequences.
type Epoch struct {
	Number uint64
	Holder string
	Began  uint64   // position at which the lease was granted
	Writes []uint64 // positions at which its submissions took effect
}

// OneWriter checks that at most one epoch writes at any time: no epoch is granted twice, and every write lies between
// the beginning of its epoch and that of the next. Epochs whose grant no sequencer learned of may be missing.
func OneWriter(epochs []Epoch) error {
	epochs = slices.SortedFunc(slices.Values(epochs), func(a, b Epoch) int { return cmp.Compare(a.Number, b.Number) })
	for i, e := range epochs {
		if len(e.Writes) > 0 && slices.Min(e.Writes) <= e.Began {
			return fmt.Errorf("epoch %d began at %d, but wrote at %d", e.Number, e.Began, slices.Min(e.Writes))
		}
		if i+1 == len(epochs) {
			break
		}
		switch next, last := epochs[i+1], slices.Max(append([]uint64{e.Began}, e.Writes...)); {
		case next.Number == e.Number:
			return fmt.Errorf("epoch %d was granted twice, to %s and to %s", e.Number, e.Holder, next.Holder)
		case last > next.Began:
			return fmt.Errorf("epoch %d of %s lasted until %d, but epoch %d of %s began at %d",
				e.Number, e.Holder, last, next.Number, next.Holder, next.Began)
		}
	}
	return nil
}
