package layer1

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

const (
	// stockedAtOnce is for how many assets the transactions are in flight together.
	stockedAtOnce = 16
	// stockGas limits each of them. They cannot be estimated, because each needs the one before it.
	stockGas = 800_000
)

// DevelopmentAsset is an asset that needs a token on a development chain.
type DevelopmentAsset struct {
	Asset    uint32
	Decimals uint8
	Supply   uint64
	Holders  [][20]byte // accounts on L1 that get tokens in addition to Supply
	Held     uint64     // by each of them
}

// StockDevelopmentAssets gives each asset a new token that anybody can mint, lists it with scale 0, and funds the
// contract with the asset's supply. It returns the tokens by asset. The signer is the contract's owner.
func (c *Contract) StockDevelopmentAssets(
	ctx context.Context, owner Signer, assets []DevelopmentAsset,
) (map[uint32][20]byte, error) {
	if !IsDevelopmentChain(c.client.ChainID()) {
		return nil, errors.New("development tokens are only for development chains")
	}
	tokens, holdfast := map[uint32][20]byte{}, common.Address(c.address)
	for some := range slices.Chunk(assets, stockedAtOnce) {
		nonce, err := c.client.freeNonce(ctx, owner.Address())
		if err != nil {
			return nil, err
		}
		var calls []*single
		add := func(to *common.Address, data []byte) {
			call := callOf(to, nil, data)
			call.gas = stockGas
			calls = append(calls, &single{client: c.client, signer: owner, call: call, nonce: nonce})
			nonce++
		}
		for _, a := range some {
			token, supply := crypto.CreateAddress(owner.Address(), nonce), new(big.Int).SetUint64(a.Supply)
			tokens[a.Asset] = token
			add(nil, append(common.FromHex(contract.DevelopmentTokenMetaData.Bin),
				contract.NewDevelopmentToken().PackConstructor(a.Decimals, supply, holdfast)...))
			add(&holdfast, c.binding.PackListToken(a.Asset, token, 0))
			if a.Supply > 0 {
				add(&holdfast, c.binding.PackFundToken(token, supply, 0))
			}
			for _, holder := range a.Holders {
				add(&token, contract.NewDevelopmentToken().PackMint(holder, new(big.Int).SetUint64(a.Held)))
			}
		}
		if err = transactAll(ctx, calls); err != nil {
			return nil, fmt.Errorf("list and fund development tokens: %w", err)
		}
	}
	return tokens, nil
}
