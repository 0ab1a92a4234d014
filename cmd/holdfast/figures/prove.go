package figures

// A run counts only if it ended in the root that this process computed.

import (
	"bytes"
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

	RequestPrice        float64 // of one proof
	GasPrice, BlobPrice float64 // in gwei, of a gas and of a blob gas
	EtherPrice          float64 // in the currency of the other prices
}

// DefaultProve returns the options of `holdfast debug bench prove` without flags.
func DefaultProve() ProveOptions {
	return ProveOptions{
		Batches: []int{1, 100, 1000}, Before: 20_000, Rate: 100, Flow: workload.FlowMarket, Accounts: 10_000, Markets: 4, Seed: 1,
	}
}

// Validate reports every option that is out of range.
func (o ProveOptions) Validate() error {
	errs := []error{
		Within("before", o.Before, 0, 1_000_000), Within("accounts", o.Accounts, 1, 1_000_000), Within("markets", o.Markets, 1, 1000),
	}
	if len(o.Batches) == 0 {
		errs = append(errs, &OptionError{"batch", "empty", "one size or several, such as 1,100,1000"})
	}
	for _, n := range o.Batches {
		errs = append(errs, Within("batch", n, 1, 20_000))
	}
	if math.IsNaN(o.Rate) || o.Rate <= 0 || o.Rate > 1e9 {
		errs = append(errs, &OptionError{"rate", o.Rate, "more than 0 transitions a second, at most 1e9"})
	}
	for _, p := range []struct {
		name  string
		price float64
	}{
		{"price", o.Price},
		{"request-price", o.RequestPrice},
		{"gas-price", o.GasPrice},
		{"blob-price", o.BlobPrice},
		{"ether-price", o.EtherPrice},
	} {
		if math.IsNaN(p.price) || p.price < 0 || p.price > 1e9 {
			errs = append(errs, &OptionError{p.name, p.price, "0 to 1e9"})
		}
	}
	return errors.Join(append(errs, ValidFlow(o.Flow))...)
}

// ProveReport has the cost of proofs for a flow, by the size of batches. It is computed without making a proof.
type ProveReport struct {
	Flow    string       `json:"flow"`
	Rate    float64      `json:"day_transitions_per_second"`
	Price   float64      `json:"price_per_billion_cycles"` // 0 if no price was given
	Batches []ProveBatch `json:"batches"`
	Bill    *Bill        `json:"bill,omitempty"` // nil if the flow is too short for two more batches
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

// Prove runs batches through the program that the SP1 zkVM proves, in an interpreter, and counts the cycles. It
// then calculates the bill of a day.
func Prove(ctx context.Context, o ProveOptions, progress Progress) (_ *ProveReport, err error) {
	if err = o.Validate(); err != nil {
		return nil, err
	}
	program, err := o.load(zkvm.ProgramVersion, string(zkvm.SP1))
	if err != nil {
		return nil, err
	}
	flow, done, err := workload.Open(o.Flow, o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, done()) }()
	progress("filling the book with %d transitions of flow %s", o.Before, o.Flow)
	b := NewStore("tree", o.Seed)
	for _, ts := range [][]command.Transition{flow.Setup(), Take(flow, o.Before)} {
		if err = InBatches(ctx, []*Store{b}, ts, 20_000, (*Store).Apply); err != nil {
			return nil, err
		}
	}
	r := &ProveReport{Flow: o.Flow, Rate: o.Rate, Price: o.Price}
	for _, n := range o.Batches {
		progress("running a batch of %d transitions", n)
		row, input, failed := b.prove(ctx, program, Take(flow, n))
		if failed == nil {
			failed = o.write(fmt.Sprintf("%d.input", n), input)
		}
		if failed != nil {
			return nil, failed
		}
		row.CyclesPerTransition = float64(row.Cycles) / float64(row.Transitions)
		row.DayBillions = row.CyclesPerTransition * o.Rate * secondsPerDay / 1e9
		row.DayCost = row.DayBillions * o.Price
		r.Batches = append(r.Batches, row)
	}
	if r.Bill, err = b.bill(ctx, o, flow, progress); errors.Is(err, errFlowEnded) {
		progress("no daily bill: %v", err)
	} else if err != nil {
		return nil, err
	}
	return r, nil
}

// load returns a version of the program, and writes it to a file of Out.
func (o ProveOptions) load(version uint32, name string) (*rv64im.Program, error) {
	executable, _, err := zkvm.SP1Program(version)
	if err != nil {
		return nil, err
	}
	if err = o.write(name, executable); err != nil {
		return nil, err
	}
	return rv64im.Load(executable)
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

// Take returns the next n transitions of a flow, or fewer if the flow ends.
func Take(flow workload.Flow, n int) []command.Transition {
	ts := make([]command.Transition, 0, n)
	var t command.Transition
	for len(ts) < n && flow.Next(&t) {
		ts = append(ts, t)
	}
	return ts
}

// prove executes transitions as a batch and runs the program over it. It returns the counts and the program's input.
func (b *Store) prove(
	ctx context.Context, program *rv64im.Program, ts []command.Transition,
) (row ProveBatch, input []byte, err error) {
	before, header := b.Fills, batch.Header{Number: 2, ProgramVersion: zkvm.ProgramVersion}
	in, err := b.nextBatch(&header, func() ([]command.Transition, error) { return b.Accept(ts) })
	if err != nil {
		return row, nil, err
	}
	input = in.Append(nil)
	want := zkvm.Expected(header, guest.Deployment{})
	run, err := runTo(ctx, program, input, want.Append(nil))
	if err != nil {
		return row, nil, err
	}
	row.Transitions, row.Trades, row.Instructions = header.Transitions, b.Fills-before, run.Cycles
	row.Hashes, row.Cycles = run.Extends+run.Compresses, run.ProvenCycles()
	return row, input, nil
}

// runTo runs a program, and checks that it writes a journal.
func runTo(ctx context.Context, program *rv64im.Program, input, journal []byte) (*rv64im.Run, error) {
	run, err := program.Run(ctx, input)
	switch {
	case err != nil:
		return nil, err
	case run.Status != 0:
		return nil, fmt.Errorf("the program refused its input: %s", run.Messages)
	case !bytes.HasPrefix(run.Output, journal):
		return nil, fmt.Errorf("the program wrote the journal %x, this process %x", run.Output, journal)
	}
	return run, nil
}

// nextBatch seals the transitions that execute accepts, and returns the guest's input. It completes the header, which
// has its number, parent and program version.
func (b *Store) nextBatch(
	h *batch.Header, execute func() ([]command.Transition, error),
) (in guest.Input, err error) {
	pre, err := b.Tree.View(Newest(b.Tree).Version)
	if err != nil {
		return in, err
	}
	defer pre.Close()
	accepted, err := execute()
	if err != nil {
		return in, err
	}
	if len(accepted) == 0 {
		return in, errors.New("the flow has no accepted transition for a batch; choose another --seed or a larger --batch")
	}
	version, root := b.Tree.Seal()
	post, err := b.Tree.View(version)
	if err != nil {
		return in, err
	}
	defer post.Close()
	before, err := state.ReadCounters(pre)
	if err != nil {
		return in, err
	}
	h.PreRoot, h.PostRoot, h.PayloadKind, h.Transitions = pre.Root(), root, batch.PayloadTransitions, uint32(len(accepted))
	h.FirstSequence, h.LastSequence = before.Sequence+1, before.Sequence+uint64(len(accepted))
	input, err := zkvm.Input(pre, post, *h, batch.EncodePayload(nil, accepted), guest.Deployment{})
	if err != nil {
		return in, err
	}
	output, err := guest.Run(input, guest.Host{}) // for the other fields of the header
	if err != nil {
		return in, err
	}
	j, err := guest.DecodeJournal(output[:guest.JournalSize])
	if err != nil {
		return in, err
	}
	h.PayloadHash, h.WithdrawalsRoot = j.PayloadHash, j.WithdrawalsRoot
	h.InboxFrom, h.InboxTo, h.InboxHash = j.InboxFrom, j.InboxTo, j.InboxHash
	in, err = guest.DecodeInput(input)
	in.Header = h.Append(nil)
	return in, err
}

// WriteTable writes the report for people.
func (r *ProveReport) WriteTable(w io.Writer) {
	cost := "cost"
	if r.Price == 0 {
		cost = "cost (give --cycle-price)"
	}
	Line(w, "transitions", "trades", "instructions", "SHA-256 calls", "cycles", "per transition", "a day, billions", cost)
	for _, b := range r.Batches {
		price := "-"
		if r.Price > 0 {
			price = fmt.Sprintf("%.2f", b.DayCost)
		}
		Line(w, fmt.Sprint(b.Transitions), fmt.Sprint(b.Trades), fmt.Sprint(b.Instructions), fmt.Sprint(b.Hashes), fmt.Sprint(b.Cycles),
			fmt.Sprintf("%.0f", b.CyclesPerTransition), fmt.Sprintf("%.1f", b.DayBillions), price)
	}
	Line(w, "a day of flow", r.Flow, fmt.Sprintf("at %g transitions/s", r.Rate))
	if r.Bill != nil {
		r.Bill.writeTable(w)
	}
}
