package layer1

// A node can estimate an anchor only when those before it are in the chain, and a fork may come while it is in flight.
// Unused gas costs nothing. So an anchor's limit is an allowance that is enough under Osaka and Amsterdam, and the
// node's estimate raises it when a rehearsal runs out of gas.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

const (
	gasBase     = 200_000
	gasFirst    = 400_000 // the first commit fills four more storage slots
	gasPerBatch = 150_000
	gasPerProof = 500_000
	gasPerByte  = 64     // the floor price of call data under Amsterdam (EIP-7976)
	gasCancel   = 21_000 // a transaction to oneself runs no code, and Amsterdam made it cheaper

	// The most for one transaction. Under Amsterdam, new storage does not count towards EIP-7825's limit. The second
	// figure is enough for the longest commit, and below the limits of a block and of a node's eth_call.
	gasMost          = 1 << 24
	gasMostAmsterdam = 45_000_000
)

// allowance is the gas for a transaction with so many batches or proofs, and so many bytes of call data.
func allowance(each, count, bytes int) uint64 { return uint64(gasBase + each*count + gasPerByte*bytes) }

// gasLimit returns the limit for content whose gas is its allowance. If rehearse is set, all earlier anchors must be in
// the chain. The call is then executed without sending it, so that a definite refusal costs neither an intent nor gas.
func (m *TxManager) gasLimit(ctx context.Context, c content, rehearse bool) (uint64, error) {
	limit, err := m.client.withinChainLimit(ctx, c.gas*max(m.stretch, 1000)/1000)
	if err != nil || !rehearse {
		return limit, err
	}
	from := common.Address(m.signer.Address())
	call := callArgs{From: &from, To: &c.to, Gas: hexutil.Uint64(limit), Data: c.data, BlobHashes: c.hashes}
	if err = m.client.callWith(ctx, call, Latest); failedInEVM(err) {
		// A verifier that runs out of gas looks like one that refuses the proof. Only the estimate tells them apart.
		call.Gas = 0
		if needed, failed := m.client.estimateCall(ctx, call); failed == nil && needed > limit {
			if limit, failed = m.client.withinChainLimit(ctx, needed+needed/4); failed == nil && needed <= limit {
				m.stretch = cost.PerMille(limit, c.gas)
				return limit, nil
			}
		}
	}
	if err != nil {
		return 0, fmt.Errorf("rehearse with %d gas: %w", limit, m.contract.decodeRevert(err))
	}
	return limit, nil
}

func (c *Client) withinChainLimit(ctx context.Context, gas uint64) (uint64, error) {
	if gas <= gasMost {
		return gas, nil
	}
	fork, err := c.Fork(ctx, Latest)
	if fork == cost.Amsterdam {
		return min(gas, gasMostAmsterdam), nil
	}
	return gasMost, err
}
