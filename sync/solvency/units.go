package solvency

// An asset's units cannot be changed, and a contract lists each token once. They set two limits: the contract counts
// base units in 63 bits, and a price is a whole number of the quote asset's base units for one whole unit.

import (
	"fmt"
	"math"
	"math/big"
	"regexp"
)

// MaxHeld is the most base units of one asset that the contract holds.
const MaxHeld = math.MaxInt64

// plausibleSupply stands for a supply that is not known, in whole tokens. It is about that of ether.
const plausibleSupply = 100_000_000

var bundledSymbol = regexp.MustCompile(`^1((?:000){1,6})[A-Za-z]`)

// UnitDigits returns k if a symbol declares that one whole unit of its asset is 10^k tokens, as 1000PEPE does, and
// otherwise 0. Prices are quoted for a whole unit, so that gives a cheap token finer ones.
func UnitDigits(symbol string) int {
	if m := bundledSymbol.FindStringSubmatch(symbol); m != nil {
		return len(m[1])
	}
	return 0
}

// UnitsFit reports whether an asset's decimals and its listing's scale make a whole unit one token, or as many as the
// symbol declares. The first is allowed for any symbol, because some tokens have such a name themselves.
func UnitsFit(symbol string, decimals, scale, tokenDecimals uint8) bool {
	extra := int(decimals) + int(scale) - int(tokenDecimals)
	return extra == 0 || extra == UnitDigits(symbol)
}

// Cramped says why so many decimals of a token leave the contract too little capacity, or returns "". supply is the
// number of whole tokens that exist, or nil if it is not known.
func Cramped(decimals uint8, supply *big.Int) string {
	exist := fmt.Sprint(", of the ", supply, " that exist")
	if supply == nil {
		supply, exist = big.NewInt(plausibleSupply), ""
	}
	capacity := func(decimals uint8) *big.Int { return new(big.Int).Div(big.NewInt(MaxHeld), power(decimals)) }
	if decimals == 0 || capacity(decimals).Cmp(supply) >= 0 {
		return ""
	}
	most := decimals
	for most > 0 && capacity(most).Cmp(supply) < 0 {
		most--
	}
	return fmt.Sprintf("with %d decimals the contract can never hold more than %s tokens%s; choose at most %d decimals",
		decimals, capacity(decimals), exist, most)
}

func power(digits uint8) *big.Int {
	return new(big.Int).Exp(big.NewInt(10), big.NewInt(int64(digits)), nil)
}
