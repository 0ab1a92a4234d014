package cursor_test

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func TestCheckSymbol(t *testing.T) {
	for _, good := range []string{
		"1INCH", "0G", "ETH", "E", "X", "XRP", "wstETH", "USDC.e", "ETH-USDC", "API3", "OP", "BTC", "E-USD",
	} {
		if err := cursor.CheckSymbol(good); err != nil {
			t.Errorf("%s %v", good, err)
		}
	}
	for _, bad := range []string{
		"", "1", "1e3", "0x1f", "1_0", "e3", "E-3", "E3ETH", "xab", "X_1", "B1", "o7", "-ETH", "ETH-", "ETH.",
		"000ETH", "1.5ETH", "1-ETH",
		"ETH USDC", "ETH/USDC", "ETH,", "\u0415TH", "\u017fOL", "ETH\n", strings.Repeat("A", cursor.MaxSymbolBytes+1),
	} {
		if cursor.CheckSymbol(bad) == nil {
			t.Errorf("%q is accepted", bad)
		}
	}
}

// No digit followed by a symbol is a number in any notation of Go.
func TestNoSymbolContinuesANumber(t *testing.T) {
	const alphabet = "eExXbBoOpP019aF-._"
	var try func(text string)
	try = func(text string) {
		if cursor.CheckSymbol(text) == nil {
			_, notWhole := strconv.ParseUint("0"+text, 0, 64)
			_, notFloat := strconv.ParseFloat("1"+text, 64)
			if notWhole == nil || notFloat == nil {
				t.Errorf("%s is accepted", text)
			}
		}
		for i := 0; i < len(alphabet) && len(text) < 4; i++ {
			try(text + alphabet[i:i+1])
		}
	}
	try("")
}

func TestSymbolsAreUniqueAndBounded(t *testing.T) {
	c := cursor.New()
	empty := c.Append(nil)
	asset, market := cursor.Listing{ID: 1}, cursor.Listing{Market: true, ID: 1}
	name := func(l cursor.Listing, symbol string, accepted bool) {
		t.Helper()
		if err := c.Apply(cursor.Named{Listing: l, Symbol: symbol}, cursor.Context{}); (err == nil) != accepted {
			t.Fatalf("%s as %q: %v", l, symbol, err)
		}
	}
	name(asset, "eth", true)
	name(asset, "", true)
	if !bytes.Equal(c.Append(nil), empty) {
		t.Error("a cursor without symbols has other bytes than before")
	}
	name(market, "ETH-USDC", true)
	name(asset, "eth", true)
	published := c.Clone()
	name(asset, "ETH", true)
	name(market, "Eth", false)
	name(cursor.Listing{ID: 2}, "eTH", false)
	name(cursor.Listing{}, "BTC", false)
	name(asset, "1E3", false)
	decoded, err := cursor.Decode(c.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	got := decoded.Symbol(asset) + " " + decoded.Symbol(market) + " " + published.Symbol(asset)
	if got != "ETH ETH-USDC eth" {
		t.Errorf("symbols are %s", got)
	}
	for id := uint32(2); id < cursor.MaxSymbols; id++ {
		name(cursor.Listing{ID: id}, fmt.Sprint("T", id), true)
	}
	name(cursor.Listing{ID: cursor.MaxSymbols}, "FULL", false)
	name(asset, "WETH", true)
}
