package figures

// Both stores execute the same transitions. If their roots differ, there is no figure.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"runtime"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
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

// DefaultState returns the options of `holdfast debug bench state` without flags.
func DefaultState() StateOptions {
	return StateOptions{Rounds: 5, Transitions: 200_000, Batch: 10_000, Accounts: 10_000, Markets: 4, Seed: 1}
}

// Validate reports every option that is out of range.
func (o StateOptions) Validate() error {
	return errors.Join(
		within("rounds", o.Rounds, 1, 1000), within("transitions", o.Transitions, 1, 10_000_000), within("batch", o.Batch, 1, 1_000_000),
		within("accounts", o.Accounts, 1, 1_000_000), within("markets", o.Markets, 1, 1000),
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

// testedStore is a store under test, with the tree that commits to its batches.
type testedStore struct {
	name    string
	store   state.Store
	tree    *tree.Tree
	native  *state.Native // nil for the tree store
	changes []tree.Change
	buf     []byte

	receipt         state.Receipt
	payload         []command.Transition
	accepted, fills int
	nanos, allocs   []float64
}

func newTestedStore(name string, seed uint64) *testedStore {
	b := &testedStore{
		name: name, tree: tree.New(tree.Options{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take}),
	}
	if name == "native" {
		b.native = state.NewNative(seed)
		b.store = b.native
		return b
	}
	b.store = state.NewTreeStore(b.tree, state.NewMapIndex())
	return b
}

// apply executes transitions.
func (b *testedStore) apply(ts []command.Transition) error {
	for i := range ts {
		b.payload = state.Version1.Apply(b.store, &ts[i], &b.receipt, b.payload[:0])
		if b.receipt.Code == state.Accepted {
			b.accepted++
		}
		b.fills += len(b.receipt.Fills)
	}
	return b.store.Err()
}

// flush brings the changes of the native store into the tree.
func (b *testedStore) flush() error {
	if b.native == nil {
		return nil
	}
	b.changes, b.buf = b.native.Changes(b.changes[:0], b.buf[:0])
	return b.tree.ApplyAny(b.changes)
}

// seal ends a batch, and keeps only its version.
func (b *testedStore) seal() (tree.Hash, error) {
	if err := b.flush(); err != nil {
		return tree.Hash{}, err
	}
	v, root := b.tree.Seal()
	for _, kept := range b.tree.Versions() {
		if kept.Version < v {
			if err := b.tree.Release(kept.Version); err != nil {
				return tree.Hash{}, err
			}
		}
	}
	return root, nil
}

// State measures Apply on the native store, on which replicas trade, and on the tree store, which verifiers use. It
// does not count the time of seals.
func State(ctx context.Context, o StateOptions, progress Progress) (*StateReport, error) {
	if err := o.Validate(); err != nil {
		return nil, err
	}
	flow, err := workload.Generator(o.Seed, workload.Options{Accounts: o.Accounts, Markets: o.Markets})
	if err != nil {
		return nil, err
	}
	stores := []*testedStore{newTestedStore("native", o.Seed), newTestedStore("tree", o.Seed)}
	progress("importing %d markets and %d accounts", o.Markets, o.Accounts)
	if err = inBatches(ctx, stores, flow.Setup(), o.Batch, (*testedStore).apply); err != nil {
		return nil, err
	}
	ts := make([]command.Transition, o.Transitions)
	next := func() {
		for i := range ts {
			flow.Next(&ts[i])
		}
	}
	next() // the first transitions fill the book
	if err = inBatches(ctx, stores, ts, o.Batch, (*testedStore).apply); err != nil {
		return nil, err
	}
	for _, b := range stores {
		b.accepted, b.fills = 0, 0
	}
	if err = rounds(ctx, o.Rounds, progress, func(int) error {
		next()
		return inBatches(ctx, stores, ts, o.Batch, (*testedStore).measured)
	}); err != nil {
		return nil, err
	}
	n := float64(o.Rounds * o.Transitions)
	r := &StateReport{
		Rounds: o.Rounds, Transitions: o.Transitions,
		Accepted: float64(stores[0].accepted) / n, Fills: float64(stores[0].fills) / n,
	}
	for _, b := range stores {
		r.Stores = append(r.Stores, StoreReport{Store: b.name, Nanos: Median(b.nanos), Allocs: Median(b.allocs)})
	}
	r.TreeByNative = r.Stores[1].Nanos / r.Stores[0].Nanos
	return r, nil
}

// measured is like apply, and measures time and allocations.
func (b *testedStore) measured(ts []command.Transition) error {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	took, err := timeEach(len(ts), func() error { return b.apply(ts) })
	runtime.ReadMemStats(&after)
	b.nanos = append(b.nanos, took)
	b.allocs = append(b.allocs, float64(after.Mallocs-before.Mallocs)/float64(len(ts)))
	return err
}

// inBatches executes transitions in batches. The stores take turns at each batch, and must reach the same root.
func inBatches(
	ctx context.Context, stores []*testedStore, ts []command.Transition, size int,
	by func(*testedStore, []command.Transition) error,
) error {
	for n := 0; len(ts) > 0; n++ {
		if err := ctx.Err(); err != nil {
			return err
		}
		part := ts[:min(size, len(ts))]
		ts = ts[len(part):]
		roots := make([]tree.Hash, len(stores))
		for i := range stores {
			at := (i + n) % len(stores)
			if err := by(stores[at], part); err != nil {
				return fmt.Errorf("%s store: %w", stores[at].name, err)
			}
			var err error
			if roots[at], err = stores[at].seal(); err != nil {
				return fmt.Errorf("%s store: %w", stores[at].name, err)
			}
		}
		if last := roots[len(roots)-1]; roots[0] != last {
			return fmt.Errorf("the stores reached different roots, %x and %x", roots[0], last)
		}
	}
	return nil
}

// WriteTable writes the report for people.
func (r *StateReport) WriteTable(w io.Writer) {
	line(w, "store", "ns/transition", "allocations/transition")
	for _, s := range r.Stores {
		line(w, s.Store, fmt.Sprintf("%.0f", s.Nanos), fmt.Sprintf("%.2f", s.Allocs))
	}
	line(w, "tree/native", fmt.Sprintf("%.1f", r.TreeByNative))
	line(w, "flow", fmt.Sprintf("%.0f %% accepted", 100*r.Accepted), fmt.Sprintf("%.2f fills/transition", r.Fills))
}

// accept executes transitions and returns the accepted ones in their normalised form.
func (b *testedStore) accept(ts []command.Transition) ([]command.Transition, error) {
	var accepted []command.Transition
	for i := range ts {
		accepted = state.Version1.Apply(b.store, &ts[i], &b.receipt, accepted)
		b.fills += len(b.receipt.Fills)
	}
	return accepted, b.store.Err()
}
