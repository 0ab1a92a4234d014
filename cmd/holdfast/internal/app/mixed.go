package app

// A user who writes one amount with its symbol may think that all numbers of the command are whole units:
// `sell 10ETH --price 60000` would offer ether for 0.06 USDC. So a command refuses amounts of both forms, and a bare
// amount next to the symbol of an asset or a market.

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

// CheckUnmixed refuses two amounts of which only one has a unit. 0 is the same in every unit.
func CheckUnmixed(x, y units.Amount) error {
	if x.IsBase() {
		x, y = y, x
	}
	if x.Symbol() == "" || x.IsZero() || !y.IsBase() || !y.Typed() || y.IsZero() {
		return nil
	}
	return exitcode.Usagef("%s has a unit, and %s has none: write every amount with its symbol, "+
		"or every amount in base units", x, y)
}

// checkBare refuses a typed amount in base units, if the command has named an asset or a market by its symbol.
func (a *App) checkBare(x units.Amount, n uint64, pick func(units.Catalog) units.Asset) error {
	if !a.usesSymbols || !x.IsBase() || !x.Typed() || n == 0 {
		return nil
	}
	asset := pick(a.Known())
	if asset.Symbol == "" || asset.Decimals == 0 {
		return nil // it has no other form, or both mean the same
	}
	return exitcode.Usagef("%d has no unit, although the command has a symbol: write %s for whole units, "+
		"or %s for base units; only ids go with bare amounts", n, asset.WithSymbol(fmt.Sprint(n)), asset.Worth(n))
}
