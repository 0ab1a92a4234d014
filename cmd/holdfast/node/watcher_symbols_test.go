package node

import (
	"maps"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

func TestATokenCannotTakeAnothersSymbol(t *testing.T) {
	assets := []solvency.Asset{{ID: 99}} // ether, but not listed
	stated := map[[20]byte]string{}
	for i, symbol := range []string{etherSymbol, "DAI", "eth", "USDC", "usdc", "", "A\u202eB"} {
		token := [20]byte{byte(i)}
		assets, stated[token] = append(assets, solvency.Asset{ID: uint32(i + 1), Listed: true, Token: token}), symbol
	}
	if got := distinctSymbols(assets, stated); !maps.Equal(got, map[uint32]string{1: "ETH", 2: "DAI"}) {
		t.Errorf("the symbols are %v", got)
	}
}
