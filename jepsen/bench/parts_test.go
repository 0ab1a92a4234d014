package main

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// A measurement ends early with its context's error, and leaves no files behind.
func TestEndsWithContext(t *testing.T) {
	dir := t.TempDir()
	small := DefaultReplicate()
	small.Dir, small.Duration, small.Callers = dir, time.Minute, []int{1}
	for name, measure := range map[string]func(context.Context, figures.Progress) error{
		"state": func(ctx context.Context, progress figures.Progress) error {
			_, err := State(ctx, DefaultState(), progress)
			return err
		},
		"tree": func(ctx context.Context, progress figures.Progress) error {
			o := DefaultTree()
			o.Leaves = o.Changes
			_, err := Tree(ctx, o, progress)
			return err
		},
		"codec": func(ctx context.Context, progress figures.Progress) error {
			_, err := Codec(ctx, DefaultCodec(), progress)
			return err
		},
		"restore": func(ctx context.Context, progress figures.Progress) error {
			o := DefaultRestore()
			o.Dir, o.Accounts = dir, 10
			_, err := Restore(ctx, o, progress)
			return err
		},
		"stalls": func(ctx context.Context, progress figures.Progress) error {
			o := DefaultStalls()
			o.Dir, o.Callers = dir, 1
			_, err := Stalls(ctx, o, progress)
			return err
		},
		"replicate": func(ctx context.Context, progress figures.Progress) error {
			_, err := Replicate(ctx, small, progress)
			return err
		},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		err := measure(ctx, func(string, ...any) { cancel() }) // at the first line of progress
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s: %v", name, err)
		}
		cancel()
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// A measurement reports every option that is out of range before it begins. The defaults are valid.
func TestOptions(t *testing.T) {
	o := DefaultTree()
	o.Leaves, o.Versions, o.Rounds = 0, 1, -1
	_, err := Tree(t.Context(), o, func(string, ...any) { t.Error("it began") })
	if all, ok := err.(interface{ Unwrap() []error }); !ok || len(all.Unwrap()) != 4 { // the fourth: more changes than leaves
		t.Errorf("%v", err)
	}
	if _, ok := errors.AsType[*figures.OptionError](err); !ok {
		t.Errorf("%v is no OptionError", err)
	}
	for name, err := range map[string]error{
		"state": DefaultState().Validate(), "tree": DefaultTree().Validate(),
		"codec": DefaultCodec().Validate(), "replicate": DefaultReplicate().Validate(),
		"restore": DefaultRestore().Validate(), "stalls": DefaultStalls().Validate(),
	} {
		if err != nil {
			t.Errorf("the defaults of %s: %v", name, err)
		}
	}
}

// Restore takes every measurement, and leaves no files behind.
func TestRestore(t *testing.T) {
	t.Parallel()
	o := DefaultRestore()
	o.Rounds, o.Accounts, o.Batches, o.Transitions, o.Dir = 1, 50, 2, 100, t.TempDir()
	r, err := Restore(t.Context(), o, func(string, ...any) {})
	if err != nil {
		t.Fatal(err)
	}
	if r.Leaves == 0 || r.SnapshotBytes == 0 || min(r.DiskRate, r.WriteRate, r.RestoreRate, r.RestoreLeaves, r.RestartMs) <= 0 {
		t.Errorf("%+v", r)
	}
	if left, err := os.ReadDir(o.Dir); err != nil || len(left) > 0 {
		t.Errorf("left behind: %v, %v", left, err)
	}
}

// Injected stalls are counted, and show in the latency. Without an election every submission has an outcome.
func TestStalls(t *testing.T) {
	t.Parallel()
	o := DefaultStalls()
	o.Callers, o.Duration, o.Stall, o.Every, o.Dir = 2, time.Second, time.Millisecond, 10*time.Millisecond, t.TempDir()
	r, err := Stalls(t.Context(), o, func(string, ...any) {})
	if err != nil {
		t.Fatal(err)
	}
	if writes := r.PerSecond * r.Seconds; writes > 50 && (r.Stalls == 0 || r.MaximumMs < r.StallMs) {
		t.Errorf("%+v", r)
	}
	if r.Elections == 0 && r.Unknown > 0 {
		t.Errorf("%d submissions ended without an outcome under one leader", r.Unknown)
	}
}
