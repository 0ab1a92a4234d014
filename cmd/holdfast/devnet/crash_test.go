//go:build linux

package devnet

// The replicas run the test binary, so that they can crash at failpoints that no configuration reaches.

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
)

// marksEnv names the directory in which a process that dies leaves a mark. Without it no process dies.
const marksEnv = "DEVNET_TEST_MARKS"

func TestMain(m *testing.M) {
	if len(os.Args) == 4 && os.Args[1] == "node" {
		if err := runCrashingReplica(os.Args[3]); err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(1)
		}
		os.Exit(0)
	}
	os.Exit(m.Run())
}

// crashPoints are the failpoints at which a process dies, once each: before and after a duty acts outside.
func crashPoints() []string {
	return []string{"published/unrecorded", "intent/recorded", "commit/sent", "included/unrecorded", "verify/fenced"}
}

func mark(place string) string {
	return filepath.Join(os.Getenv(marksEnv), strings.ReplaceAll(place, "/", "-"))
}

// runCrashingReplica runs a replica that kills itself at each crash point where no replica has died yet.
func runCrashingReplica(file string) error {
	cfg, err := config.Load(config.Sources{File: file})
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	defer stop()
	return node.Run(ctx, node.Options{
		Config: cfg, Version: "test", Logger: slog.New(slog.NewTextHandler(os.Stderr, nil)),
		Failpoint: func(_ context.Context, place string) error {
			if os.Getenv(marksEnv) == "" || !slices.Contains(crashPoints(), place) {
				return nil
			}
			f, err := os.OpenFile(mark(place), os.O_CREATE|os.O_EXCL, 0o600)
			if err != nil {
				return nil //nolint:nilerr // a replica has died here already
			}
			_ = f.Close()
			_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
			select {}
		},
	})
}

// Invariants 5 and 6: if a leader dies in the middle of a duty's step, the next leader finishes the step.
func TestProcessesDieInTheMiddleOfDuties(t *testing.T) {
	t.Setenv(marksEnv, t.TempDir())
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	o := shortRun(t)
	o.Processes, o.Executable, o.Speed, o.Duration = true, program, 300, 0
	r := newRun(o)
	defer func() {
		if cerr := r.close(); cerr != nil {
			t.Error(cerr)
		}
	}()
	dir, _, err := directory(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx := context.WithoutCancel(t.Context())
	flow, end := context.WithTimeout(ctx, 5*time.Minute)
	defer end()
	if err = r.start(ctx, dir); err != nil {
		t.Fatal(err)
	}
	r.replicas.mayEnd.Store(true)
	supervised := make(chan error, 1)
	life, stop := context.WithCancel(ctx)
	go func() { supervised <- supervise(life, r.replicas, end) }()
	drained := false
	if err = r.submit(flow); err == nil {
		drained, err = r.drain(ctx) // meanwhile supervise restarts the replica that died last
	}
	stop()
	if serr := <-supervised; err != nil || serr != nil {
		t.Fatal(err, serr)
	}
	for _, place := range crashPoints() {
		if _, missing := os.Stat(mark(place)); missing != nil {
			t.Errorf("nobody died at %s", place)
		}
	}
	s, err := r.summarize(ctx, drained)
	if err != nil {
		t.Fatal(err)
	}
	checkSummary(t, s)
}

// supervise restarts replicas that died, and calls end once a replica has died at each crash point.
func supervise(ctx context.Context, r *replicas, end func()) error {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		for _, m := range r.members {
			select {
			case <-m.done:
				if err := r.start(m); err != nil {
					return err
				}
			default:
			}
		}
		if !slices.ContainsFunc(crashPoints(), func(p string) bool { _, err := os.Stat(mark(p)); return err != nil }) {
			end()
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}
