package simulation

import (
	"cmp"
	"flag"
	"log/slog"
	"math/rand/v2"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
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

// chosen returns the first seed and how many: one with -seed, otherwise as package seeds says, usually 76 in CI, 10
// elsewhere, 3 with -short. Seven seeds play every scene.
func chosen(t *testing.T) (first, count uint64) {
	t.Helper()
	if *seedFlag != 0 {
		return *seedFlag, 1
	}
	usual := uint64(fewSeeds)
	if os.Getenv("CI") == "true" {
		usual = gateSeeds
	} else if testing.Short() {
		usual = 3
	}
	first, count, err := seeds.Chosen(usual)
	if err != nil {
		t.Fatal(err)
	}
	return first, count
}

// Invariants 1, 2 and 4 to 8, under seeded faults. A deposit that a reorganization orphans is taken back, one that L1 keeps
// is credited once, and each withdrawal is paid once.
func TestSeeds(t *testing.T) {
	first, count := chosen(t)
	if !simtime.Replays() {
		t.Log("without the overlay of jepsen/simtime, one seed runs on the real clock, with few faults")
		simulate(t, first)
		return
	}
	simulateFrom(t, first, func(seed uint64) bool { return seed < first+count })
}

// simulateFrom runs seeds on all CPUs for as long as wanted, and reports what they have reached.
func simulateFrom(t *testing.T, first uint64, wanted func(seed uint64) bool) {
	t.Helper()
	var next atomic.Uint64
	var workers sync.WaitGroup
	var all coverage
	next.Store(first - 1)
	for range runtime.GOMAXPROCS(0) {
		workers.Go(func() {
			for seed := next.Add(1); wanted(seed); seed = next.Add(1) {
				if o := simulate(t, seed); o.Trace != "" { // otherwise -run has left it out
					all.add(o)
				}
			}
		})
	}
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
	simulateFrom(t, cmp.Or(*seedFlag, 1+rand.Uint64N(1<<31)), func(uint64) bool { return time.Since(began) < *soakFlag })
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
