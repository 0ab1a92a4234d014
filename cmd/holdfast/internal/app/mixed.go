package app

// A user who writes one symbol may think that all numbers of the command are whole units. So a command that mixes
// symbols and bare amounts says how it read the latter, whichever comes first.

import "github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"

// bareAmount is an amount that was typed in base units.
type bareAmount struct {
	amount uint64
	pick   func(units.Catalog) units.Asset
}

// UsesSymbols reports whether an asset, a market or an amount that the command has read so far had a symbol.
func (a *App) UsesSymbols() bool { return a.usesSymbols }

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
