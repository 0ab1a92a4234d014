package figures_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// A measurement ends early with its context's error, and leaves no files behind.
func TestEndsWithContext(t *testing.T) {
	dir := t.TempDir()
	small := figures.DefaultReplicate()
	small.Dir, small.Duration, small.Callers = dir, time.Minute, []int{1}
	for name, measure := range map[string]func(context.Context, figures.Progress) error{
		"state": func(ctx context.Context, progress figures.Progress) error {
			_, err := figures.State(ctx, figures.DefaultState(), progress)
			return err
		},
		"tree": func(ctx context.Context, progress figures.Progress) error {
			o := figures.DefaultTree()
			o.Leaves = o.Changes
			_, err := figures.Tree(ctx, o, progress)
			return err
		},
		"codec": func(ctx context.Context, progress figures.Progress) error {
			_, err := figures.Codec(ctx, figures.DefaultCodec(), progress)
			return err
		},
		"prove": func(ctx context.Context, progress figures.Progress) error {
			_, err := figures.Prove(ctx, figures.DefaultProve(), progress)
			return err
		},
		"restore": func(ctx context.Context, progress figures.Progress) error {
			o := figures.DefaultRestore()
			o.Dir, o.Accounts = dir, 10
			_, err := figures.Restore(ctx, o, progress)
			return err
		},
		"scale": func(ctx context.Context, progress figures.Progress) error {
			o := figures.DefaultScale()
			o.Dir = dir
			_, err := figures.Scale(ctx, o, progress)
			return err
		},
		"stalls": func(ctx context.Context, progress figures.Progress) error {
			o := figures.DefaultStalls()
			o.Dir, o.Callers = dir, 1
			_, err := figures.Stalls(ctx, o, progress)
			return err
		},
		"replicate": func(ctx context.Context, progress figures.Progress) error {
			_, err := figures.Replicate(ctx, small, progress)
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
	o := figures.DefaultTree()
	o.Leaves, o.Versions, o.Rounds = 0, 1, -1
	_, err := figures.Tree(t.Context(), o, func(string, ...any) { t.Error("it began") })
	if all, ok := err.(interface{ Unwrap() []error }); !ok || len(all.Unwrap()) != 4 { // the fourth: more changes than leaves
		t.Errorf("%v", err)
	}
	if _, ok := errors.AsType[*figures.OptionError](err); !ok {
		t.Errorf("%v is no OptionError", err)
	}
	for name, err := range map[string]error{
		"state": figures.DefaultState().Validate(), "tree": figures.DefaultTree().Validate(),
		"codec": figures.DefaultCodec().Validate(), "prove": figures.DefaultProve().Validate(), "replicate": figures.DefaultReplicate().Validate(),
		"restore": figures.DefaultRestore().Validate(), "stalls": figures.DefaultStalls().Validate(),
	} {
		if err != nil {
			t.Errorf("the defaults of %s: %v", name, err)
		}
	}
}

// Restore takes every measurement, and leaves no files behind.
func TestRestore(t *testing.T) {
	t.Parallel()
	o := figures.DefaultRestore()
	o.Rounds, o.Accounts, o.Batches, o.Transitions, o.Dir = 1, 50, 2, 100, t.TempDir()
	r, err := figures.Restore(t.Context(), o, func(string, ...any) {})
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

// Scale builds a state of the size that was asked for, and measures every step.
func TestScale(t *testing.T) {
	t.Parallel()
	o := figures.DefaultScale()
	o.Records, o.Batches, o.Changes, o.Dir = 12_000, 2, 100, t.TempDir()
	r, err := figures.Scale(t.Context(), o, func(string, ...any) {})
	if err != nil {
		t.Fatal(err)
	}
	if r.Records < 11_800 || r.Records > 12_200 || min(r.CutMs, r.SealMs, r.ProveNanos, r.SnapshotSeconds, r.RestartSeconds, r.DiskRate) <= 0 {
		t.Errorf("%+v", r)
	}
}

// The program runs each batch to the root that this process computed. A larger batch costs fewer cycles for each transition.
func TestProve(t *testing.T) {
	o := figures.DefaultProve()
	o.Batches, o.Before, o.Accounts, o.Rate, o.Price = []int{20, 200}, 300, 50, 2, 2
	o.RequestPrice, o.GasPrice, o.BlobPrice, o.EtherPrice = 0.5, 2, 0.1, 3000
	o.Out = filepath.Join(t.TempDir(), "out")
	r, err := figures.Prove(t.Context(), o, func(string, ...any) {})
	if err != nil {
		t.Fatal(err)
	}
	small, large := r.Batches[0], r.Batches[1]
	if small.Cycles <= small.Instructions || small.Hashes == 0 || large.CyclesPerTransition >= small.CyclesPerTransition {
		t.Errorf("%+v, %+v", small, large)
	}
	if written, _ := filepath.Glob(filepath.Join(o.Out, "*")); len(written) != 5 || large.Trades == 0 {
		t.Errorf("wrote %v, and counted %d trades", written, large.Trades)
	}
	if want := large.CyclesPerTransition * 2 * 86_400 / 1e9 * 2; large.DayCost != want {
		t.Errorf("a day costs %g, want %g", large.DayCost, want)
	}
	// A batch a minute, two in a commit with one blob, and ten in a range.
	bill := r.Bill
	if bill.BatchTransitions != 120 || bill.Gas < 0.11e9 || bill.Gas > 0.15e9 ||
		bill.CyclesPerTransition < large.CyclesPerTransition/2 {
		t.Errorf("%+v", bill)
	}
	want := 144*0.5 + bill.CyclesPerTransition*2*86_400/1e9*2 + (bill.Gas*2+720*131_072*0.1)/1e9*3000
	if math.Abs(bill.Total-want) > 0.01 {
		t.Errorf("a total of %g, want %g: %+v", bill.Total, want, bill)
	}
	o.Batches, o.Rate, o.Price = []int{0}, math.NaN(), -1
	_, err = figures.Prove(t.Context(), o, func(string, ...any) { t.Error("it began") })
	if all, ok := err.(interface{ Unwrap() []error }); !ok || len(all.Unwrap()) != 3 {
		t.Errorf("%v", err)
	}
}

// Injected stalls are counted, and show in the latency. Without an election every submission has an outcome.
func TestStalls(t *testing.T) {
	t.Parallel()
	o := figures.DefaultStalls()
	o.Callers, o.Duration, o.Stall, o.Every, o.Dir = 2, time.Second, time.Millisecond, 10*time.Millisecond, t.TempDir()
	r, err := figures.Stalls(t.Context(), o, func(string, ...any) {})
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
