package anchoring

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// recordContract records the contract's terms at the follow point, and with them a freeze.
func (f *Follower) recordContract(ctx context.Context) error {
	cur := f.cursors()
	head := cur.Follow().Latest
	if f.version1 {
		return nil
	}
	if was := cur.Contract(); was.Version != 0 && !was.Frozen { // only a freeze changes the terms
		if frozen, err := f.contract.Frozen(ctx, layer1.ViewOf(head)); err == nil && !frozen {
			return nil
		}
	}
	now, err := f.contract.Record(ctx, layer1.ViewOf(head))
	switch {
	case errors.Is(err, layer1.ErrNoContract): // recordDeposits decides whether that is a fault
		return nil
	case err != nil:
		return err
	case now == cur.Contract():
		f.version1 = now.Version == 0
		return nil
	case now.Version == 0:
		return fmt.Errorf("the endpoint does not answer for the terms of contract version %d", cur.Contract().Version)
	}
	if err = f.record(ctx, now); err != nil {
		return fmt.Errorf("record the contract's terms: %w", err)
	}
	if now.Frozen {
		f.alarm(cursor.ErrFrozen)
	}
	return nil
}
