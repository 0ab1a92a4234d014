package app

// A user who writes one amount with its symbol may think that all numbers of the command are whole units:
// `sell 10ETH --price 60000` would offer ether for 0.06 USDC. So a command refuses amounts of both forms. If only an
// asset or a market is named by its symbol, the command says how it read a bare amount, whichever comes first.

import (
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

// bareAmount is an amount that was typed in base units.
type bareAmount struct {
	amount uint64
	pick   func(units.Catalog) units.Asset
}

// noteSymbol records that a symbol was found in the catalog.
func (a *App) noteSymbol() {
	a.usesSymbols = true
	for _, x := range a.bare {
		a.noteBare(x)
	}
	a.bare = nil
}

// noteBare explains an amount, or keeps it until the command reads a symbol.
func (a *App) noteBare(x bareAmount) {
	if !a.usesSymbols {
		a.bare = append(a.bare, x)
	} else if asset := x.pick(a.Known()); asset.Decimals > 0 {
		a.Progress("%d has no symbol, so it is read as base units: %s", x.amount, asset.Worth(x.amount))
	}
}
