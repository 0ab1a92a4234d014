package layer1

// The facts about a batch that the contract holds are checked against the header hash that it stores. The submitter's account
// comes from the transaction in the canonical block.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/accounts/abi/bind/v2"
	"github.com/ethereum/go-ethereum/core/types"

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

// VerificationOf returns where an inspected batch was verified: the newest event with its header hash.
func (c *Contract) VerificationOf(ctx context.Context, seen Inspection) (VerifyEvent, error) {
	if !seen.Verified() {
		return VerifyEvent{}, fmt.Errorf("verification of batch %d: L1 is at %d", seen.Number, seen.State.LastVerified)
	}
	m := markReader{of: func(state contract.InspectOutput) mark {
		return mark{number: min(state.State.LastVerified, seen.Number)}
	}}
	log, err := searchBackwards(ctx, c, seen, "verification", m, func(logs []types.Log) (types.Log, bool, error) {
		for i := range slices.Backward(logs) {
			e, err := c.binding.UnpackBatchVerifiedEvent(&logs[i])
			if errors.Is(err, bind.ErrEventSignatureMismatch) {
				continue
			}
			if err != nil || e.HeaderHash == seen.HeaderHash {
				return logs[i], err == nil, err
			}
		}
		return types.Log{}, false, nil
	})
	if err != nil {
		return VerifyEvent{}, err
	}
	block, err := c.client.canonical(ctx, log.BlockNumber, log.BlockHash)
	if err != nil {
		return VerifyEvent{}, err
	}
	return VerifyEvent{TxHash: log.TxHash, Block: block.Ref()}, nil
}
