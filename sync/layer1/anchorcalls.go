package layer1

import (
	"context"
	"errors"
	"fmt"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// CommitCall returns the transaction that commits consecutive batches with a cargo. Its gas is an allowance (gas.go).
func (c *Contract) CommitCall(epoch uint64, headers []batch.Header, cargo da.Cargo) (Content, error) {
	data, err := c.commitData(epoch, headers, cargo.Refs)
	if err != nil {
		return Content{}, err
	}
	data = append(data, cargo.Tail...)
	call := Content{To: c.address, Data: data, Gas: allowance(gasPerBatch, len(headers), len(data))}
	if headers[0].Number == 1 {
		call.Gas += gasFirst
	}
	for _, h := range cargo.Hashes {
		call.Hashes = append(call.Hashes, h)
	}
	return call, nil
}

// VerifyCall returns the transaction that verifies consecutive batches, with one proof for each.
func (c *Contract) VerifyCall(headers []batch.Header, proofs [][]byte) (Content, error) {
	data, err := c.verifyData(headers, proofs)
	return Content{To: c.address, Data: data, Gas: allowance(gasPerProof, len(proofs), len(data))}, err
}

// VerifyRangeCall returns the transaction that verifies consecutive batches by one proof. It needs contract version 2.
func (c *Contract) VerifyRangeCall(headers []batch.Header, proof []byte) (Content, error) {
	packed, err := packHeaders(headers)
	if err != nil {
		return Content{}, fmt.Errorf("L1 verification: %w", err)
	}
	data := binding2().PackVerifyRange(packed[len(packed)-1], proof)
	return Content{To: c.address, Data: data, Gas: allowance(gasPerProof, 1, len(data))}, nil
}

// WhyFailed repeats a failed transaction as a call on the block before its own, because a receipt does not have the
// contract's custom error. The result is a hint: earlier transactions of the same block may have changed the state.
func (c *Contract) WhyFailed(ctx context.Context, raw []byte, from [20]byte, block uint64) string {
	const unknown = "status 0"
	var tx types.Transaction
	if err := tx.UnmarshalBinary(raw); err != nil || tx.To() == nil || block == 0 {
		return unknown
	}
	err := c.client.callWith(ctx, ContentOf(&tx).args(from), AtNumber(block-1))
	if revert, ok := errors.AsType[*RevertError](c.decodeRevert(err)); ok {
		return unknown + ": " + revert.Error()
	}
	return unknown
}

// commitData is the call data of a commit.
func (c *Contract) commitData(epoch uint64, headers []batch.Header, refs []cursor.Ref) ([]byte, error) {
	if len(headers) != len(refs) {
		return nil, fmt.Errorf("L1 commit of %d headers with %d DA references", len(headers), len(refs))
	}
	hs, err := packHeaders(headers)
	if err != nil {
		return nil, fmt.Errorf("L1 commit: %w", err)
	}
	rs := make([]contract.DaRef, len(refs))
	for i := range refs {
		rs[i] = contract.DaRef{
			Provider: refs[i].Provider, Codec: refs[i].Codec, Commitment: refs[i].Commitment,
			Size: refs[i].Bytes, Extra: refs[i].Extra,
		}
	}
	return c.binding.TryPackCommitBatches(epoch, hs, rs)
}

// verifyData is the call data of a verification.
func (c *Contract) verifyData(headers []batch.Header, proofs [][]byte) ([]byte, error) {
	if len(headers) != len(proofs) {
		return nil, fmt.Errorf("L1 verification of %d batches with %d proofs", len(headers), len(proofs))
	}
	hs, err := packHeaders(headers)
	if err != nil {
		return nil, fmt.Errorf("L1 verification: %w", err)
	}
	return c.binding.TryPackVerifyBatches(headers[0].Number, hs, proofs)
}

func packHeaders(headers []batch.Header) ([][]byte, error) {
	if len(headers) == 0 {
		return nil, errors.New("no headers")
	}
	hs := make([][]byte, len(headers))
	for i := range headers {
		if err := headers[i].Validate(); err != nil {
			return nil, fmt.Errorf("batch %d: %w", headers[i].Number, err)
		}
		hs[i] = headers[i].Append(nil)
	}
	return hs, nil
}
