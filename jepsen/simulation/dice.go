package simulation

import (
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// dice is a seeded source of choices.
type dice struct {
	rough atomic.Bool // messages are delayed, lost and doubled now, and steps stall

	mu sync.Mutex // guards r
	r  *rand.Rand
}

func newDice(seed uint64) *dice {
	return &dice{r: rand.New(rand.NewPCG(seed, 0x686f6c6466617374))} //nolint:gosec // reproducible on purpose
}

func (d *dice) below(n int) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.r.IntN(n)
}

func (d *dice) chance(percent int) bool { return d.below(100) < percent }

// mishap is true once in odds calls while the run is rough, and never while it is calm.
func (d *dice) mishap(odds int) bool { return d.rough.Load() && d.below(odds) == 0 }

func (d *dice) upTo(limit time.Duration) time.Duration {
	return time.Duration(d.below(int(limit/time.Microsecond)+1)) * time.Microsecond
}
