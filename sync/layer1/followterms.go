package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Record reads the contract at a block as the cursor records it: zero for version 1.
func (c *Contract) Record(ctx context.Context, at Tag) (cursor.Contract, error) {
	terms, err := c.Terms(ctx, at)
	if err != nil {
		return cursor.Contract{}, err
	}
	var seen Inspection
	if terms.Frozen {
		seen, err = c.Inspect(ctx, 0, at)
	}
	return terms.Record(seen.State.LastVerified), err
}

// Record returns the terms as the cursor records them. verified is the last verified batch at the same block.
func (t *Terms) Record(verified uint64) cursor.Contract {
	if t.Version == ContractVersion1 {
		return cursor.Contract{}
	}
	record := cursor.Contract{Version: t.Version, Rollup: t.Rollup, ExitDelayMs: t.ExitDeadline.Milliseconds()}
	if t.Frozen {
		record.Frozen, record.Verified = true, verified
	}
	return record
}

// CheckNotFrozen returns an error that wraps [cursor.ErrFrozen] if the contract is frozen. Whatever would continue its
// book elsewhere asks first, because the contract pays that book out itself.
func (c *Contract) CheckNotFrozen(ctx context.Context) error {
	terms, err := c.Terms(ctx, Latest)
	if err == nil && terms.Frozen {
		return fmt.Errorf("%w: users take their money from it, so its book must not continue anywhere else", cursor.ErrFrozen)
	}
	return err
}

// mayBeFrozen reports whether the queue may have an entry that no verified batch has consumed. A freeze needs one.
func (s *State) mayBeFrozen() bool {
	return s.LastVerified < s.LastCommitted || s.InboxConsumed < s.InboxLength
}

// frozen reports whether the contract is frozen at a view. For an idle contract, the state that all readers share tells.
func (c *Contract) frozen(ctx context.Context, at Tag) (bool, error) {
	seen, err := c.Inspect(ctx, 0, at)
	if err != nil || !seen.State.mayBeFrozen() {
		return false, err
	}
	terms, err := c.Terms(ctx, at)
	return terms.Frozen, err
}

// recordContract records the contract's terms at the follow point, and with them a freeze.
func (f *Follower) recordContract(ctx context.Context) error {
	cur := f.cursors()
	head := cur.Follow().Latest
	if f.version1 {
		return nil
	}
	if was := cur.Contract(); was.Version != 0 && !was.Frozen { // only a freeze changes the terms
		if frozen, err := f.contract.frozen(ctx, ViewOf(head)); err == nil && !frozen {
			return nil
		}
	}
	now, err := f.contract.Record(ctx, ViewOf(head))
	switch {
	case errors.Is(err, ErrNoContract): // recordDeposits decides whether that is a fault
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
