package main

// Both stores execute the same transitions. If their roots differ, there is no figure.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// StateOptions are the options of State.
type StateOptions struct {
	Rounds      int
	Transitions int // per round
	Batch       int // transitions between two seals
	Accounts    int
	Markets     int
	Seed        uint64
}

// DefaultState returns the options of `bench state` without flags.
func DefaultState() StateOptions {
	return StateOptions{Rounds: 5, Transitions: 200_000, Batch: 10_000, Accounts: 10_000, Markets: 4, Seed: 1}
}

// Validate reports every option that is out of range.
func (o StateOptions) Validate() error {
	return errors.Join(
		figures.Within("rounds", o.Rounds, 1, 1000), figures.Within("transitions", o.Transitions, 1, 10_000_000), figures.Within("batch", o.Batch, 1, 1_000_000),
		figures.Within("accounts", o.Accounts, 1, 1_000_000), figures.Within("markets", o.Markets, 1, 1000),
	)
}

// StateReport has the cost of one transition.
type StateReport struct {
	Rounds       int           `json:"rounds"`
	Transitions  int           `json:"transitions_per_round"`
	Accepted     float64       `json:"accepted_per_transition"`
	Fills        float64       `json:"fills_per_transition"`
	Stores       []StoreReport `json:"stores"`
	TreeByNative float64       `json:"tree_by_native"` // ratio of the two times
}

// StoreReport has the figures of one store.
type StoreReport struct {
	Store  string  `json:"store"` // native or tree
	Nanos  float64 `json:"ns_per_transition"`
	Allocs float64 `json:"allocations_per_transition"`
}

// State measures Apply on the native store, on which replicas trade, and on the tree store, which verifiers use. It
// does not count the time of seals.
func State(ctx context.Context, o StateOptions, progress figures.Progress) (*StateReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	flow, err := workload.Generator(o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return nil, err
	}
	stores := []*figures.Store{figures.NewStore("native", o.Seed), figures.NewStore("tree", o.Seed)}
	progress("importing %d markets and %d accounts", o.Markets, o.Accounts)
	if err = figures.InBatches(ctx, stores, flow.Setup(), o.Batch, (*figures.Store).Apply); err != nil {
		return nil, err
	}
	ts := make([]command.Transition, o.Transitions)
	next := func() {
		for i := range ts {
			flow.Next(&ts[i])
		}
	}
	next() // the first transitions fill the book
	if err = figures.InBatches(ctx, stores, ts, o.Batch, (*figures.Store).Apply); err != nil {
		return nil, err
	}
	for _, b := range stores {
		b.Accepted, b.Fills = 0, 0
	}
	costs := map[*figures.Store]*costs{stores[0]: {}, stores[1]: {}}
	measured := func(b *figures.Store, ts []command.Transition) error { return costs[b].measure(b, ts) }
	if err = rounds(ctx, o.Rounds, progress, func(int) error {
		next()
		return figures.InBatches(ctx, stores, ts, o.Batch, measured)
	}); err != nil {
		return nil, err
	}
	n := float64(o.Rounds * o.Transitions)
	r := &StateReport{
		Rounds: o.Rounds, Transitions: o.Transitions,
		Accepted: float64(stores[0].Accepted) / n, Fills: float64(stores[0].Fills) / n,
	}
	for _, b := range stores {
		c := costs[b]
		r.Stores = append(r.Stores, StoreReport{Store: b.Name, Nanos: figures.Median(c.nanos), Allocs: figures.Median(c.allocs)})
	}
	r.TreeByNative = r.Stores[1].Nanos / r.Stores[0].Nanos
	return r, nil
}

// costs has the time and the allocations of a transition, for each batch of a store.
type costs struct{ nanos, allocs []float64 }

// measure applies a batch.
func (c *costs) measure(b *figures.Store, ts []command.Transition) error {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	took, err := figures.TimeEach(len(ts), func() error { return b.Apply(ts) })
	runtime.ReadMemStats(&after)
	c.nanos = append(c.nanos, took)
	c.allocs = append(c.allocs, float64(after.Mallocs-before.Mallocs)/float64(len(ts)))
	return err
}

// WriteTable writes the report for people.
func (r *StateReport) WriteTable(w io.Writer) {
	figures.Line(w, "store", "ns/transition", "allocations/transition")
	for _, s := range r.Stores {
		figures.Line(w, s.Store, fmt.Sprintf("%.0f", s.Nanos), fmt.Sprintf("%.2f", s.Allocs))
	}
	figures.Line(w, "tree/native", fmt.Sprintf("%.1f", r.TreeByNative))
	figures.Line(w, "flow", fmt.Sprintf("%.0f %% accepted", 100*r.Accepted), fmt.Sprintf("%.2f fills/transition", r.Fills))
}
