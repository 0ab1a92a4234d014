package layer1_test

import (
	"context"
	"math/big"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The contract keeps eight listed assets in a storage slot. So the ninth listing costs more than its estimate, which is
// made while the contract has one asset. The owner is a holder too, and funding takes all its other tokens.
func TestDevelopmentAssetsAreStocked(t *testing.T) {
	t.Parallel()
	eachFork(t, func(t *testing.T, fork cost.Fork) {
		t.Helper()
		r := newRigFor(t, configFor(t, fork), layer1.ContractVersion2)
		c, holder := layer1.NewContract(r.client, r.contract), embedded.DevAddress(ownerKey)
		var assets []layer1.DevelopmentAsset
		for asset := range uint32(9) {
			assets = append(assets, layer1.DevelopmentAsset{
				Asset: asset + 1, Supply: 100, Holders: [][20]byte{holder}, Held: 7,
			})
		}
		var tokens map[uint32][20]byte
		for _, some := range [][]layer1.DevelopmentAsset{assets[:1], assets[1:]} {
			whileMining(t, r.chain, func(ctx context.Context) (err error) {
				tokens, err = c.StockDevelopmentAssets(ctx, devSigner(t, ownerKey), some)
				return err
			})
		}
		for _, a := range assets[1:] {
			for account, want := range map[[20]byte]int64{r.contract: 100, holder: 7} {
				call := contract.NewDevelopmentToken().PackBalanceOf(account)
				out, err := r.client.Call(t.Context(), tokens[a.Asset], call, layer1.Latest)
				if got := new(big.Int).SetBytes(out); err != nil || got.Int64() != want {
					t.Errorf("asset %d: account %x has %s, want %d: %v", a.Asset, account, got, want, err)
				}
			}
		}
	})
}
