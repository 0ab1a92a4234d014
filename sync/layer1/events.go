package layer1

// The contract's events, in the chain's order. They are evidence for audits, and hold facts about older batches that the contract
// does not store. Each is checked against the contract's state, because an endpoint may leave logs out.

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// ErrNoEvent means that the endpoint has no event of a batch that the contract holds: it has pruned the event.
var ErrNoEvent = errors.New("L1: no commit event of the batch")

// CommitEvent is one batch that a commit transaction put on L1.
type CommitEvent struct {
	Number               uint64
	PostRoot, HeaderHash [32]byte
	Ref                  cursor.Ref
	TxHash               [32]byte
	Block                uint64
	BlockHash            [32]byte
}

// Commits returns every BatchCommitted event in blocks from to to, inclusive, in the chain's order.
func (c *Contract) Commits(ctx context.Context, from, to uint64) ([]CommitEvent, error) {
	var out []CommitEvent
	err := c.scan(ctx, query{from: from, to: to}, func(logs []types.Log) (bool, error) {
		events, err := c.commitsIn(logs)
		out = append(out, events...)
		return false, err
	})
	if err != nil {
		return nil, fmt.Errorf("read commits of blocks %d to %d: %w", from, to, err)
	}
	return out, nil
}

// CommitOf returns the event of the commit that put an inspected batch on L1: the newest event with its header hash. The guardian
// may have reverted that commit since. CommitOf searches backwards from the inspected block. It fails if the inspection has no
// header hash.
func (c *Contract) CommitOf(ctx context.Context, seen Inspection) (CommitEvent, error) {
	if seen.HeaderHash == ([32]byte{}) {
		return CommitEvent{}, fmt.Errorf("commit of batch %d: L1 is at %d", seen.Number, seen.State.LastCommitted)
	}
	m := markReader{of: func(state contract.InspectOutput) mark { return mark{hash: state.HeaderHash} }}
	if seen.Number > seen.State.LastCommitted { // a commit and its revert leave the state as it was before them
		m.of = nil
	}
	m.withoutState = func(ctx context.Context, q query, scan scanFunc) (bool, error) { return c.nearSeal(ctx, seen, q, scan) }
	return searchBackwards(ctx, c, seen, "commit", ofBatch(seen.Number), m, func(logs []types.Log) (CommitEvent, bool, error) {
		events, err := c.commitsIn(logs)
		for _, e := range slices.Backward(events) {
			if e.HeaderHash == seen.HeaderHash {
				return e, true, err
			}
		}
		return CommitEvent{}, false, err
	})
}

var errUncommitted = errors.New("not committed")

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
	seen, err := c.Inspect(ctx, n, Latest)
	if err != nil {
		return CommitEvent{}, err
	}
	if !seen.Committed() {
		return CommitEvent{}, fmt.Errorf("batch %d is %w: L1 is at %d", n, errUncommitted, seen.State.LastCommitted)
	}
	event, err := c.CommitOf(ctx, seen)
	if final := c.client.final.Load(); err == nil && final != nil && seen.Verified() && event.Block <= final.Number {
		if then, _ := c.Inspect(ctx, n, ViewOf(*final)); then.Verified() && then.HeaderHash == event.HeaderHash {
			c.client.commits.Add(commitKey{c.address, n}, event)
		}
	}
	return event, err
}

// searchBackwards searches for an event of an inspected batch from its block down to the contract's first.
func searchBackwards[E any](
	ctx context.Context, c *Contract, seen Inspection, what string, topics []any, m markReader,
	match func([]types.Log) (E, bool, error),
) (event E, err error) {
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil {
		return event, fmt.Errorf("%s of batch %d: %w", what, seen.Number, err)
	}
	found := false
	m.batch = seen.Number
	q := query{from: created, to: seen.Block.Number, newestFirst: true, topics: topics}
	err = c.client.explained(func() error {
		failed := c.search(ctx, q, m, func(logs []types.Log) (_ bool, malformed error) {
			event, found, malformed = match(logs)
			return found, malformed
		})
		if failed == nil && !found {
			return fmt.Errorf("batch %d, header %x: %w", seen.Number, seen.HeaderHash, ErrNoEvent)
		}
		return failed
	})
	if err != nil {
		return event, fmt.Errorf("%s: %w", what, err)
	}
	return event, nil
}

// PostRoot returns the root after an inspected batch. Number 0 is no batch, and fails.
func (c *Contract) PostRoot(ctx context.Context, seen Inspection) ([32]byte, error) {
	if seen.Number != 0 && seen.Number == seen.State.LastCommitted {
		return seen.State.LastRoot, nil
	}
	e, err := c.CommitOf(ctx, seen)
	return e.PostRoot, err
}

func (c *Contract) createdBlock(ctx context.Context, at Block) (uint64, error) {
	created, err := read(ctx, c, at.View(), c.binding.PackCreatedBlock(), c.binding.UnpackCreatedBlock)
	return min(created, at.Number), err
}

// GenesisRoot returns the pre-root of batch 1: zero for the empty state, else the root of the book that the history began with.
func (c *Contract) GenesisRoot(ctx context.Context, at Block) ([32]byte, error) {
	root, err := read(ctx, c, at.View(), c.binding.PackGenesisRoot(), c.binding.UnpackGenesisRoot)
	if err != nil {
		return root, fmt.Errorf("genesis root: %w", err)
	}
	return root, nil
}

// LineageUsed reports whether the contract belongs to a lineage, or ever has.
func (c *Contract) LineageUsed(ctx context.Context, lineage [16]byte, at Block) (bool, error) {
	return read(ctx, c, at.View(), c.binding.PackLineageUsed(lineage), c.binding.UnpackLineageUsed)
}

// ofBatch returns the topics that select the events of one batch.
func ofBatch(number uint64) []any {
	topic := common.BigToHash(new(big.Int).SetUint64(number))
	return []any{nil, topic}
}

// commitsIn returns the BatchCommitted events among logs.
func (c *Contract) commitsIn(logs []types.Log) ([]CommitEvent, error) {
	var out []CommitEvent
	for i := range logs {
		e, err := c.binding.UnpackBatchCommittedEvent(&logs[i])
		if errors.Is(err, bind.ErrEventSignatureMismatch) {
			continue
		}
		if err != nil {
			return nil, fmt.Errorf("read commits of block %d: %w", logs[i].BlockNumber, err)
		}
		out = append(out, CommitEvent{
			Number: e.Number, PostRoot: e.PostRoot, HeaderHash: e.HeaderHash,
			Ref: cursor.Ref{
				Provider: e.Ref.Provider, Codec: e.Ref.Codec, Commitment: e.Ref.Commitment,
				Bytes: e.Ref.Size, Extra: e.Ref.Extra,
			},
			TxHash: logs[i].TxHash, Block: logs[i].BlockNumber, BlockHash: logs[i].BlockHash,
		})
	}
	return out, nil
}
