package manager

// What must hold here: a batch that L1 holds without an anchor of this cluster is recorded with the transaction that brought it.

import (
	"context"
	"errors"
	"fmt"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// nextHeld finds the next batch, up to last, that L1 holds without the cursor saying so; done if there is none.
func (r *replica) nextHeld(ctx context.Context, cur *cursor.Cursor, kind cursor.Kind, last uint64) (n uint64, seen layer1.Inspection, done bool, err error) {
	heads := cur.Heads()
	n = heads.Committed + 1
	if kind == cursor.Verify {
		n = heads.Proven + 1
	}
	if n > last {
		return n, seen, true, nil
	}
	seen, err = r.l1.contract.Inspect(ctx, n, r.l1.deep(cur))
	if err != nil {
		return n, seen, false, err
	}
	record, ok := cur.Batch(n)
	done = !ok || seen.HeaderHash != record.HeaderHash || kind == cursor.Verify && !seen.Verified()
	return n, seen, done, nil
}

// recordIfHeld handles the outcome of an anchor. If the contract refuses the anchor because it already holds the next batch,
// recordIfHeld records that. An adopted batch has no anchor of its own by which the follower could find it.
func (a *Anchorer) recordIfHeld(ctx context.Context, kind cursor.Kind, outcome error) (bool, error) {
	if _, refused := errors.AsType[*layer1.RevertError](outcome); !refused {
		return outcome == nil, outcome
	}
	found, err := a.recordAllHeld(ctx, kind)
	if !found {
		err = errors.Join(outcome, err)
	}
	return found, err
}

// recordAllHeld records the next batches that L1 holds without an anchor of this cluster, and reports whether there are
// any. It records all at once: the first one of a range drops the range's proof, and the rest would go to provers.
func (a *Anchorer) recordAllHeld(ctx context.Context, kind cursor.Kind) (bool, error) {
	found := false
	for range cursor.MaxRange {
		cur := a.parts.Machine.Cursor()
		last := min(cur.Heads().Executed, cur.Heads().Published)
		if kind == cursor.Verify {
			last = cur.Heads().Committed
		}
		n, seen, done, err := a.nextHeld(ctx, cur, kind, last)
		if next, _ := cur.NextAnchor(kind); err != nil || done || next != n { // or an anchor in flight brought it
			return found, err
		}
		found = true
		if err := a.recordHeldBatch(ctx, kind, seen); err != nil {
			return true, err
		}
	}
	return true, nil
}

// missedCommit looks for a commit of the next batch that the cursor has missed, and that the guardian has reverted since.
// The result's Number is 0 if there is none. Once that commit is recorded, an operator decides whether the batch is anchored
// again. The cursor misses the commits of others, and those of its own anchors that a rollback has made stale.
func (r *replica) missedCommit(ctx context.Context, cur *cursor.Cursor) (none layer1.Inspection, _ error) {
	n, _ := cur.NextAnchor(cursor.Commit)
	sealed, err := r.parts.Machine.SealedHeader(n)
	if err != nil || n != cur.Landed(math.MaxUint64)+1 {
		return none, nil //nolint:nilerr // no batch is next
	}
	if last, _ := cur.Reconciliation(); last.Plan.Action == cursor.ActionReanchor && last.Outcome == cursor.Done &&
		last.Plan.To < n && sealed.Index < last.Index {
		return none, nil // an operator has decided on it
	}
	seen, err := r.l1.contract.Inspect(ctx, n, r.l1.deep(cur))
	if err != nil || seen.Committed() {
		return none, err
	}
	seen.HeaderHash = sealed.Hash
	if commits, err := r.l1.contract.CommitsSinceSeal(ctx, seen); len(commits) == 0 || err != nil {
		return none, err
	}
	if next, _ := cur.Batch(cur.Heads().Executed + 1); next.Number <= n && givenUp(cur, next) {
		return none, fmt.Errorf("L1 has reverted batch %d, and %w batch %d", n, errDisputed, next.Number)
	}
	if n > min(cur.Heads().Executed, cur.Heads().Published) {
		return none, errLayersBehind
	}
	return seen, nil
}

// These errors say why the cursor cannot record a commit yet.
var (
	errLayersBehind = errors.New("the batches that L1 has held are being executed and published")
	errDisputed     = errors.New("the zkVM disputes")
)

// recordHeldBatch records the transaction and the block by which L1 took a batch.
func (r *replica) recordHeldBatch(ctx context.Context, kind cursor.Kind, seen layer1.Inspection) error {
	held := cursor.Held{Kind: kind, Batch: seen.Number, HeaderHash: seen.HeaderHash}
	if kind == cursor.Commit {
		c, err := r.l1.contract.Committal(ctx, seen)
		if err != nil {
			return err
		}
		held.TxHash, held.Block = c.TxHash, c.Block
	} else {
		v, err := r.l1.contract.VerificationOf(ctx, seen)
		if err != nil {
			return err
		}
		held.TxHash, held.Block = v.TxHash, v.Block
	}
	return r.record(ctx, held)
}
