package layer1

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/core/types"
)

// Aftermath is what the guardian has decided since the last commit of a history. The contract's state does not show it.
type Aftermath struct {
	Reverted []CommitEvent // the commits of later batches
	Lineages [][16]byte    // before and after each take-over, the oldest first
}

// Aftermath reads the events from the block of a history's last commit on. It reads the logs of every block, because a
// commit and its revert leave the state as it was.
func (c *Contract) Aftermath(ctx context.Context, h History) (a Aftermath, err error) {
	q := query{to: h.Block.Number}
	if n := len(h.Commits); n > 0 {
		q.from = h.Commits[n-1].Block
	} else if q.from, err = c.createdBlock(ctx, h.Block); err != nil {
		return a, err
	}
	err = c.scan(ctx, q, func(logs []types.Log) (bool, error) {
		for i := range logs {
			if e, other := c.binding.UnpackTakenOverEvent(&logs[i]); other == nil {
				a.Lineages = append(a.Lineages, e.From, e.To)
			}
		}
		commits, failed := c.commitsIn(logs)
		for _, e := range commits {
			if e.Number > h.State.LastCommitted {
				a.Reverted = append(a.Reverted, e)
			}
		}
		return false, failed
	})
	if err != nil {
		return a, fmt.Errorf("read the reverts and take-overs of blocks %d to %d: %w", q.from, q.to, err)
	}
	return a, nil
}
