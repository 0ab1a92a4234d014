package simulation

import (
	"cmp"
	"flag"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// TestMain keeps the tests that start processes in real time.
func TestMain(m *testing.M) {
	simtime.Main(m, "TestSeeds", "TestSeedsReplay", "TestSoak", "TestMutants")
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
	usual := uint64(10)
	if os.Getenv("CI") == "true" {
		usual = 76
	} else if testing.Short() {
		usual = 3
	}
	first, count, err := seeds.Chosen(usual)
	if err != nil {
		t.Fatal(err)
	}
	return first, count
}

// rareEvents need not occur within ten seeds.
var rareEvents = []event{
	anchorCancelled, anchorFailed, anchorReplaced, l1Refused, failpointCrash, deposedAnchoring,
	proverGone, proverLate, proverWrongProof, proverCrash, exitCancel, rangeProved, rangeHalved,
}

// Invariants 1, 2 and 4 to 8, under seeded faults. A deposit that a reorganization orphans is taken back, one that L1 keeps
// is credited once, and each withdrawal is paid once.
func TestSeeds(t *testing.T) {
	first, count := chosen(t)
	var orphaned, rollbacks int
	var events [eventCount]int
	for seed := first; seed < first+count; seed++ {
		summary := simulate(t, seed)
		orphaned += summary.Orphaned
		rollbacks += summary.Rollbacks
		for e, n := range summary.Counts {
			events[e] += n
		}
	}
	for e := noFault + 1; e < eventCount; e++ {
		if rare := slices.Contains(rareEvents, e); events[e] == 0 && (count >= 76 || count >= 10 && !rare) {
			t.Errorf("none of %d seeds had the event %q", count, eventNames[e])
		}
	}
	if count >= 10 && orphaned == 0 || count >= 76 && rollbacks == 0 {
		t.Errorf("reorganizations of %d seeds took back %d recorded deposits, and %d times such as were credited", count, orphaned, rollbacks)
	}
}

// TestSoak is `make soak`: it runs one seed after another until its time is over.
func TestSoak(t *testing.T) {
	if *soakFlag <= 0 {
		t.Skip("`make soak` runs it")
	}
	first := cmp.Or(*seedFlag, 1+rand.Uint64N(1<<31))
	seed := first
	for began := time.Now(); time.Since(began) < *soakFlag; seed++ {
		simulate(t, seed)
	}
	t.Logf("ran the seeds %d to %d", first, seed-1)
}

// A seed takes the same steps whenever the collector runs, and however many CPUs there are. Between them these seeds have
// every configuration.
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
