package layer1

// The contract's events hold facts about batches that the contract does not store.

import (
	"context"
	"errors"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/internal/history"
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
	events, err := c.Events(ctx, from, to)
	if err != nil {
		return nil, fmt.Errorf("read commits of blocks %d to %d: %w", from, to, err)
	}
	var out []CommitEvent
	for _, e := range events {
		if e.Kind == history.Committed {
			out = append(out, CommitEvent(e.Log))
		}
	}
	return out, nil
}

// ofBatch returns the topics that select the events of one batch.
func ofBatch(number uint64) []any {
	topic := common.BigToHash(new(big.Int).SetUint64(number))
	return []any{nil, topic}
}

// The first topics of the events that make up the history.
var (
	committedTopic = topicOf("BatchCommitted(uint64,bytes32,bytes32,(uint8,uint8,bytes32,uint32,bytes))")
	revertedTopic  = topicOf("BatchReverted(uint64,bytes32)")
	verifiedTopic  = topicOf("BatchVerified(uint64,bytes32,bytes32)")
	rangeTopic     = topicOf("RangeVerified(uint64,uint64,bytes32,bytes32)")
	takenOverTopic = topicOf("TakenOver(bytes16,bytes16,uint64,bytes32)")
)

func topicOf(signature string) common.Hash { return crypto.Keccak256Hash([]byte(signature)) }

func historyTopics() []any {
	return []any{[]common.Hash{committedTopic, revertedTopic, verifiedTopic, rangeTopic, takenOverTopic}}
}

// Events reads the events of the blocks from to to.
func (c *Contract) Events(ctx context.Context, from, to uint64) (all []history.Event, _ error) {
	err := c.scan(ctx, query{from: from, to: to, topics: historyTopics()}, func(logs []types.Log) (bool, error) {
		events, err := c.eventsIn(logs)
		all = append(all, events...)
		return false, err
	})
	if err != nil {
		return nil, err
	}
	return all, nil
}

// eventsIn returns the events of the history among logs.
func (c *Contract) eventsIn(logs []types.Log) (events []history.Event, _ error) {
	for i := range logs {
		log := &logs[i]
		e, err := c.eventOf(log)
		if err != nil {
			return nil, fmt.Errorf("read the events of block %d: %w", log.BlockNumber, err)
		}
		if e.TxHash, e.Block, e.BlockHash = log.TxHash, log.BlockNumber, log.BlockHash; e.Kind != 0 {
			events = append(events, e)
		}
	}
	return events, nil
}

// eventOf decodes a log, without its place. The kind is 0 for any other event than those of the history.
func (c *Contract) eventOf(log *types.Log) (e history.Event, _ error) {
	switch log.Topics[0] {
	case committedTopic:
		x, err := c.binding.UnpackBatchCommittedEvent(log)
		if err != nil {
			return e, err
		}
		e.Kind, e.Number, e.HeaderHash, e.PostRoot = history.Committed, x.Number, x.HeaderHash, x.PostRoot
		r := x.Ref
		e.Ref = cursor.Ref{Provider: r.Provider, Codec: r.Codec, Commitment: r.Commitment, Bytes: r.Size, Extra: r.Extra}
	case revertedTopic:
		x, err := c.binding.UnpackBatchRevertedEvent(log)
		if err != nil {
			return e, err
		}
		e.Kind, e.Number, e.HeaderHash = history.Reverted, x.Number, x.HeaderHash
	case verifiedTopic:
		x, err := c.binding.UnpackBatchVerifiedEvent(log)
		if err != nil {
			return e, err
		}
		e.Kind, e.First, e.Number, e.HeaderHash = history.Verified, x.Number, x.Number, x.HeaderHash
	case rangeTopic:
		x, err := binding2().UnpackRangeVerifiedEvent(log)
		if err != nil {
			return e, err
		}
		e.Kind, e.First, e.Number, e.HeaderHash = history.Verified, x.First, x.Last, x.HeaderHash
	case takenOverTopic:
		x, err := c.binding.UnpackTakenOverEvent(log)
		if err != nil {
			return e, err
		}
		e.Kind, e.Number, e.HeaderHash, e.From, e.To = history.TakenOver, x.LastCommitted, x.HeaderHash, x.From, x.To
	}
	return e, nil
}

func commitEvents(logs []history.Log) []CommitEvent {
	events := make([]CommitEvent, len(logs))
	for i := range logs {
		events[i] = CommitEvent(logs[i])
	}
	return events
}
