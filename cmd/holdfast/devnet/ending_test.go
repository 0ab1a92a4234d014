package devnet

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// While L1 stands still, acknowledged transitions are pending. Only one that no replica has is lost.
func TestSlowRunIsNotFinalYetAndNotLost(t *testing.T) {
	t.Parallel()
	o := shortRun(t)
	o.Replicas, o.Duration, o.Speed = 1, time.Second, 100
	r, ctx := newRun(o), t.Context()
	defer func() { _ = r.close() }()
	if err := r.start(ctx, t.TempDir()); err != nil {
		t.Fatal(err)
	}
	r.chain.embedded.Stall(true)
	if err := r.submit(ctx); err != nil {
		t.Fatal(err)
	}
	s, err := r.summarize(ctx, false)
	if err != nil || len(s.Broken) > 0 || s.AcknowledgedLost != 0 || s.AcknowledgedPending != s.TransitionsAccepted {
		t.Fatalf("slow: %+v, %v", s, err)
	}
	r.load.accepted = append(r.load.accepted, acknowledged{sequence: 1 << 40})
	if s, err = r.summarize(ctx, false); err != nil || s.AcknowledgedLost != 1 || len(s.Broken) != 1 {
		t.Errorf("with a transition that is gone: %+v, %v", s, err)
	}
}

// A run that stays goes on after everything is final. It ends with its context, and has written its log.
func TestRunStaysUntilInterrupted(t *testing.T) {
	ctx, interrupt := context.WithCancel(t.Context())
	defer interrupt()
	o := shortRun(t)
	o.Replicas, o.Duration, o.Stay = 1, time.Millisecond, true
	o.View = func(s Sample) {
		if h := s.Replicas[0].Heads; !s.Draining && h.GetFinalized() > 0 && h.GetFinalized() == h.GetSealed() {
			interrupt()
		}
	}
	s, err := Run(ctx, o)
	if err != nil || ctx.Err() == nil {
		t.Fatalf("the run ended by itself: %v", err)
	}
	checkSummary(t, s)
	if log, err := os.ReadFile(filepath.Join(o.Dir, "node1", logFile)); err != nil || len(log) == 0 {
		t.Errorf("the replica has no log: %v", err)
	}
}

func TestFailedRunKeepsItsLogs(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	for name, c := range map[string]struct {
		started, failed, kept bool
		err                   error
	}{
		"good":        {started: true},
		"broken":      {started: true, failed: true, kept: true},
		"error":       {started: true, err: os.ErrClosed, kept: true},
		"interrupted": {started: true, failed: true, err: ErrInterrupted},
		"no replica":  {failed: true, err: os.ErrClosed},
	} {
		dir, remove, err := directory("")
		if err == nil && c.started {
			err = errors.Join(os.Mkdir(filepath.Join(dir, "node1"), 0o750), os.WriteFile(filepath.Join(dir, "node1", logFile), nil, 0o600))
		}
		if err != nil {
			t.Fatal(err)
		}
		logs, err := removeOrKeep(dir, remove, c.failed, c.err)
		found, _ := filepath.Glob(logs)
		if _, gone := os.Stat(dir); (gone == nil) != c.kept || (len(found) == 1) != c.kept {
			t.Errorf("%s: logs %q, directory: %v", name, logs, gone)
		}
		if !errors.Is(err, c.err) || err != nil && !strings.Contains(err.Error(), logs) {
			t.Errorf("%s: the error is %v", name, err)
		}
	}
}
