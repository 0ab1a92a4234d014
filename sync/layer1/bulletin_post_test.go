package layer1_test

import (
	"bytes"
	"context"
	"testing"

	"github.com/ethereum/go-ethereum/ethclient"
	"github.com/ethereum/go-ethereum/rpc"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
	"github.com/holdfast-rollup/holdfast/sync/layer1/counterpart"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// The estimate of a checkpoint is within 10 % of what its transactions use. The first one creates the bulletin too.
func TestPostingEstimates(t *testing.T) {
	t.Parallel()
	eachFork(t, func(t *testing.T, fork cost.Fork) {
		t.Helper()
		r := newRigOn(t, configFor(t, fork))
		skipOn(t, r.chain, "this L1 lacks the CREATE2 factory", counterpart.Anvil)
		c := layer1.NewContract(r.client, r.contract)
		for i, shape := range []struct {
			bytes int
			blobs bool
		}{
			{1000, false},
			{1000, false},
			{30_000, false},
			{450_000, false},
			{1000, true},
			{da.MaxBlobs*da.BlobCapacity + 1, true},
		} {
			p := &layer1.Posting{Batch: uint64(i + 1), Data: bytes.Repeat([]byte{1}, shape.bytes), Blobs: shape.blobs}
			got, err := c.EstimatePost(t.Context(), embedded.DevAddress(ownerKey), p)
			if err != nil {
				t.Fatal(err)
			}
			before := r.chain.Head().Number
			whileMining(t, r.chain, func(ctx context.Context) error {
				return c.Post(ctx, devSigner(t, ownerKey), p, func(int, layer1.Receipt) {})
			})
			used := usedSince(t, r.chain, before)
			t.Logf("%+v: estimated %+v, used %+v", shape, got, used)
			if ratio := cost.PerMille(got.Gas, used.Gas); ratio < 900 || ratio > 1100 || got.BlobGas != used.BlobGas {
				t.Errorf("%+v: the estimate is %d per mille of the gas used", shape, ratio)
			}
			r.mine(1) // geth's plain pool releases the account a moment after its block
		}
	})
}

// usedSince sums the receipts of all blocks after this one.
func usedSince(t *testing.T, chain counterpart.Chain, block uint64) (used cost.Estimate) {
	t.Helper()
	eth, err := ethclient.Dial(chain.URL())
	if err != nil {
		t.Fatal(err)
	}
	defer eth.Close()
	for n := block + 1; n <= chain.Head().Number; n++ {
		receipts, err := eth.BlockReceipts(t.Context(), rpc.BlockNumberOrHashWithNumber(rpc.BlockNumber(n)))
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range receipts {
			used.Gas, used.BlobGas = used.Gas+r.GasUsed, used.BlobGas+r.BlobGasUsed
		}
	}
	return used
}
