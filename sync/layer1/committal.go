package layer1

// The facts about a batch that the contract holds are checked against the header hash that it stores. The submitter's account
// comes from the transaction in the canonical block.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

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
	event, err := c.Hinted(nil).CommitOf(ctx, seen) // only the newest commit says who committed, and when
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

// VerifyEvent is where a batch was verified.
type VerifyEvent struct {
	TxHash [32]byte
	Block  cursor.BlockRef
}

// VerificationOf returns where an inspected batch was verified, alone or in a range.
func (c *Contract) VerificationOf(ctx context.Context, seen Inspection) (VerifyEvent, error) {
	if !seen.Verified() {
		return VerifyEvent{}, fmt.Errorf("verification of batch %d: L1 is at %d", seen.Number, seen.State.LastVerified)
	}
	terms, err := c.Terms(ctx, seen.Block.View())
	if err != nil {
		return VerifyEvent{}, err
	}
	topics := ofBatch(seen.Number)
	if terms.Version >= ContractVersion2 { // no topic names a batch in the middle of a range
		topics = []any{verifyTopics()}
	}
	m := markReader{of: func(state contract.InspectOutput) mark {
		return mark{number: min(state.State.LastVerified, seen.Number)}
	}}
	log, err := searchBackwards(ctx, c, seen, "verification", topics, m, func(logs []types.Log) (types.Log, bool, error) {
		for i := range slices.Backward(logs) {
			if found, failed := c.verifies(&logs[i], seen); found || failed != nil {
				return logs[i], found, failed
			}
		}
		return types.Log{}, false, nil
	})
	if err != nil {
		return VerifyEvent{}, err
	}
	block, err := c.client.blockOf(ctx, seen.Block.Ref(), log.BlockNumber, log.BlockHash)
	if err != nil {
		return VerifyEvent{}, err
	}
	return VerifyEvent{TxHash: log.TxHash, Block: block.Ref()}, nil
}

// verifies says whether a log is the event of an inspected batch's verification. A batch is verified only once.
func (c *Contract) verifies(log *types.Log, seen Inspection) (bool, error) {
	if e, err := binding2().UnpackRangeVerifiedEvent(log); !errors.Is(err, bind.ErrEventSignatureMismatch) {
		return err == nil && e.First <= seen.Number && seen.Number <= e.Last, err
	}
	if e, err := c.binding.UnpackBatchVerifiedEvent(log); !errors.Is(err, bind.ErrEventSignatureMismatch) {
		return err == nil && e.HeaderHash == seen.HeaderHash, err
	}
	return false, nil
}

// verifyTopics selects the events of verifications.
func verifyTopics() []common.Hash {
	return []common.Hash{
		crypto.Keccak256Hash([]byte("BatchVerified(uint64,bytes32,bytes32)")),
		crypto.Keccak256Hash([]byte("RangeVerified(uint64,uint64,bytes32,bytes32)")),
	}
}

// VerifiedAt returns the last batch that was verified at an ancestor of an inspected block. Ordinary nodes lack the
// state of the finalized block while finality stalls. The newest verification up to that block then gives the answer,
// which a missing log can only make too low.
func (c *Contract) VerifiedAt(ctx context.Context, old Block, seen Inspection) (verified uint64, _ error) {
	created, err := c.createdBlock(ctx, seen.Block)
	if err != nil || old.Number < created || seen.State.LastVerified == 0 {
		return 0, err
	}
	then, err := c.Inspect(ctx, 0, old.View())
	if !refusal(err) && !is[*QuorumError](err) {
		return min(then.State.LastVerified, seen.State.LastVerified), err
	}
	q := query{from: created, to: old.Number, newestFirst: true, topics: []any{verifyTopics()}}
	err = c.scan(ctx, q, func(logs []types.Log) (bool, error) {
		for i := range logs {
			if many, other := binding2().UnpackRangeVerifiedEvent(&logs[i]); other == nil {
				verified = many.Last
			} else if one, other := c.binding.UnpackBatchVerifiedEvent(&logs[i]); other == nil {
				verified = one.Number
			}
		}
		return verified > 0, nil
	})
	return min(verified, seen.State.LastVerified), err
}
