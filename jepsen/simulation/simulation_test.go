package simulation

import (
	"bytes"
	"cmp"
	"errors"
	"flag"
	"log/slog"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/seeds"
)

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
		for e, n := range summary.Events.counts {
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

// simulate runs one seed as a subtest. If the seed fails, the replicas' logs are kept in a file.
func simulate(t *testing.T, seed uint64) (summary Summary) {
	t.Helper()
	t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
		dir := scratch(t)
		synctest.Test(t, func(t *testing.T) {
			var log bytes.Buffer
			if *seedFlag != 0 && *soakFlag == 0 {
				defer func() { _, _ = log.WriteTo(t.Output()) }()
			}
			var err error
			if summary, err = Run(t.Context(), seed, dir, slog.New(slog.NewTextHandler(&log, nil))); err != nil {
				t.Fatalf("seed %d is flagged: %v\nrepeat it: go test ./jepsen/simulation -run Seeds -seed %d\nlogs: %s", seed, err, seed, keep(t, log.Bytes()))
			}
			if summary.Acknowledged < 100 || summary.Batches < 3 || summary.Deposits+summary.Withdrawals == 0 ||
				leased(seed) && summary.Epochs < 2 || proved(seed) && summary.Events.counts[proofRecorded] == 0 {
				t.Fatalf("seed %d: the run shows nothing: %+v", seed, summary)
			}
			t.Logf("seed %d holds: %+v", seed, summary)
		})
	})
	return summary
}

// scratch returns a directory that ends with the test. It is in memory where the host has such a place, because the
// replicas sync hundreds of files.
func scratch(t *testing.T) string {
	t.Helper()
	dir, err := os.MkdirTemp("/dev/shm", "holdfast-simulation-") //nolint:usetesting // t.TempDir is on a disk
	if err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

// keep writes logs to a file that outlives the test, and returns its path.
func keep(t *testing.T, log []byte) string {
	t.Helper()
	f, err := os.CreateTemp(os.TempDir(), "holdfast-simulation-*.log")
	if err != nil {
		return err.Error()
	}
	_, err = f.Write(log)
	if err = errors.Join(err, f.Close()); err != nil {
		return err.Error()
	}
	return f.Name()
}
