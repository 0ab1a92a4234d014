package simulation

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// Each seed runs in a process of its own, so that nothing that an earlier seed initialized changes its steps.

var keepFlag = flag.String("keep", "", "the directory that gets a seed's timeline, steps and logs, or the mutants; an absolute path")

// outcome is what the process of a seed reports.
type outcome struct {
	Summary
	Counts                   [eventCount]int
	Trace, Timeline, Finding string
	Reached                  map[string]int
	Seconds, CPUSeconds      float64 // simulated, and used
}

// The files that the process of a seed writes.
const (
	outcomeFile  = "outcome.json"
	timelineFile = "timeline"
	stepsFile    = "steps"
	logsFile     = "logs"
)

// simulate runs one seed as a subtest, with additional environment variables.
func simulate(t *testing.T, seed uint64, env ...string) (o outcome) {
	t.Helper()
	t.Run(fmt.Sprint(seed), func(t *testing.T) {
		dir := t.TempDir() // not the kept directory, where a concurrent run could replace the outcome
		out, crash := simtime.Rerun(t, seed, env, "-test.run=^TestOneSeed$", fmt.Sprint("-seed=", seed), "-keep="+dir)
		reported, err := os.ReadFile(filepath.Join(dir, outcomeFile))
		err = cmp.Or(crash, err, json.Unmarshal(reported, &o))
		t.Logf("seed=%d trace=%s", seed, o.Trace)
		if *keepFlag != "" {
			keepRecords(t, dir, *keepFlag)
		}
		o.Events.counts = o.Counts
		switch d := deploymentOf(seed); {
		case o.Finding != "":
			t.Fatalf("seed %d is flagged: %s\nreplay it: make simulate SEED=%[1]d\n%[3]s%s", seed, o.Finding, o.Timeline, out)
		case err != nil:
			t.Fatalf("seed %d crashed: %v\nreplay it: make simulate SEED=%[1]d\n%[3]s", seed, err, out)
		case !simtime.Replays(): // how much it shows depends on the machine
		case o.Acknowledged < 100 || o.Batches < 3 || o.Deposits+o.Withdrawals == 0 ||
			d.leased && (o.Epochs == 0 || o.Epochs == 1 && !d.engines) || d.proved && o.Counts[proofRecorded] == 0:
			t.Fatalf("seed %d: the run shows nothing: %+v", seed, o.Summary)
		}
		t.Logf("seed %d holds: %+v", seed, o.Summary)
	})
	return o
}

// keepRecords replaces the files of an earlier run with those that the process of a seed wrote. A crash leaves none.
func keepRecords(t *testing.T, from, to string) {
	t.Helper()
	files, err := os.ReadDir(from)
	err = errors.Join(err, os.MkdirAll(to, 0o750))
	for _, name := range []string{outcomeFile, timelineFile, stepsFile, logsFile} {
		err = errors.Join(err, os.RemoveAll(filepath.Join(to, name)))
	}
	for _, f := range files {
		content, unread := os.ReadFile(filepath.Join(from, f.Name()))
		err = errors.Join(err, unread, os.WriteFile(filepath.Join(to, f.Name()), content, 0o600))
	}
	if err != nil {
		t.Error(err)
	}
}

// TestOneSeed is the process that simulate starts. It always formats the logs, because a run without them would take
// other steps.
func TestOneSeed(t *testing.T) {
	if *seedFlag == 0 || *keepFlag == "" {
		t.Skip("the other tests run it, for each seed")
	}
	t.Chdir(scratch(t)) // so that paths, and the errors that name them, are the same in each run
	var log bytes.Buffer
	var tr trace
	summary, err := run(t.Context(), *seedFlag, ".", slog.New(slog.NewTextHandler(&log, nil)), &tr)
	o := outcome{Summary: summary, Counts: summary.Events.counts, Trace: tr.hash(), Timeline: tr.timeline.String()}
	o.Reached, o.Seconds, o.CPUSeconds = tr.reached, time.Since(tr.began).Seconds(), cpuTime().Seconds()
	if err != nil {
		o.Finding = err.Error()
		if !simtime.Replays() { // the seed may never fail again
			t.Logf("the replicas' logs:\n%s", &log)
		}
	}
	reported, err := json.Marshal(o)
	err = errors.Join(err, os.MkdirAll(*keepFlag, 0o750))
	for name, content := range map[string][]byte{
		outcomeFile: reported, timelineFile: tr.timeline.Bytes(), stepsFile: tr.steps.Bytes(), logsFile: log.Bytes(),
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(*keepFlag, name), content, 0o600))
	}
	if err != nil {
		t.Fatal(err)
	}
}

func cpuTime() time.Duration {
	var used syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &used) // it fails only for a wrong argument
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// scratch returns a directory that ends with the test. It is in memory where the host has such a place, because the
// replicas sync hundreds of files. Its name comes from the process's own temporary directory: a random one would be
// seeded, and collide with that of a concurrent run.
func scratch(t *testing.T) string {
	t.Helper()
	dir := filepath.Join("/dev/shm", "holdfast-"+filepath.Base(os.TempDir()))
	if err := os.Mkdir(dir, 0o700); err != nil {
		return t.TempDir()
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
