package layer1

// The work of an anchor is read from its signed transaction, which the cursor holds. So every replica finds the same,
// before the send and after the receipt.

import (
	"context"
	"errors"
	"fmt"
	"math/big"

	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// EstimateAnchor estimates an [AnchorWork] on contract version 1, at Amsterdam's prices. cost.PerMille compares the
// estimate with a receipt.
func EstimateAnchor(kind cursor.Kind, first uint64, batches int, raw []byte) (cost.Estimate, error) {
	work, err := AnchorWork(kind, first, batches, raw, ContractVersion1)
	if err != nil {
		return cost.Estimate{}, err
	}
	return cost.Model{}.Estimate(work), nil
}

// AnchorWork returns the work of the signed transaction raw, which anchors so many batches from batch first on.
func AnchorWork(kind cursor.Kind, first uint64, batches int, raw []byte, contractVersion uint32) (cost.Work, error) {
	var tx types.Transaction
	if err := tx.UnmarshalBinary(raw); err != nil {
		return cost.Work{}, fmt.Errorf("estimate anchor: %w", err)
	}
	switch kind {
	case cursor.Commit:
		work := cost.CommitWork(tx.Data(), batches, len(tx.BlobHashes()))
		if first == 1 {
			headers, _ := headersIn(minedTx{input: tx.Data()}) // without them, the genesis counts as empty
			work = work.FirstCommit(len(headers) > 0 && headers[0].PreRoot != [32]byte{})
		}
		return work, nil
	case cursor.Verify:
		proofs, err := proofsIn(tx.Data())
		if err != nil {
			return cost.Work{}, fmt.Errorf("estimate anchor: %w", err)
		}
		return cost.VerifyWork(tx.Data(), proofs, contractVersion), nil
	default:
		return cost.Work{}, fmt.Errorf("estimate anchor: unknown kind %d", kind)
	}
}

// proofsIn returns the proofs in the call data of a verification: one for each batch, or one for their range.
func proofsIn(data []byte) ([][]byte, error) {
	if proof, err := argumentOf[[]byte](&contract.Holdfast2MetaData, "verifyRange", 1, data); err == nil {
		return [][]byte{proof}, nil
	}
	return argumentOf[[][]byte](&contract.HoldfastMetaData, "verifyBatches", 2, data)
}

// Fees are the prices of recent blocks, the oldest first, in wei per gas. The last ones are those of the next block. If the node
// keeps no history, there is only one of each.
type Fees struct {
	Base []*big.Int
	Blob []*big.Int
	Tip  *big.Int // gets a transaction into the next blocks
}

// Next returns the prices of the next block.
func (f Fees) Next() cost.Prices {
	return cost.Prices{BaseFee: f.Base[len(f.Base)-1], Tip: f.Tip, BlobFee: f.Blob[len(f.Blob)-1]}
}

// maxFeeBlocks is a number of blocks for which every node that keeps a history states the fees.
const maxFeeBlocks = 1024

// Fees reads the prices of the newest blocks, 1 to 1024 of them, and of the next one.
func (c *Client) Fees(ctx context.Context, blocks int) (Fees, error) {
	if blocks < 1 || blocks > maxFeeBlocks {
		return Fees{}, fmt.Errorf("read fees of %d blocks, 1 to %d are possible", blocks, maxFeeBlocks)
	}
	var raw struct {
		Base []*hexutil.Big `json:"baseFeePerGas"`
		Blob []*hexutil.Big `json:"baseFeePerBlobGas"`
	}
	latest, tip, _, err := c.Market(ctx)
	if err != nil {
		return Fees{}, err
	}
	err = c.router.call(ctx, &raw, "eth_feeHistory", hexutil.Uint64(blocks), string(Latest), []int{})
	switch {
	case IsAnswer(err): // a node may lack the method; the latest block's base fee is the nearest to the next one's
		raw.Base = []*hexutil.Big{(*hexutil.Big)(latest)}
	case err != nil:
		return Fees{}, fmt.Errorf("read fees: %w", err)
	}
	if len(raw.Blob) == 0 {
		next, failed := c.BlobBaseFee(ctx)
		if failed != nil {
			return Fees{}, failed
		}
		raw.Blob = []*hexutil.Big{(*hexutil.Big)(next)}
	}
	base, err := integers(raw.Base)
	if err != nil {
		return Fees{}, fmt.Errorf("read fees: %w", err)
	}
	blob, err := integers(raw.Blob)
	if err != nil {
		return Fees{}, fmt.Errorf("read fees: %w", err)
	}
	return Fees{Base: base, Blob: blob, Tip: tip}, nil
}

// integers converts a list of fees, which must have at least one.
func integers(raw []*hexutil.Big) ([]*big.Int, error) {
	if len(raw) == 0 || len(raw) > maxFeeBlocks+1 {
		return nil, errors.Join(fmt.Errorf("%d fees", len(raw)), errMalformedAnswer)
	}
	out := make([]*big.Int, len(raw))
	for i, r := range raw {
		if r == nil {
			return nil, errMalformedAnswer
		}
		out[i] = r.ToInt()
	}
	return out, nil
}
