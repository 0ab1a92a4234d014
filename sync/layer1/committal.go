package layer1

// The facts about a batch that the contract holds are checked against the header hash that it stores. The submitter's account
// comes from the transaction in the canonical block.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// CommitOf returns the event of the commit that put an inspected batch on L1: the newest event with its header hash. The
// guardian may have reverted that commit since. It fails if the inspection has no header hash.
func (c *Contract) CommitOf(ctx context.Context, seen Inspection) (CommitEvent, error) {
	if seen.HeaderHash == ([32]byte{}) {
		return CommitEvent{}, fmt.Errorf("commit of batch %d: L1 is at %d", seen.Number, seen.State.LastCommitted)
	}
	all := query{to: seen.Block.Number, newestFirst: true}
	recent, _ := all.cut(c.client.router.logSpan())
	found, err := c.locate(ctx, seen, recent) // one query skips nothing, so it finds the newest
	if !IsExpired(err) {
		return CommitEvent(found), err
	}
	if found, err = c.anyCommit(ctx, seen); err != nil || !seen.Committed() {
		return CommitEvent(found), err
	}
	fold, err := c.fold(ctx, seen, func(r *reading) error {
		r.next, r.begins, r.until = found.Block, &found, seen.Number
		return nil
	})
	if err != nil {
		return CommitEvent{}, fmt.Errorf("commit of batch %d: %w", seen.Number, err)
	}
	commits := append([]history.Log{found}, fold.CommitsOf(seen.Number, seen.HeaderHash)...)
	return CommitEvent(commits[len(commits)-1]), nil
}

// anyCommit returns one of the commits of an inspected batch's header.
func (c *Contract) anyCommit(ctx context.Context, seen Inspection) (commit history.Log, _ error) {
	err := c.client.Explained(func() (failed error) {
		commit, failed = c.locate(ctx, seen, query{to: seen.Block.Number, newestFirst: true})
		return failed
	})
	if err != nil {
		return commit, fmt.Errorf("commit: %w", err)
	}
	return commit, nil
}

// ErrUncommitted says that the contract does not hold a batch.
var ErrUncommitted = errors.New("not committed")

// commitKey names a batch of a contract.
type commitKey struct {
	contract [20]byte
	number   uint64
}

// CommitOfBatch returns the commit of batch n at the latest block. Replicas check old payloads all day, so
// the commits of finalized batches are cached.
func (c *Contract) CommitOfBatch(ctx context.Context, n uint64) (CommitEvent, error) {
	if event, ok := c.client.commits.Get(commitKey{c.address, n}); ok {
		return event, nil
	}
	head, err := c.client.LatestBlock(ctx)
	if err != nil {
		return CommitEvent{}, fmt.Errorf("inspect contract: %w", err)
	}
	seen, err := c.Inspect(ctx, n, head.View())
	if err == nil && !seen.Committed() && c.client.HasSlots() { // the caller may know of a block that was not due here
		seen, err = c.Inspect(ctx, n, Latest)
	}
	if err != nil {
		return CommitEvent{}, err
	}
	if !seen.Committed() {
		return CommitEvent{}, fmt.Errorf("batch %d is %w: L1 is at %d", n, ErrUncommitted, seen.State.LastCommitted)
	}
	event, err := c.CommitOf(ctx, seen)
	if final := c.client.final.Load(); err == nil && final != nil && seen.Verified() && event.Block <= final.Number {
		if then, _ := c.Inspect(ctx, n, ViewOf(*final)); then.Verified() && then.HeaderHash == event.HeaderHash {
			c.client.commits.Add(commitKey{c.address, n}, event)
		}
	}
	return event, err
}

// NewCommits is Commits of one block, for a caller that reads the block of every commit, and calls [Client.Forget] after
// a revert. If they are the contract's newest on a chain with slots, CommitOfBatch then needs no request for them.
func (c *Contract) NewCommits(ctx context.Context, block uint64) ([]CommitEvent, error) {
	events, err := c.Commits(ctx, block, block)
	if len(events) == 0 {
		return nil, err
	}
	last, stand := events[len(events)-1], false
	if head := c.client.heads.last(); c.client.Slot(head) > 0 {
		seen, _ := c.Inspect(ctx, 0, head.View())
		_, stray := c.client.BlockOf(ctx, head.Ref(), block, last.BlockHash)
		stand = stray == nil && seen.State.LastHash == last.HeaderHash
	}
	for _, e := range events {
		if c.client.commits.Remove(commitKey{c.address, e.Number}); stand && e.Number <= last.Number {
			c.client.commits.Add(commitKey{c.address, e.Number}, e)
		}
	}
	return events, nil
}

// PostRoot returns the root after an inspected batch. Number 0 is no batch, and fails.
func (c *Contract) PostRoot(ctx context.Context, seen Inspection) ([32]byte, error) {
	switch {
	case seen.Number != 0 && seen.Number == seen.State.LastCommitted:
		return seen.State.LastRoot, nil
	case seen.HeaderHash == [32]byte{}:
		return [32]byte{}, fmt.Errorf("commit of batch %d: L1 is at %d", seen.Number, seen.State.LastCommitted)
	}
	e, err := c.anyCommit(ctx, seen) // the header has the root
	return e.PostRoot, err
}

// Committal is a batch that the contract holds, and how it came there.
type Committal struct {
	HeaderHash [32]byte
	// Header is from the transaction's call data. It is nil if another contract sent the commit (the archive may have the
	// header), or if the committed bytes are no batch header.
	Header    *batch.Header
	Ref       cursor.Ref
	Submitter [20]byte // account that sent the transaction
	TxHash    [32]byte
	Block     cursor.BlockRef
}

// Committal returns how an inspected batch came to L1. It fails if the batch is not committed, and with ErrNoEvent if the endpoint
// has pruned the commit's event.
func (c *Contract) Committal(ctx context.Context, seen Inspection) (Committal, error) {
	event, err := c.CommitOf(ctx, seen)
	if err != nil {
		return Committal{}, err
	}
	tx, block, err := c.transactionOf(ctx, event)
	if err != nil {
		return Committal{}, err
	}
	out := Committal{HeaderHash: seen.HeaderHash, Ref: event.Ref, Submitter: tx.from, TxHash: event.TxHash, Block: block.Ref()}
	headers, err := headersIn(tx)
	if err != nil && !errors.Is(err, errOtherCall) {
		return Committal{}, fmt.Errorf("transaction %x: %w", event.TxHash, err)
	}
	if i := slices.IndexFunc(headers, func(h batch.Header) bool { return h.Hash() == seen.HeaderHash }); i >= 0 {
		out.Header = &headers[i]
	}
	return out, nil
}

// Verification finds the event of an inspected batch's verification. There is only one, and it changes the state.
func (c *Contract) Verification(ctx context.Context, seen Inspection) (log history.Log, _ error) {
	created, err := c.CreatedBlock(ctx, seen.Block)
	if err != nil {
		return log, err
	}
	q := query{from: created, to: seen.Block.Number, newestFirst: true, topics: verifyTopics()}
	m := markReader{of: func(state contract.InspectOutput) mark {
		return mark{number: min(state.State.LastVerified, seen.Number)}
	}}
	err = c.client.Explained(func() error {
		failed := c.search(ctx, q, m, func(logs []types.Log) (bool, error) {
			events, malformed := c.eventsIn(logs)
			for _, e := range events {
				if e.Kind == history.Verified && e.First <= seen.Number && seen.Number <= e.Number {
					log = e.Log
				}
			}
			return log.Number != 0, malformed
		})
		if failed == nil && log.Number == 0 {
			return fmt.Errorf("verification of batch %d: %w", seen.Number, ErrNoEvent)
		}
		return failed
	})
	return log, err
}

func verifyTopics() []any { return []any{[]common.Hash{verifiedTopic, rangeTopic}} }

// VerifiedAt returns the last batch that was verified at an ancestor of an inspected block. Ordinary nodes lack the
// state of the finalized block while finality stalls. The newest verification up to that block then gives the answer,
// which a missing log can only make too low.
func (c *Contract) VerifiedAt(ctx context.Context, old Block, seen Inspection) (verified uint64, _ error) {
	created, err := c.CreatedBlock(ctx, seen.Block)
	if err != nil || old.Number < created || seen.State.LastVerified == 0 {
		return 0, err
	}
	then, err := c.Inspect(ctx, 0, old.View())
	if !IsRefusal(err) && !is[*QuorumError](err) {
		return min(then.State.LastVerified, seen.State.LastVerified), err
	}
	q := query{from: created, to: old.Number, newestFirst: true, topics: verifyTopics()}
	err = c.scan(ctx, q, func(logs []types.Log) (bool, error) {
		events, malformed := c.eventsIn(logs)
		for _, e := range events {
			if e.Kind == history.Verified {
				verified = e.Number
			}
		}
		return verified > 0, malformed
	})
	return min(verified, seen.State.LastVerified), err
}
