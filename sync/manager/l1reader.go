package manager

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// l1Reader reads the chain and the contract. It sends nothing.
type l1Reader struct {
	config   L1Config
	contract *layer1.Contract
	follower *anchoring.Follower
	head     layer1.Block // of the view that it reads; a reader without one reads only commits
}

// view returns a reader of one block, the head after a followed block.
func (x *l1Reader) view(ctx context.Context, followed cursor.BlockRef) (consistency.L1, error) {
	head, err := x.config.Client.Head(ctx, followed)
	if errors.Is(err, layer1.ErrBehind) {
		err = fmt.Errorf("%w: %w", consistency.ErrMoved, err)
	}
	return &l1Reader{config: x.config, contract: x.contract, head: head}, err
}

// LastCommitted implements consistency.L1.
func (x *l1Reader) LastCommitted(ctx context.Context) (number, block uint64, err error) {
	seen, err := x.contract.Inspect(ctx, 0, x.head.View())
	return seen.State.LastCommitted, seen.Block.Number, err
}

// Anchored implements consistency.L1.
func (x *l1Reader) Anchored(ctx context.Context, number uint64) (consistency.Anchored, error) {
	seen, err := x.contract.Inspect(ctx, number, x.head.View())
	if err != nil || !seen.Committed() {
		return consistency.Anchored{}, err
	}
	root, err := x.contract.PostRoot(ctx, seen)
	return consistency.Anchored{HeaderHash: seen.HeaderHash, Root: root}, err
}

// BlockHash implements consistency.L1, for a reader of one view.
func (x *l1Reader) BlockHash(ctx context.Context, number uint64) (cursor.Hash, error) {
	b, err := x.config.Client.Ancestor(ctx, x.head.Ref(), number)
	return b.Hash, err
}

// Commits implements consistency.L1.
func (x *l1Reader) Commits(ctx context.Context, block uint64) ([]consistency.Committed, error) {
	events, err := x.contract.NewCommits(ctx, block)
	out := make([]consistency.Committed, len(events))
	for i, e := range events {
		out[i] = consistency.Committed{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref}
	}
	return out, err
}

// Commit implements consistency.L1.
func (x *l1Reader) Commit(ctx context.Context, number uint64) (consistency.Committed, error) {
	e, err := x.contract.CommitOfBatch(ctx, number)
	return consistency.Committed{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref}, err
}

// contradictsFinality reports whether L1 has another block in the place of the one that the cursor holds as finalized.
func (x *l1Reader) contradictsFinality(ctx context.Context, cur *cursor.Cursor) bool {
	final := cur.Follow().Finalized
	view, err := x.view(ctx, cur.Follow().Latest)
	if err != nil || final == (cursor.BlockRef{}) {
		return false
	}
	hash, err := view.BlockHash(ctx, final.Number)
	return err == nil && hash != final.Hash
}

// deep returns the newest followed block that is at depth.
func (x *l1Reader) deep(cur *cursor.Cursor) layer1.Tag {
	latest := cur.Follow().Latest.Number
	number, _ := anchoring.AtDepth(latest, x.config.Depth)
	if block, ok := cur.Block(number); ok {
		return layer1.ViewOf(block)
	}
	return layer1.AtNumber(number)
}

// commitAmong returns the commit of a batch. Usually it is one of these events. If no endpoint had the anchor's
// receipt, the commit may be in an older block than the recorded one.
func (x *l1Reader) commitAmong(ctx context.Context, events []layer1.CommitEvent, n uint64) (layer1.CommitEvent, error) {
	for _, e := range slices.Backward(events) {
		if e.Number == n {
			return e, nil
		}
	}
	return x.contract.CommitOfBatch(ctx, n)
}

// reader returns the reader of committed batches. It needs an L1.
func (r *replica) reader() batches.Reader {
	return batches.Reader{Set: r.parts.DA, Contract: r.l1.contract}
}

// withArchiveError returns the error of a read so that it matches da.ErrAbsent only if the archive has answered too.
func withArchiveError(b batches.Batch, err error) error {
	switch {
	case err == nil || errors.Is(err, b.Unarchived):
		return err
	case errors.Is(err, da.ErrNoProvider), b.Header == (batch.Header{}): // no provider could be asked
		return b.Unarchived
	default:
		return &da.FetchError{Attempts: []da.Attempt{
			{Provider: batches.OwnArchive, Err: b.Unarchived}, {Provider: "the one that L1 names", Err: err},
		}}
	}
}
