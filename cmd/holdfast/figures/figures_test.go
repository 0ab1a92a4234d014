package figures_test

import (
	"context"
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
)

// A measurement ends early with its context's error, and leaves no files behind.
func TestEndsWithContext(t *testing.T) {
	dir := t.TempDir()
	for name, measure := range map[string]func(context.Context, figures.Progress) error{
		"prove": func(ctx context.Context, progress figures.Progress) error {
			_, err := figures.Prove(ctx, figures.DefaultProve(), progress)
			return err
		},
		"scale": func(ctx context.Context, progress figures.Progress) error {
			o := figures.DefaultScale()
			o.Dir = dir
			_, err := figures.Scale(ctx, o, progress)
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
	if err := o.Validate(); err != nil {
		t.Errorf("the defaults: %v", err)
	}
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
	// A batch every two minutes, alone in a commit with one blob, and five in a range.
	bill := r.Bill
	if bill.BatchTransitions != 240 || bill.Gas < 0.16e9 || bill.Gas > 0.19e9 ||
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
