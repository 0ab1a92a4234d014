package recovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const noticeTimeout = 30 * time.Second // of reading L1, the signature and the write

// NoteTakeOver writes to the archive that a lineage has the contract, if L1 shows that. The cluster that it replaces
// then refuses orders even if it cannot read L1. A recovery that takes the contract over calls this itself.
func NoteTakeOver(
	ctx context.Context, store *da.Archive, signer layer1.Signer, by archive.Authority, c *layer1.Contract, lineage [16]byte,
) error {
	ctx, cancel := context.WithTimeout(ctx, noticeTimeout)
	defer cancel()
	now, err := c.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return err
	}
	if now.State.Lineage != lineage {
		return fmt.Errorf("L1 shows lineage %x at block %d", now.State.Lineage, now.Block.Number)
	}
	board := archive.Board{Archive: store, ChainID: by.ChainID, Contract: by.Contract}
	return board.Write(ctx, signer, lineage, now.Block)
}

// takeOver is the guardian's transaction that hands the contract to the new lineage.
type takeOver struct {
	config  Config
	report  *Report
	planned layer1.State // the contract when the plan was made

	lineage    [16]byte // the new one
	batch      uint64   // the recovered state's newest; it must be L1's last
	headerHash [32]byte // of that batch
}

// run sends the take-over and waits until it is final. It sends nothing if the lineage has the contract already, and sends again
// if a reorganization takes the take-over back.
func (t *takeOver) run(ctx context.Context) error {
	c := t.config.Contract
	t.config.Progress(Progress{Stage: StageTakeOver})
	for {
		now, err := t.inspect(ctx)
		if err != nil {
			return err
		}
		block := now.Block.Number
		if now.State.Lineage != t.lineage {
			receipt, err := c.Send(ctx, t.config.TakeOver, c.TakeOverOrder(t.lineage, t.batch, t.headerHash))
			if err != nil { // if L1 has moved meanwhile, that error explains more
				if _, moved := t.inspect(ctx); errors.Is(moved, ErrMoved) {
					return moved
				}
				return fmt.Errorf("recovery: take over: %w", err)
			}
			t.report.TakeOver, block = hexOf(receipt.TxHash[:]), receipt.Block
			t.config.Logger.Info("the contract is taken over", "lineage", hexOf(t.lineage[:]), "block", block)
		}
		noted := t.note(ctx) // before the long wait, which may be interrupted
		if t.config.Unfinal {
			return nil
		}
		final, failed := t.awaitFinal(ctx, block)
		if final && !noted {
			t.note(ctx)
		}
		if final || failed != nil {
			return failed
		}
	}
}

// note leaves the new lineage's notice, and reports whether it could. A failure does not stop the recovery, whose
// archive may be lost or read-only. The new cluster's leader writes a notice that is missing.
func (t *takeOver) note(ctx context.Context) bool {
	c := t.config
	by := archive.Authority{ChainID: c.Client.ChainID(), Contract: c.Contract.Address()}
	err := NoteTakeOver(ctx, c.Set.Archive(), c.TakeOver, by, c.Contract, t.lineage)
	if err != nil {
		c.Logger.Warn("the take-over is not noted in the archive: keep the old cluster stopped", "error", err)
	}
	return err == nil
}

// inspect reads the contract. It returns an error if the last batch is not t.batch, or if another recovery took the contract
// over.
func (t *takeOver) inspect(ctx context.Context) (layer1.Inspection, error) {
	now, err := t.config.Contract.Inspect(ctx, t.batch, layer1.Latest)
	if err != nil {
		return now, fmt.Errorf("recovery: read L1's last batch: %w", err)
	}
	n, last := t.batch, now.State.LastCommitted
	switch {
	case last > n:
		return now, fmt.Errorf("%w: an anchor of the lost cluster has landed and brought batch %d: recover again, which resumes from here", ErrMoved, last)
	case last < n:
		return now, fmt.Errorf("%w: the guardian took batches %d to %d back: recover again", ErrMoved, last+1, n)
	case now.State.Lineage != t.planned.Lineage && now.State.Lineage != t.lineage:
		return now, fmt.Errorf("%w: another recovery of this cluster has taken the contract over, as lineage %x: recover again if this one should continue", ErrMoved, now.State.Lineage)
	}
	return now, nil
}

// awaitFinal waits until the contract has the new lineage at a finalized block. It returns false if a reorganization took the
// take-over back and the pool does not have the transaction either.
func (t *takeOver) awaitFinal(ctx context.Context, block uint64) (final bool, err error) {
	tick := time.NewTicker(t.config.Poll)
	defer tick.Stop()
	for first, done := uint64(0), uint64(0); ; { // finalized blocks
		t.config.Progress(Progress{Stage: StageTakeOver, Done: min(done, block) - min(first, block), Total: block - min(first, block)})
		if t.takenBack(ctx, block) {
			t.config.Logger.Warn("a reorganization took the take-over back, it is sent again", "block", block)
			return false, nil
		}
		seen, err := t.config.Contract.Inspect(ctx, 0, layer1.Finalized)
		switch {
		case err == nil && seen.State.Lineage == t.lineage:
			return true, nil
		case err != nil && !errors.Is(err, layer1.ErrNoFinality) && !errors.Is(err, layer1.ErrNoContract):
			t.config.Logger.Warn("cannot read the contract at the finalized block, will try again", "error", err)
		}
		if seen.Block.Number > 0 {
			first, done = cmp.Or(first, seen.Block.Number), seen.Block.Number
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return false, fmt.Errorf("recovery: wait for the take-over's finality: %w", context.Cause(ctx))
		}
	}
}

// takenBack says whether a reorganization removed the take-over from its block, and the guardian has no pending transaction that
// could bring it back. If an endpoint returns an error, the result is false, and the caller polls again.
func (t *takeOver) takenBack(ctx context.Context, block uint64) bool {
	now, err := t.config.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil || now.State.Lineage == t.lineage || now.Block.Number < block {
		return false
	}
	guardian := t.config.TakeOver.Address()
	mined, err := t.config.Client.Nonce(ctx, guardian, layer1.Latest)
	if err != nil {
		return false
	}
	sent, err := t.config.Client.Nonce(ctx, guardian, "pending")
	return err == nil && sent == mined
}
