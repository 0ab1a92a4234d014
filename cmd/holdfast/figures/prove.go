package figures

// A run counts only if it ended in the root that this process computed.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// ProveOptions are the options of Prove.
type ProveOptions struct {
	Batches  []int   // submitted transitions in each batch
	Before   int     // transitions that fill the book before the first batch
	Rate     float64 // transitions per second of the day whose cost is computed
	Price    float64 // price of a billion cycles
	Flow     string  // as for workload.Open
	Accounts int     // accounts of the generator
	Markets  int
	Seed     uint64
	Out      string // directory for the program and the inputs; empty to write none
}

// DefaultProve returns the options of `holdfast bench prove` without flags.
func DefaultProve() ProveOptions {
	return ProveOptions{
		Batches: []int{1, 100, 1000}, Before: 20_000, Rate: 100, Flow: workload.FlowMarket, Accounts: 10_000, Markets: 4, Seed: 1,
	}
}

// Validate reports every option that is out of range.
func (o ProveOptions) Validate() error {
	errs := []error{
		within("before", o.Before, 0, 1_000_000), within("accounts", o.Accounts, 1, 1_000_000), within("markets", o.Markets, 1, 1000),
	}
	if len(o.Batches) == 0 {
		errs = append(errs, &OptionError{"batch", "empty", "one size or several, such as 1,100,1000"})
	}
	for _, n := range o.Batches {
		errs = append(errs, within("batch", n, 1, 20_000))
	}
	if math.IsNaN(o.Rate) || o.Rate <= 0 || o.Rate > 1e9 {
		errs = append(errs, &OptionError{"rate", o.Rate, "more than 0 transitions a second, at most 1e9"})
	}
	if math.IsNaN(o.Price) || o.Price < 0 || o.Price > 1e9 {
		errs = append(errs, &OptionError{"price", o.Price, "0 to 1e9"})
	}
	return errors.Join(append(errs, validFlow(o.Flow))...)
}

// ProveReport has the cost of proofs for a flow, by the size of batches. It is computed without making a proof.
type ProveReport struct {
	Flow    string       `json:"flow"`
	Rate    float64      `json:"day_transitions_per_second"`
	Price   float64      `json:"price_per_billion_cycles"` // 0 if no price was given
	Batches []ProveBatch `json:"batches"`
}

// ProveBatch has the figures of one batch, and of a day of such batches.
type ProveBatch struct {
	Transitions         uint32  `json:"transitions"` // accepted transitions, which the batch records
	Trades              int     `json:"trades"`
	Instructions        uint64  `json:"instructions"`
	Hashes              uint64  `json:"sha256_calls"`
	Cycles              uint64  `json:"cycles"` // including the zkVM's charge for the SHA-256 calls
	CyclesPerTransition float64 `json:"cycles_per_transition"`
	DayBillions         float64 `json:"day_billion_cycles"`
	DayCost             float64 `json:"day_cost"`
}

// Prove runs batches through the program that the SP1 zkVM proves, in an interpreter, and counts the cycles.
func Prove(ctx context.Context, o ProveOptions, progress Progress) (_ *ProveReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	executable, _, err := zkvm.SP1Program(zkvm.ProgramVersion)
	if err != nil {
		return nil, err
	}
	program, err := rv64im.Load(executable)
	if err != nil {
		return nil, err
	}
	if err = o.write(string(zkvm.SP1), executable); err != nil {
		return nil, err
	}
	flow, done, err := workload.Open(o.Flow, o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	progress("filling the book with %d transitions of flow %s", o.Before, o.Flow)
	b := newTestedStore("tree", o.Seed)
	for _, ts := range [][]command.Transition{flow.Setup(), take(flow, o.Before)} {
		if err = inBatches(ctx, []*testedStore{b}, ts, 20_000, (*testedStore).apply); err != nil {
			return nil, err
		}
	}
	r := &ProveReport{Flow: o.Flow, Rate: o.Rate, Price: o.Price}
	for _, n := range o.Batches {
		progress("running a batch of %d transitions", n)
		row, input, err := b.prove(ctx, program, take(flow, n))
		if err == nil {
			err = o.write(fmt.Sprintf("%d.input", n), input)
		}
		if err != nil {
			return nil, err
		}
		row.CyclesPerTransition = float64(row.Cycles) / float64(row.Transitions)
		row.DayBillions = row.CyclesPerTransition * o.Rate * 86_400 / 1e9
		row.DayCost = row.DayBillions * o.Price
		r.Batches = append(r.Batches, row)
	}
	return r, nil
}

// write puts a file into the directory Out, if there is one.
func (o ProveOptions) write(name string, content []byte) error {
	if o.Out == "" {
		return nil
	}
	if err := os.MkdirAll(o.Out, 0o750); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(o.Out, name), content, 0o600)
}

// take returns the next n transitions of a flow, or fewer if the flow ends.
func take(flow workload.Flow, n int) []command.Transition {
	ts := make([]command.Transition, 0, n)
	var t command.Transition
	for len(ts) < n && flow.Next(&t) {
		ts = append(ts, t)
	}
	return ts
}

// prove executes transitions as a batch and runs the program over it. It returns the counts and the program's input.
func (b *testedStore) prove(
	ctx context.Context, program *rv64im.Program, ts []command.Transition,
) (row ProveBatch, input []byte, err error) {
	pre, err := b.tree.View(newest(b.tree).Version)
	if err != nil {
		return row, nil, err
	}
	defer pre.Close()
	before := b.fills
	accepted, err := b.accept(ts)
	if err != nil {
		return row, nil, err
	}
	if len(accepted) == 0 {
		return row, nil, errors.New("the flow has no accepted transition for a batch; choose another --seed or a larger --batch")
	}
	version, root := b.tree.Seal()
	post, err := b.tree.View(version)
	if err != nil {
		return row, nil, err
	}
	defer post.Close()
	if input, err = proverInput(pre, post, accepted); err != nil {
		return row, nil, err
	}
	run, err := program.Run(ctx, input)
	if err != nil {
		return row, nil, err
	}
	if run.Status != 0 {
		return row, nil, fmt.Errorf("the program refused the batch: %s", run.Messages)
	}
	journal, err := guest.DecodeJournal(run.Output[:min(guest.JournalSize, len(run.Output))])
	if err != nil {
		return row, nil, err
	}
	if journal.PostRoot != root {
		return row, nil, fmt.Errorf("the program ended in root %x, this process in %x", journal.PostRoot, root)
	}
	row.Transitions, row.Trades, row.Instructions = uint32(len(accepted)), b.fills-before, run.Cycles
	row.Hashes, row.Cycles = run.Extends+run.Compresses, run.ProvenCycles()
	return row, input, nil
}

// proverInput returns the guest's input for accepted transitions between two versions.
func proverInput(pre, post *tree.View, accepted []command.Transition) ([]byte, error) {
	before, err := state.ReadCounters(pre)
	if err != nil {
		return nil, err
	}
	header := batch.Header{
		Number: 2, PreRoot: pre.Root(), PostRoot: post.Root(), PayloadKind: batch.PayloadTransitions, Transitions: uint32(len(accepted)),
		FirstSequence: before.Sequence + 1, LastSequence: before.Sequence + uint64(len(accepted)), ProgramVersion: zkvm.ProgramVersion,
	}
	return zkvm.Input(pre, post, header, batch.EncodePayload(nil, accepted), guest.Deployment{})
}

// WriteTable writes the report for people.
func (r *ProveReport) WriteTable(w io.Writer) {
	cost := "cost"
	if r.Price == 0 {
		cost = "cost (give --price)"
	}
	line(w, "transitions", "trades", "instructions", "SHA-256 calls", "cycles", "per transition", "a day, billions", cost)
	for _, b := range r.Batches {
		price := "-"
		if r.Price > 0 {
			price = fmt.Sprintf("%.2f", b.DayCost)
		}
		line(w, fmt.Sprint(b.Transitions), fmt.Sprint(b.Trades), fmt.Sprint(b.Instructions), fmt.Sprint(b.Hashes), fmt.Sprint(b.Cycles),
			fmt.Sprintf("%.0f", b.CyclesPerTransition), fmt.Sprintf("%.1f", b.DayBillions), price)
	}
	line(w, "a day of flow", r.Flow, fmt.Sprintf("at %g transitions/s", r.Rate))
}
