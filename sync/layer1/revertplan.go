package layer1

// The contract deletes reverted batches one by one, and a stolen key can commit more of them in a few blocks than one
// transaction can delete. So a long revert goes in steps, newest batches first. Each step is a complete revert of its
// own, and a plan depends only on the contract's state, so an interrupted revert is continued by planning it again.

import (
	"context"
	"errors"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

const (
	// stepGas is the most gas that a step is planned for. The other half of a transaction's limit is left for a
	// multisig's own work, and for batches that are committed meanwhile.
	stepGas = gasMost / 2
	// longestStep is the first number of batches that is tried for a step. It is halved until the step fits.
	longestStep = 1024
)

// RevertStep is one transaction of a revert, which removes the batches from First to Last.
type RevertStep struct {
	Order
	First, Last uint64
	// Estimate is that of the plan's first step. A node cannot estimate the others yet, and none is longer.
	Estimate cost.Estimate
	Prices   cost.Prices
}

// PlanRevert returns the transactions that remove the batches from a number on, in the order in which the guardian
// sends them. If the contract would refuse that revert, the error is a [RevertError], and the plan has the refused call.
func (c *Contract) PlanRevert(ctx context.Context, guardian [20]byte, from uint64) ([]RevertStep, error) {
	now, err := c.Inspect(ctx, 0, Latest)
	if err != nil {
		return nil, err
	}
	whole, err := c.revertStep(ctx, from, now.State.LastCommitted)
	if err != nil {
		return nil, err
	}
	whole.Estimate, whole.Prices, err = c.Estimate(ctx, guardian, whole.Order)
	switch {
	case err == nil && whole.Estimate.Gas <= stepGas, is[*RevertError](err):
		return []RevertStep{whole}, err
	case from <= now.State.LastVerified, from >= whole.Last: // no step could end this revert, or none is shorter
		return []RevertStep{whole}, err
	}
	steps, failed := c.split(ctx, guardian, whole)
	if errors.Is(failed, ErrNoHeader) && err == nil { // one transaction needs no header between the steps
		return []RevertStep{whole}, nil
	}
	return steps, failed
}

// split divides a revert of two or more batches into steps.
func (c *Contract) split(ctx context.Context, guardian [20]byte, whole RevertStep) ([]RevertStep, error) {
	newest, err := c.newestStep(ctx, guardian, whole)
	if err != nil {
		return nil, err
	}
	steps, size := []RevertStep{newest}, newest.Last-newest.First+1
	for last := newest.First - 1; last >= whole.First; last = steps[len(steps)-1].First - 1 {
		step, err := c.revertStep(ctx, last+1-min(size, last+1-whole.First), last)
		if err != nil {
			return nil, err
		}
		step.Estimate, step.Prices = newest.Estimate, newest.Prices
		steps = append(steps, step)
	}
	return steps, nil
}

// newestStep returns the first step of a revert of two or more batches. Nodes have many words for too much gas, so
// every failure of an estimate but the contract's own refusal leads to a shorter step.
func (c *Contract) newestStep(ctx context.Context, guardian [20]byte, whole RevertStep) (RevertStep, error) {
	for size := min(longestStep, (whole.Last-whole.First+2)/2); ; size /= 2 {
		step, err := c.revertStep(ctx, whole.Last+1-size, whole.Last)
		if err != nil {
			return step, err
		}
		step.Estimate, step.Prices, err = c.Estimate(ctx, guardian, step.Order)
		if err == nil && step.Estimate.Gas <= stepGas || is[*RevertError](err) || size == 1 {
			return step, err
		}
	}
}

// revertStep returns a step without its estimate.
func (c *Contract) revertStep(ctx context.Context, first, last uint64) (_ RevertStep, err error) {
	var parent []byte
	if first > 1 {
		parent, err = c.rawHeader(ctx, first-1)
	}
	return RevertStep{Order: c.RevertOrder(first, parent), First: first, Last: last}, err
}

// RecentRevert returns the transaction that has reverted batch n, if the contract still ends just before n, and one query
// of logs reaches back to it. That is the result of an interrupted revert. The error is [ErrNotFound] otherwise.
func (c *Contract) RecentRevert(ctx context.Context, now Inspection, n uint64) (Receipt, error) {
	if now.State.LastCommitted+1 != n {
		return Receipt{}, ErrNotFound
	}
	recent, _ := query{to: now.Block.Number, newestFirst: true, topics: ofBatch(n)}.cut(c.client.router.logSpan())
	var tx common.Hash
	err := c.scan(ctx, recent, func(logs []types.Log) (bool, error) {
		for _, log := range slices.Backward(logs) {
			if log.Topics[0] == revertedTopic {
				tx = log.TxHash
				return true, nil
			}
		}
		return false, nil
	})
	switch {
	case err != nil:
		return Receipt{}, err
	case tx == common.Hash{}:
		return Receipt{}, ErrNotFound
	}
	return c.client.Receipt(ctx, tx)
}
