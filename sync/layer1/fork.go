package layer1

// The client asks the chain which fork is active, by calls that every node serves. No configuration key states it.

import (
	"context"
	"fmt"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/kzg"
)

// p256Signed is a message hash with a valid signature and its key, as input of the precompile P256VERIFY (EIP-7951). The Osaka
// fork brought that precompile together with cell proofs. From Osaka on the precompile answers 1. Before, the address has no
// code, and the answer is empty.
const p256Signed = "d1580d2df7f24b6f5e2a861eba2918755c3a7246b7068817e349d8adc66a8566" +
	"93db3c05bc0de3bd7c80c531377757362844f804e67828d2ea278fa34b26a194" +
	"7235a6e101ca12d4626c529212fa596f9113f124b3e9022aa590af5635fb1ea5" +
	"43550c4d6989c09ddfc0b05e49c30b57703d30f252e7259197a7058bcc460eb3" +
	"374fcb4a13865181c79bbad22eb5e5a0e087eeaae44a5bccffe1656d0509a531"

// SidecarVersion says which sidecar a blob transaction needs at the latest block: kzg.Version0 before Osaka,
// kzg.Version1 from then on.
func (c *Client) SidecarVersion(ctx context.Context) (byte, error) {
	if c.osaka.Load() && c.HasSlots() { // forks come by time, so no later block is before one
		return kzg.Version1, nil
	}
	p256Verify := [20]byte{18: 1}
	out, err := c.Call(ctx, p256Verify, common.FromHex(p256Signed), Latest)
	switch {
	case err != nil:
		return 0, fmt.Errorf("L1 fork: %w", err)
	case len(out) == 0:
		return kzg.Version0, nil
	case len(out) == 32 && out[31] == 1:
		c.osaka.Store(c.router.quorum > 1)
		return kzg.Version1, nil
	default:
		return 0, fmt.Errorf("L1 fork: address %x answers %x", p256Verify, out)
	}
}

// Fork returns the schedule of gas prices in a block. Amsterdam added the slot number to the header (EIP-7843).
func (c *Client) Fork(ctx context.Context, at Tag) (cost.Fork, error) {
	var header struct {
		Slot *hexutil.Uint64 `json:"slotNumber"`
	}
	if err := c.router.call(ctx, &header, "eth_getBlockByNumber", at.plain(), false); err != nil {
		return cost.Osaka, fmt.Errorf("L1 fork: %w", err)
	}
	if header.Slot != nil {
		return cost.Amsterdam, nil
	}
	return cost.Osaka, nil
}
