package layer1_test

import (
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/quirk"
)

// Geth shows a receipt a moment before its block is the head. Deploy returns only when the contract can be read at the head.
func TestDeployWaitsForTheHead(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{})
	p := quirk.Before(t, chain.URL())
	genesis := chain.Head()
	receipts, behind := 0, 0
	p.With(quirk.Edited("eth_getTransactionReceipt", func(_ quirk.Request, receipt []byte) []byte {
		if string(receipt) != "null" {
			receipts++
		}
		return receipt
	}))
	p.With(quirk.Instead(func(q quirk.Request) *quirk.Answer {
		if q.Method != "eth_getBlockByNumber" || q.Param(0) != "latest" || receipts == 0 || behind == 3 {
			return nil
		}
		behind++
		return quirk.Result(fmt.Sprintf(`{"number":"0x0","hash":"0x%x","parentHash":"0x%x","timestamp":"0x1"}`, genesis.Hash, [32]byte{}))
	}))
	deploy(t, chain, newClient(t, chain.ChainID(), p.URL))
	if behind != 3 {
		t.Errorf("the head lagged %d times", behind)
	}
}
