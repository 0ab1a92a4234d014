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

// stockedAtOnce is how many transactions are in flight together.
const stockedAtOnce = 64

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
	nonce, err := c.client.freeNonce(ctx, owner.Address())
	if err != nil {
		return nil, err
	}
	tokens, holdfast, binding := map[uint32][20]byte{}, common.Address(c.address), contract.NewDevelopmentToken()
	code := common.FromHex(contract.DevelopmentTokenMetaData.Bin)
	var create, list, fund []Content
	for i, a := range assets {
		token, supply := crypto.CreateAddress(owner.Address(), nonce+uint64(i)), new(big.Int).SetUint64(a.Supply)
		tokens[a.Asset] = token
		arguments := binding.PackConstructor(a.Decimals, supply, holdfast)
		create = append(create, callOf(nil, nil, slices.Concat(code, arguments)))
		list = append(list, callOf(&holdfast, nil, c.binding.PackListToken(a.Asset, token, 0)))
		if a.Supply > 0 {
			fund = append(fund, callOf(&holdfast, nil, c.binding.PackFundToken(token, supply, 0)))
		}
		for _, holder := range a.Holders { // before the funding, after which a mint to the owner would cost far more
			list = append(list, callOf(&token, nil, binding.PackMint(holder, new(big.Int).SetUint64(a.Held))))
		}
	}
	// A node can estimate a step only when the one before it is in the chain.
	for _, step := range []struct {
		name  string
		calls []Content
	}{{"create", create}, {"list", list}, {"fund", fund}} {
		for calls := range slices.Chunk(step.calls, stockedAtOnce) {
			if err = c.client.transactTogether(ctx, owner, nonce, calls); err != nil {
				return nil, fmt.Errorf("%s development tokens: %w", step.name, err)
			}
			nonce += uint64(len(calls))
		}
	}
	return tokens, nil
}

// transactTogether sends calls that do not need each other, from a nonce on. Each is estimated without the others,
// which can make it cost more: every eighth listing fills a new storage slot. Unused gas is free, so each gets twice
// its estimate.
func (c *Client) transactTogether(ctx context.Context, signer Signer, nonce uint64, calls []Content) error {
	all := make([]*single, len(calls))
	for i, call := range calls {
		gas, err := c.estimateCall(ctx, call.args(signer.Address()))
		if err != nil {
			return err
		}
		call.Gas = 2 * gas
		all[i] = &single{client: c, signer: signer, call: call, nonce: nonce + uint64(i)}
	}
	return transactAll(ctx, all)
}
