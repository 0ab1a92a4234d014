package counterpart

import (
	"errors"
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// Conditions are what a busy proof-of-stake network adds to a development chain.
type Conditions struct {
	// MissEvery makes every so many slots pass without a block; 0 misses none.
	MissEvery uint64
	// Epoch is the number of blocks by which the safe and the finalized block jump; 0 moves them with every block.
	Epoch uint64
	// FinalityStalls keeps both where they are.
	FinalityStalls bool
	// CrowdTip, if set, fills every block with transactions of this tip, in wei. The last development account pays.
	CrowdTip *big.Int
}

// SetConditions changes the conditions of a chain of geth, from its next block on.
func SetConditions(chain Chain, conditions Conditions) error {
	g, ok := chain.(*geth)
	if !ok {
		return ErrCannot
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.conditions = conditions
	return nil
}

// propose is Mine for the blocks that come at intervals.
func (c *consensus) propose(n int) (embedded.Block, error) {
	c.mu.Lock()
	c.slots++
	missed := c.conditions.MissEvery > 0 && c.slots%c.conditions.MissEvery == 0
	c.mu.Unlock()
	if missed {
		return c.Head(), nil
	}
	return c.Mine(n)
}

// crowd tops the pool up to transactions that use all gas of the next block.
func (c *consensus) crowd() error {
	if c.conditions.CrowdTip == nil {
		return nil
	}
	const payer, parts, invalidInstruction = embedded.DevKeys - 1, 20, 0xfe
	var head struct{ GasLimit hexutil.Uint64 }
	var mined, next hexutil.Uint64
	account := common.Address(embedded.DevAddress(payer))
	err := errors.Join(c.call(&head, "eth_getBlockByNumber", "latest", false),
		c.call(&mined, "eth_getTransactionCount", account, "latest"),
		c.call(&next, "eth_getTransactionCount", account, "pending"))
	secret, signer := embedded.DevKey(payer), types.LatestSignerForChainID(new(big.Int).SetUint64(c.cfg.ChainID))
	for gas := uint64(head.GasLimit) / parts; next < mined+parts && err == nil; next++ {
		raw, _ := types.MustSignNewTx(crypto.ToECDSAUnsafe(secret[:]), signer, &types.DynamicFeeTx{
			Nonce: uint64(next), Gas: gas, Data: []byte{invalidInstruction},
			GasTipCap: c.conditions.CrowdTip, GasFeeCap: new(big.Int).SetUint64(params.Ether / gas),
		}).MarshalBinary()
		err = c.call(nil, "eth_sendRawTransaction", hexutil.Bytes(raw))
	}
	return err
}
