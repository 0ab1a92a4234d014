package figures

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/fsm/tree/fast"
)

// Store is a store under test, with the tree that commits to its batches.
type Store struct {
	Name    string
	store   state.Store
	Tree    *tree.Tree
	native  *state.Native // nil for the tree store
	changes []tree.Change
	buf     []byte

	receipt         state.Receipt
	payload         []command.Transition
	Accepted, Fills int
}

// NewStore returns an empty store: the native one under that name, and otherwise the tree store.
func NewStore(name string, seed uint64) *Store {
	b := &Store{
		Name: name, Tree: tree.New(tree.Options{Hasher: fast.Hash, Parallel: fast.Parallel, Memory: new(fast.Memory).Take}),
	}
	if name == "native" {
		b.native = state.NewNative(seed)
		b.store = b.native
		return b
	}
	b.store = state.NewTreeStore(b.Tree, state.NewMapIndex())
	return b
}

// Apply executes transitions.
func (b *Store) Apply(ts []command.Transition) error {
	for i := range ts {
		b.payload = state.Version1.Apply(b.store, &ts[i], &b.receipt, b.payload[:0])
		if b.receipt.Code == state.Accepted {
			b.Accepted++
		}
		b.Fills += len(b.receipt.Fills)
	}
	return b.store.Err()
}

// Accept executes transitions and returns the accepted ones in their normalised form.
func (b *Store) Accept(ts []command.Transition) ([]command.Transition, error) {
	var accepted []command.Transition
	for i := range ts {
		accepted = state.Version1.Apply(b.store, &ts[i], &b.receipt, accepted)
		b.Fills += len(b.receipt.Fills)
	}
	return accepted, b.store.Err()
}

// Flush brings the changes of the native store into the tree.
func (b *Store) Flush() error {
	if b.native == nil {
		return nil
	}
	b.changes, b.buf = b.native.Changes(b.changes[:0], b.buf[:0])
	return b.Tree.ApplyAny(b.changes)
}

// Seal ends a batch, and keeps only its version.
func (b *Store) Seal() (tree.Hash, error) {
	if err := b.Flush(); err != nil {
		return tree.Hash{}, err
	}
	v, root := b.Tree.Seal()
	for _, kept := range b.Tree.Versions() {
		if kept.Version < v {
			if err := b.Tree.Release(kept.Version); err != nil {
				return tree.Hash{}, err
			}
		}
	}
	return root, nil
}

// InBatches executes transitions in batches. The stores take turns at each batch, and must reach the same root.
func InBatches(
	ctx context.Context, stores []*Store, ts []command.Transition, size int,
	by func(*Store, []command.Transition) error,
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
				return fmt.Errorf("%s store: %w", stores[at].Name, err)
			}
			var err error
			if roots[at], err = stores[at].Seal(); err != nil {
				return fmt.Errorf("%s store: %w", stores[at].Name, err)
			}
		}
		if last := roots[len(roots)-1]; roots[0] != last {
			return fmt.Errorf("the stores reached different roots, %x and %x", roots[0], last)
		}
	}
	return nil
}

// Newest returns the last sealed version.
func Newest(t *tree.Tree) tree.VersionInfo {
	kept := t.Versions()
	return kept[len(kept)-1]
}
