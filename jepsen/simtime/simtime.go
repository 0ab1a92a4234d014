package simtime

import (
	"cmp"
	"context"
	"flag"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime/internal/memnet"
)

const (
	// scheduleVariable selects another order of goroutines and timers than the usual one.
	scheduleVariable = "HOLDFAST_SCHEDULE"
	// seedSetting, in GODEBUG, switches the overlay on.
	seedSetting = "simseed="
)

// additions are the parts of the standard library that only a build with the overlay has.
type additions struct {
	tests      func(*testing.M) []testing.InternalTest
	bubble     func(func())
	setNetwork func(*memnet.Network)
	synced     *func(fd int)
}

// overlay is set by a file that the overlay adds to this package.
var overlay *additions

// Replays reports whether the test binary was built with the overlay.
func Replays() bool { return overlay != nil }

// Active reports whether this process runs in simulated time.
func Active() bool { return Replays() && strings.HasPrefix(os.Getenv("GODEBUG"), seedSetting) }

// OnSync has synced called at the end of each sync of a file or a directory. The process must be [Active].
func OnSync(synced func(fd int)) { *overlay.synced = synced }

// Main takes the place of m.Run in TestMain. It runs each test in simulated time, except those named in realTime.
// Examples, benchmarks and fuzz targets run in real time, and so does everything in a build without the overlay.
func Main(m *testing.M, realTime ...string) {
	if !Replays() {
		fmt.Println("built without the overlay of jepsen/simtime: the tests use the real clock, and do not replay")
		m.Run()
		return
	}
	if setting, isChild := strings.CutPrefix(os.Getenv("GODEBUG"), seedSetting); isChild {
		seed, _ := strconv.ParseUint(setting, 10, 31) // Rerun wrote it
		overlay.bubble(func() {
			cryptotest.SetGlobalRandom(new(testing.T), seed) // for as long as the process lives
			overlay.setNetwork(memnet.New())
			os.Exit(m.Run()) // inside the bubble, because libraries leave goroutines behind
		})
	}
	tests := overlay.tests(m)
	for _, name := range realTime {
		if !slices.ContainsFunc(tests, func(test testing.InternalTest) bool { return test.Name == name }) {
			panic("simtime: there is no test " + name)
		}
	}
	for i := range tests {
		if !slices.Contains(realTime, tests[i].Name) {
			tests[i].F = delegate
		}
	}
	m.Run()
}

// delegate runs a top-level test in a process of its own, and adopts its result.
func delegate(t *testing.T) { //nolint:thelper // it is the test
	t.Parallel()
	run := "^" + t.Name() + "$"
	if _, subtests, ok := strings.Cut(flag.Lookup("test.run").Value.String(), "/"); ok {
		run += "/" + subtests
	}
	args := []string{"-test.run=" + run}
	flag.Visit(func(f *flag.Flag) {
		if !strings.HasPrefix(f.Name, "test.") || f.Name == "test.short" ||
			f.Name == "test.skip" && strings.Contains(f.Value.String(), "/") { // or it concerns only this process
			args = append(args, "-"+f.Name+"="+f.Value.String())
		}
	})
	out, err := Rerun(t, 1, nil, args...)
	for line := range strings.Lines(out) {
		_, _ = fmt.Fprint(t.Output(), "| ", line) // marked, so that no tool reads simulated durations as real ones
	}
	switch {
	case err != nil:
		dir, _ := os.Getwd()
		t.Fatalf("in simulated time: %v\nreplay it: %s=%s make test SLOW=1 PKGS=%s TEST_FLAGS='-run %s'",
			err, scheduleVariable, os.Getenv(scheduleVariable), dir, t.Name())
	case strings.Contains(out, "\n--- SKIP: "+t.Name()+" "):
		t.SkipNow()
	case !strings.Contains(out, "\n--- PASS: "+t.Name()+" "):
		t.Fatal("the process ended without running the test")
	}
}

// Rerun runs this test binary with arguments and additional environment variables, and returns its output. With the
// overlay the process runs in simulated time, in the order that schedule selects, unless HOLDFAST_SCHEDULE names another.
// The calling test must run in real time.
func Rerun(t *testing.T, schedule uint64, env []string, args ...string) (output string, err error) {
	t.Helper()
	schedule, err = strconv.ParseUint(cmp.Or(os.Getenv(scheduleVariable), fmt.Sprint(schedule)), 10, 64)
	if err != nil {
		t.Fatalf("%s: %v", scheduleVariable, err)
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := t.Context(), func() {}
	if deadline, ok := t.Deadline(); ok {
		ctx, cancel = context.WithDeadline(ctx, deadline.Add(-5*time.Second))
	}
	defer cancel()
	// Every run is verbose, because one more lock changes the order of all that follows. The timeout is simulated time.
	args = append([]string{"-test.v", "-test.parallel=1", "-test.timeout=1h"}, args...)
	child := exec.CommandContext(ctx, program, args...)
	child.Cancel = func() error { return child.Process.Signal(syscall.SIGQUIT) } // it prints its goroutines
	if Replays() {
		// One goroutine runs at a time, so more threads only cost CPU time.
		env = append([]string{"GOMAXPROCS=1"}, env...)
	}
	child.Env = slices.Concat(os.Environ(), env, []string{
		fmt.Sprint("GODEBUG=", seedSetting, 1+schedule%math.MaxInt32), "TMPDIR=" + privateDirectory(t), "GOTMPDIR=",
	})
	out, err := child.CombinedOutput()
	return string(out), err
}

// privateDirectory returns a directory for one process's temporary files, whose seeded names would collide with those
// of another process. Its path has the same length in every run.
func privateDirectory(t *testing.T) string {
	t.Helper()
	dir := filepath.Join(os.TempDir(), fmt.Sprintf("simtime-%016x", rand.Uint64()))
	if err := os.Mkdir(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}
