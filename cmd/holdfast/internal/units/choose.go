package units

import (
	"math"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

const (
	// Below cheapest dollars for a whole unit, a quote asset of six decimals leaves a price under five digits.
	cheapest = 0.01
	// A base unit is worth about 10^-fineDigits dollars. The contract then holds at least three trillion dollars.
	fineDigits = 6
)

// Choose returns the symbol and the decimals for a token that costs about price dollars. If the token is cheap and the
// symbol declares no unit yet, it gets a prefix such as 1000.
func Choose(symbol string, price float64, tokenDecimals uint8) (_ string, decimals uint8) {
	digits := solvency.UnitDigits(symbol)
	if digits == 0 {
		for price*math.Pow10(digits) < cheapest && digits < state.MaxDecimals {
			digits += 3
		}
		if digits > 0 {
			symbol = "1" + strings.Repeat("0", digits) + symbol
		}
	}
	fine := int(math.Round(math.Log10(price))) + digits + fineDigits
	return symbol, uint8(max(0, min(fine, int(tokenDecimals)+digits, state.MaxDecimals)))
}

// TokenDigits returns how many decimals of one token the asset counts; 0 if its base unit is a token or more.
func (a Asset) TokenDigits() uint8 {
	return uint8(max(0, int(a.Decimals)-solvency.UnitDigits(a.Symbol)))
}

// Capacity writes the most that the contract holds of the asset.
func (a Asset) Capacity() string { return a.Worth(solvency.MaxHeld) }

// Cramped says why the asset's decimals probably leave the contract too little capacity, or returns "".
func (a Asset) Cramped() string { return solvency.Cramped(a.TokenDigits(), nil) }
