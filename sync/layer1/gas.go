package layer1

// A node can estimate an anchor only when those before it are in the chain, and a fork may come while it is in flight.
// Unused gas costs nothing. So an anchor's limit is an allowance that is enough under Osaka and Amsterdam, and the
// node's estimate raises it when a rehearsal runs out of gas.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

const (
	gasBase     = 200_000
	gasFirst    = 400_000 // the first commit fills four more storage slots
	gasPerBatch = 150_000
	gasPerProof = 500_000
	gasPerByte  = 64 // the floor price of call data under Amsterdam (EIP-7976)

	// The most for one transaction. Under Amsterdam, new storage does not count towards EIP-7825's limit. The second
	// figure is enough for the longest commit, and below the limits of a block and of a node's eth_call.
	gasMost          = 1 << 24
	gasMostAmsterdam = 45_000_000
)

// allowance is the gas for a transaction with so many batches or proofs, and so many bytes of call data.
func allowance(each, count, bytes int) uint64 { return uint64(gasBase + each*count + gasPerByte*bytes) }

// Rehearse executes an anchor without sending it. It returns its gas limit, which it raises if that is too low.
func (c *Contract) Rehearse(ctx context.Context, from [20]byte, anchor Content) (limit uint64, err error) {
	call := anchor.args(from)
	call.Gas = hexutil.Uint64(anchor.Gas)
	if err = c.client.callWith(ctx, call, Latest); failedInEVM(err) {
		// A verifier that runs out of gas looks like one that refuses the proof. Only the estimate tells them apart.
		call.Gas = 0
		if needed, failed := c.client.estimateCall(ctx, call); failed == nil && needed > anchor.Gas {
			if limit, failed = c.client.WithinChainLimit(ctx, needed+needed/4); failed == nil && needed <= limit {
				return limit, nil
			}
		}
	}
	if err != nil {
		return 0, fmt.Errorf("rehearse with %d gas: %w", anchor.Gas, c.decodeRevert(err))
	}
	return anchor.Gas, nil
}

// WithinChainLimit lowers gas to the most that one transaction may have.
func (c *Client) WithinChainLimit(ctx context.Context, gas uint64) (uint64, error) {
	if gas <= gasMost {
		return gas, nil
	}
	fork, err := c.Fork(ctx, Latest)
	if fork == cost.Amsterdam {
		return min(gas, gasMostAmsterdam), nil
	}
	return gasMost, err
}
