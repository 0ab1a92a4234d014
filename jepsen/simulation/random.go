package simulation

import (
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"
)

// random is a seeded source of choices.
type random struct {
	faulty atomic.Bool // messages are delayed, lost and doubled now, and steps stall

	mu sync.Mutex // guards r
	r  *rand.Rand
}

func newRandom(seed uint64) *random {
	return &random{r: rand.New(rand.NewPCG(seed, 0x686f6c6466617374))} //nolint:gosec // reproducible on purpose
}

func (d *random) below(n int) int {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.r.IntN(n)
}

func (d *random) chance(percent int) bool { return d.below(100) < percent }

// faultOneIn is true once in odds calls while faulty is set, and never while the run is calm.
func (d *random) faultOneIn(odds int) bool { return d.faulty.Load() && d.below(odds) == 0 }

func (d *random) upTo(limit time.Duration) time.Duration {
	return time.Duration(d.below(int(limit/time.Microsecond)+1)) * time.Microsecond
}

// pick draws one of the choices.
func pick[T any](d *random, choices ...T) T { return choices[d.below(len(choices))] }

// name draws 16 characters that no other call returns.
func (d *random) name() string { return fmt.Sprintf("%08x%08x", d.below(1<<30), d.below(1<<30)) }
