// Package units reads and writes amounts as people type them, and finds assets and markets by their symbols.
//
//	x, err := units.Parse("0.5ETH")
//	n, err := x.In(eth) // 500000000, if eth has 9 decimals
//	eth.Format(n)       // 0.5ETH
//
// A number with a symbol is in whole units, and a bare integer in base units. A bare decimal could be meant either way,
// and is refused. A size is an amount of the market's base asset, and a price one of its quote asset. Conversions move
// the decimal point in the text, so nothing is ever rounded. A space may stand before the symbol, and must if the
// symbol begins with a digit: 51INCH is 51 INCH, never 5 1INCH.
package units

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// ErrTooFine says that an amount is no whole number of base units.
var ErrTooFine = errors.New("too many decimals")

// Amount is an amount as it was typed. The zero value is 0.
type Amount struct {
	text            string
	whole, fraction string // digits
	symbol          string
}

var amountText = regexp.MustCompile(`^(\d+)(?:\.(\d+))?(?:([A-Za-z].*)|[ \x{a0}](.+))?$`)

// Parse checks the form of an amount. What it is worth depends on the asset: see [Amount.In].
func Parse(text string) (Amount, error) {
	if n, err := literal.Uint(text, 64); err == nil {
		text = strconv.FormatUint(n, 10)
	}
	parts := amountText.FindStringSubmatch(text)
	if parts == nil || parts[3]+parts[4] != "" && cursor.CheckSymbol(parts[3]+parts[4]) != nil {
		return Amount{}, fmt.Errorf("%q is not an amount; write whole units with a symbol, such as 0.5ETH, "+
			"or base units in digits alone", text)
	}
	return Amount{text: text, whole: parts[1], fraction: parts[2], symbol: parts[3] + parts[4]}, nil
}

// Default returns an amount of base units that nobody typed.
func Default(n uint64) Amount { return Amount{whole: strconv.FormatUint(n, 10)} }

// Typed reports whether the amount comes from [Parse].
func (x Amount) Typed() bool { return x.text != "" }

func (x Amount) String() string { return cmp.Or(x.text, x.whole, "0") }

// Symbol returns the symbol after the number; empty if there is none.
func (x Amount) Symbol() string { return x.symbol }

// IsBase reports whether the amount is a bare integer, which is worth the same in every asset.
func (x Amount) IsBase() bool { return x.symbol == "" && x.fraction == "" }

// IsZero reports whether all digits are 0.
func (x Amount) IsZero() bool { return strings.Trim(x.whole+x.fraction, "0") == "" }

// In returns the amount in an asset's base units. The zero Asset stands for one that is not known.
func (x Amount) In(a Asset) (uint64, error) {
	switch {
	case x.IsBase():
		n, err := strconv.ParseUint(cmp.Or(x.whole, "0"), 10, 64)
		if err != nil {
			return 0, fmt.Errorf("%s is too large: the most is %d", x, uint64(math.MaxUint64))
		}
		return n, nil
	case x.symbol == "":
		return 0, x.ambiguous(a)
	case a.Symbol == "":
		return 0, fmt.Errorf("%s is in %s, but this is an amount of asset %d, which has no symbol: write base units",
			x, x.symbol, a.ID)
	case x.runsInto(a.Symbol):
		return 0, x.needsSpace(a.Symbol)
	case !strings.EqualFold(x.symbol, a.Symbol):
		return 0, fmt.Errorf("%s is in %s, but this is an amount of %s", x, x.symbol, a.Symbol)
	}
	return x.scale(a)
}

// runsInto reports whether the number's last digits may be the first ones of a symbol.
func (x Amount) runsInto(symbol string) bool {
	return len(symbol) > len(x.symbol) && strings.HasSuffix(strings.ToUpper(x.text), strings.ToUpper(symbol))
}

func (x Amount) needsSpace(symbol string) error {
	return fmt.Errorf("%s may be in %s or in %s: put a space before the symbol, as in '%s %[3]s'",
		x, x.symbol, symbol, cmp.Or(strings.TrimSuffix(x.text[:len(x.text)-len(symbol)], "."), "1"))
}

// scale reads the number as whole units.
func (x Amount) scale(a Asset) (uint64, error) {
	fraction := strings.TrimRight(x.fraction, "0")
	if len(fraction) > int(a.Decimals) {
		return 0, fmt.Errorf("%s has %w: the smallest amount is %s", x, ErrTooFine, a.Worth(1))
	}
	n, err := strconv.ParseUint(x.whole+fraction+strings.Repeat("0", int(a.Decimals)-len(fraction)), 10, 64)
	if err != nil {
		return 0, fmt.Errorf("%s is too large: the most is %s", x, a.Format(math.MaxUint64))
	}
	return n, nil
}

// ambiguous refuses a bare decimal, and shows what it would be worth in whole units and in base units.
func (x Amount) ambiguous(a Asset) error {
	if a.ID == 0 {
		return fmt.Errorf("%s has no unit: for whole units add the asset's symbol, as in %[1]sETH; "+
			"for base units write an integer", x)
	}
	whole := "as whole units it does not fit the asset"
	if n, err := x.scale(a); err == nil && a.Symbol == "" {
		whole = fmt.Sprintf("for whole units write %d, because asset %d has %d decimals and no symbol",
			n, a.ID, a.Decimals)
	} else if err == nil {
		whole = fmt.Sprintf("for whole units write %s, which is %d base units", a.Format(n), n)
	}
	base := "for base units write an integer"
	if n, err := strconv.ParseUint(x.whole, 10, 64); err == nil {
		n = max(n, 1)
		base += fmt.Sprintf(", such as %d, which is %s", n, a.Worth(n))
	}
	return fmt.Errorf("%s has no unit: %s; %s", x, whole, base)
}

// Format writes base units so that [Parse] and [Amount.In] give them back: in whole units with the symbol, or as they
// are if the asset has none.
func (a Asset) Format(n uint64) string {
	if a.Symbol == "" {
		return strconv.FormatUint(n, 10)
	}
	return a.Worth(n)
}

// Worth writes base units as whole units for a sentence, also if the asset has no symbol.
func (a Asset) Worth(n uint64) string { return a.WithSymbol(a.Whole(n)) }

// WithSymbol appends the symbol to a number of whole units.
func (a Asset) WithSymbol(number string) string {
	if a.Symbol != "" && a.Symbol[0] <= '9' {
		number += " "
	}
	return number + cmp.Or(a.Symbol, " whole units")
}

// Whole writes base units as a number of whole units, without trailing zeros and without the symbol.
func (a Asset) Whole(n uint64) string {
	digits := fmt.Sprintf("%0*d", int(a.Decimals)+1, n)
	point := len(digits) - int(a.Decimals)
	return strings.TrimSuffix(digits[:point]+"."+strings.TrimRight(digits[point:], "0"), ".")
}
