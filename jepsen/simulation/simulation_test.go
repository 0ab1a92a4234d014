package simulation

import (
	"cmp"
	"flag"
	"iter"
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// TestMain keeps the tests that start processes in real time.
func TestMain(m *testing.M) {
	simtime.Main(m, "TestSeeds", "TestSeedsReplay", "TestSoak", "TestMutants", "TestRunInABubble")
}

var (
	seedFlag = flag.Uint64("seed", 0, "run this seed alone; with -soak, begin with it")
	soakFlag = flag.Duration("soak", 0, "run seeds for this long")
)

// chosen returns the seed of -seed, or those that package seeds names, or the usual ones; three of these with -short.
func chosen(t *testing.T) (list []uint64) {
	t.Helper()
	first, count, err := seeds.Chosen(0)
	switch {
	case err != nil:
		t.Fatal(err)
	case *seedFlag != 0:
		return []uint64{*seedFlag}
	case count == 0 && testing.Short():
		return selectSeeds(3)
	case count == 0:
		return selectSeeds(usualSeeds)
	}
	for i := range count {
		list = append(list, first+i)
	}
	return list
}

// Invariants 1, 2 and 4 to 8, under seeded faults. A deposit that a reorganization orphans is taken back, one that L1 keeps
// is credited once, and each withdrawal is paid once.
func TestSeeds(t *testing.T) {
	list := chosen(t)
	if !simtime.Replays() {
		t.Log("without the overlay of jepsen/simtime, one seed runs on the real clock, with few faults")
		simulate(t, list[0])
		return
	}
	simulateAll(t, slices.Values(list))
}

// simulateAll runs seeds on all CPUs, and reports what they have reached.
func simulateAll(t *testing.T, list iter.Seq[uint64]) {
	t.Helper()
	var workers sync.WaitGroup
	var all coverage
	next := make(chan uint64)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for seed := range next {
				if o := simulate(t, seed); o.Trace != "" { // otherwise -run has left it out
					all.add(o)
				}
			}
		})
	}
	for seed := range list {
		next <- seed
	}
	close(next)
	workers.Wait()
	all.report(t)
}

// Programs call Run inside a bubble, and without the overlay.
func TestRunInABubble(t *testing.T) {
	t.Parallel() // after the seeds, which leave no CPU for a run on the real clock
	synctest.Test(t, func(t *testing.T) {
		summary, err := Run(t.Context(), 1, t.TempDir(), slog.New(slog.DiscardHandler))
		if err != nil || summary.Acknowledged == 0 || summary.Crashes == 0 {
			t.Errorf("%+v: %v", summary, err)
		}
	})
}

// TestSoak is `make soak`: it runs one seed after another until its time is over.
func TestSoak(t *testing.T) {
	if *soakFlag <= 0 {
		t.Skip("`make soak` runs it")
	}
	began := time.Now()
	simulateAll(t, func(yield func(uint64) bool) {
		seed := cmp.Or(*seedFlag, 1+rand.Uint64N(1<<31))
		for time.Since(began) < *soakFlag && yield(seed) {
			seed++
		}
	})
}

// A seed takes the same steps whenever the collector runs, and however many CPUs there are. Two of these seeds have
// the deployment for production.
func TestSeedsReplay(t *testing.T) {
	if !simtime.Replays() {
		t.Skip("it needs the overlay of jepsen/simtime, which `make test` uses where it applies")
	}
	traces := map[string]bool{}
	for _, seed := range []uint64{12, 20, 41} {
		first, second := simulate(t, seed, "GOGC=800", "GOMAXPROCS=1"), simulate(t, seed, "GOGC=40", "GOMAXPROCS=8")
		if first.Trace != second.Trace {
			t.Errorf("seed %d has the traces %s and %s; compare the steps that `make simulate SEED=%[1]d` keeps",
				seed, first.Trace, second.Trace)
		}
		if traces[first.Trace] {
			t.Errorf("seed %d has the trace of another", seed)
		}
		traces[first.Trace] = true
	}
}
