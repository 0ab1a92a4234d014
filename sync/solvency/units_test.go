package solvency

import (
	"math/big"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func TestOnlyASymbolDeclaresALargerUnit(t *testing.T) {
	for _, c := range []struct {
		symbol  string
		unnamed bool
		scale   uint8 // of a token with 18 decimals, whose asset has 4
		want    Finding
	}{
		{"PEPE", false, 14, Solvent},
		{"PEPE", false, 17, Mismatch},
		{"1000PEPE", false, 17, Solvent},
		{"1000SATS", false, 14, Solvent},
		{"1000PEPE", false, 20, Mismatch},
		{"1000000PEPE", false, 20, Solvent},
		{"10000PEPE", false, 18, Mismatch},
		{"", true, 17, Solvent},
		{"", true, 16, Mismatch},
		{"", true, 11, Mismatch},
	} {
		listed := &layer1.Reserve{Decimals: 18, HasDecimals: true}
		listed.Open, listed.Scale = true, c.scale
		var a Asset
		judge(&a, registries{own: &state.Asset{Decimals: 4}, reserve: listed, symbol: c.symbol, unnamed: c.unnamed})
		if a.Finding != c.want {
			t.Errorf("%+v: %s: %s", c, a.Finding, a.Detail)
		}
	}
}

func TestTheContractMustHoldATokensSupply(t *testing.T) {
	shib := big.NewInt(999e12)
	for _, c := range []struct {
		decimals uint8
		supply   *big.Int
		want     string
	}{
		{10, nil, ""},
		{11, nil, "more than 92233720 tokens; choose at most 10"},
		{3, shib, ""},
		{9, shib, "more than 9223372036 tokens, of the 999000000000000 that exist; choose at most 3"},
		{12, big.NewInt(36_000), ""},
	} {
		if got := Cramped(c.decimals, c.supply); !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
