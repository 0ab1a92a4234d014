package layer1

// Version 2 of the contract has every call of version 1, so only the callers of its additions need to tell them apart.

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Versions of the contract.
const (
	ContractVersion1 = 1
	ContractVersion2 = 2 // adds exits, rollup mode and spare verifiers; needs program version 2 or later
)

// ContractVersionFor returns the newest version of the contract that can begin with a program version.
func ContractVersionFor(program uint32) uint32 {
	if state.Rules(program) < state.Version2 {
		return ContractVersion1
	}
	return ContractVersion2
}

// ClaimsHold is the longest time for which a pause holds claims back.
const ClaimsHold = 7 * 24 * time.Hour

// binding2 has the calls, events and errors that version 2 adds.
var binding2 = sync.OnceValue(contract.NewHoldfast2)

// Terms are the contract's version, and what version 2 adds to its [State]. Under version 1 all other fields are zero.
type Terms struct {
	// These never change.
	Version      uint32
	Rollup       bool          // every commit must carry its payloads, in blobs or call data
	ExitDeadline time.Duration // of an exit request; each unverified entry ahead of it adds a second
	ProgramDelay time.Duration
	Treasury     [20]byte // gets the balances of account 0 after a freeze

	InboxVerified uint64 // entries of the queue that the last verified batch reached
	HoldFrom      uint64 // the first batch whose claims a pause holds
	Frozen        bool
	FrozenRoot    [32]byte // of the last verified batch; zero before the freeze
}

// Terms reads the contract's version and terms at a block.
func (c *Contract) Terms(ctx context.Context, at Tag) (Terms, error) {
	t, err := read(ctx, c, at, binding2().PackTerms(), binding2().UnpackTerms)
	if a, ok := errors.AsType[*AnswerError](err); ok && a.reverted() {
		// Version 1 does not know the call, but neither does any other contract.
		t.Version = ContractVersion1
		_, err = read(ctx, c, at, c.binding.PackCreatedBlock(), c.binding.UnpackCreatedBlock)
	}
	if err != nil {
		return Terms{}, fmt.Errorf("read the contract's terms: %w", err)
	}
	return Terms{
		Version: t.Version, Rollup: t.Rollup, Treasury: t.Treasury,
		ExitDeadline:  time.Duration(t.ExitDeadline) * time.Second,
		ProgramDelay:  time.Duration(min(t.ProgramDelay, math.MaxInt64/uint64(time.Second))) * time.Second,
		InboxVerified: t.InboxVerified, HoldFrom: t.HoldFrom, Frozen: t.Frozen, FrozenRoot: t.FrozenRoot,
	}, nil
}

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

// Frozen reports whether the contract is frozen at a view. For an idle contract, the state that all readers share tells.
func (c *Contract) Frozen(ctx context.Context, at Tag) (bool, error) {
	seen, err := c.Inspect(ctx, 0, at)
	if err != nil || !seen.State.mayBeFrozen() {
		return false, err
	}
	terms, err := c.Terms(ctx, at)
	return terms.Frozen, err
}
