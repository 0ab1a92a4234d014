package anchoring

import (
	"context"
	"errors"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// recordHeld records the commits and verifications of the cluster's batches that came without one of its anchors:
// those of adopted batches, and those that somebody else has sent. It records all at once, because the first batch of
// a range drops the range's proof, and the rest would go to provers.
func (f *Follower) recordHeld(ctx context.Context, kind cursor.Kind) error {
	for range cursor.MaxRange {
		cur := f.cursors()
		n, ok := nextToRecord(cur, kind)
		if !ok {
			break
		}
		e, err := f.heldBy(ctx, cur, kind, n)
		if err != nil || e.Number == 0 || isPending(cur, kind, e.TxHash) {
			return err
		}
		block, err := f.client.BlockOf(ctx, cur.Follow().Latest, e.Block, e.BlockHash)
		if err != nil {
			return err
		}
		b, _ := cur.Batch(n)
		if now, _ := f.cursors().Batch(n); now.HeaderHash != b.HeaderHash { // it was rolled back meanwhile
			break
		}
		held := cursor.Held{Kind: kind, Batch: n, HeaderHash: b.HeaderHash, TxHash: e.TxHash, Block: block.Ref()}
		if err = f.record(ctx, held); err != nil {
			return err
		}
	}
	return nil
}

// nextToRecord returns the batch for which the cursor would accept [cursor.Held]. An anchor in flight comes first, except
// during a reconciliation, whose halt keeps that anchor from being sent.
func nextToRecord(cur *cursor.Cursor, kind cursor.Kind) (n uint64, ok bool) {
	heads := cur.Heads()
	b, _ := cur.Batch(heads.Committed + 1)
	recorded, last := b.Commit, min(heads.Executed, heads.Published)
	if kind == cursor.Verify {
		b, _ = cur.Batch(heads.Proven + 1)
		recorded, last = b.Verify, heads.Committed
	}
	next, _ := cur.NextAnchor(kind)
	_, reconciling := cur.Reconciling()
	return b.Number, b.Number != 0 && b.Number <= last && recorded == nil && (b.Number == next || reconciling)
}

// isPending reports whether a transaction is an anchor's, which trackAnchors has yet to find.
func isPending(cur *cursor.Cursor, kind cursor.Kind, tx cursor.Hash) bool {
	return slices.ContainsFunc(cur.Anchors(kind), func(a *cursor.Anchor) bool {
		return a.Status == cursor.StatusPending &&
			slices.ContainsFunc(a.Attempts, func(at cursor.Attempt) bool { return at.TxHash == tx && !at.Stale })
	})
}

// heldBy returns the event that has committed or verified the cursor's batch n; zero if there is none. An event that
// stands counts once it is at depth.
func (f *Follower) heldBy(ctx context.Context, cur *cursor.Cursor, kind cursor.Kind, n uint64) (e history.Log, _ error) {
	latest := cur.Follow().Latest
	b, _ := cur.Batch(n)
	seen, err := f.contract.Inspect(ctx, 0, layer1.ViewOf(latest))
	if seen.Number = n; err == nil && (seen.Verified() || seen.Committed() && kind == cursor.Commit) {
		seen, err = f.contract.Inspect(ctx, n, layer1.ViewOf(latest))
	}
	switch next, _ := cur.NextAnchor(kind); {
	case errors.Is(err, layer1.ErrNoContract):
		return e, nil
	case err != nil:
	case seen.HeaderHash == b.HeaderHash && kind == cursor.Verify:
		e, err = f.contract.Verification(ctx, seen)
	case seen.HeaderHash == b.HeaderHash:
		e, err = f.commitOf(ctx, cur, seen)
	case kind == cursor.Commit && next == n: // otherwise an anchor can still land
		if reverted, failed := f.Reverted(ctx, cur); reverted != n {
			return e, failed
		}
		return f.commitOf(ctx, cur, layer1.Inspection{Number: n, HeaderHash: b.HeaderHash, Block: seen.Block})
	}
	if err != nil || !buried(e.Block, latest.Number, f.cfg.Depth) {
		return history.Log{}, err
	}
	return e, nil
}

// commitOf is [layer1.Contract.CommitOf] at the follow point, where the window usually has the answer.
func (f *Follower) commitOf(ctx context.Context, cur *cursor.Cursor, seen layer1.Inspection) (history.Log, error) {
	fold, err := f.foldUpTo(ctx, cur, cur.Follow().Latest)
	if err != nil {
		return history.Log{}, err
	}
	if commits := fold.CommitsOf(seen.Number, seen.HeaderHash); len(commits) > 0 {
		return commits[len(commits)-1], nil
	}
	commit, err := f.contract.CommitOf(ctx, seen)
	return history.Log(commit), err
}
