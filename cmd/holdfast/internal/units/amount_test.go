package units_test

import (
	"fmt"
	"math"
	"math/big"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func read(text string, a units.Asset) (uint64, error) {
	x, err := units.Parse(text)
	if err != nil {
		return 0, err
	}
	return x.In(a)
}

// assets draws symbols from the letters and digits that are most like parts of a number, and sometimes none.
func assets() *rapid.Generator[units.Asset] {
	return rapid.Custom(func(t *rapid.T) units.Asset {
		symbol := rapid.StringMatching(`([eExXbBT01][eExXbBT019._-]{0,4})?`).
			Filter(func(s string) bool { return s == "" || cursor.CheckSymbol(s) == nil }).Draw(t, "symbol")
		return units.Asset{ID: 1, Symbol: symbol, Decimals: rapid.Uint8Range(0, 18).Draw(t, "decimals")}
	})
}

func TestWhatIsShownCanBeTypedBack(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := assets().Draw(t, "asset")
		for _, n := range append(rapid.SliceOfN(rapid.Uint64(), 20, 20).Draw(t, "amounts"), 0, 10, math.MaxUint64) {
			for _, text := range []string{
				a.Format(n), strings.ToLower(a.Format(n)), fmt.Sprint(n),
				fmt.Sprint("00", n), fmt.Sprintf("%#x", n),
			} {
				if got, err := read(text, a); got != n || err != nil {
					t.Fatalf("%d is shown as %s, and read as %d, %v", n, text, got, err)
				}
			}
		}
	})
}

// An amount is accepted exactly if rational arithmetic gives a whole number of 64 bits, and is then that number.
func TestAmountsAreExact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := units.Asset{ID: 1, Symbol: "ETH", Decimals: rapid.Uint8Range(0, 18).Draw(t, "decimals")}
		numbers := rapid.SliceOfN(rapid.StringMatching(`[0-9]{1,22}(\.[0-9]{1,20}0{0,4})?`), 20, 20).Draw(t, "numbers")
		for _, number := range numbers {
			want, _ := new(big.Rat).SetString(fmt.Sprintf("%se%d", number, a.Decimals))
			fits := want.IsInt() && want.Num().IsUint64()
			if got, err := read(number+"ETH", a); fits != (err == nil) || fits && got != want.Num().Uint64() {
				t.Fatalf("%s is read as %d, %v; want %s", number, got, err, want.RatString())
			}
		}
	})
}

func TestRefusals(t *testing.T) {
	usdc, unnamed := units.Asset{ID: 2, Symbol: "USDC", Decimals: 6}, units.Asset{ID: 3, Decimals: 2}
	for _, c := range []struct {
		text  string
		asset units.Asset
		want  string
	}{
		{"5196.75", usdc, "write 5196.75USDC, which is 5196750000 base units; " +
			"for base units write an integer, such as 5196, which is 0.005196USDC"},
		{"3000.00", usdc, "write 3000USDC, which is 3000000000 base units"},
		{"0.5", unnamed, "write 50, because asset 3 has 2 decimals and no symbol"},
		{"0.0000001", usdc, "does not fit"},
		{"0.5", units.Asset{}, "as in 0.5ETH"},
		{"0.0000001USDC", usdc, "the smallest amount is 0.000001USDC"},
		{"18446744073709.551616USDC", usdc, "the most is 18446744073709.551615USDC"},
		{"18446744073709551616", usdc, "too large"},
		{"1ETH", usdc, "this is an amount of USDC"},
		{"1USDC", unnamed, "asset 3, which has no symbol"},
	} {
		if n, err := read(c.text, c.asset); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %d, %v; want %q", c.text, n, err, c.want)
		}
	}
	for _, text := range []string{
		"", "USDC", "-1USDC", "+1", ".5USDC", "5.USDC", "5.", "1,000USDC", "1 000USDC",
		"1e3", "1e3USDC", "1e-3USDC", "1e+3", "1.2.3USDC", "1USDC ", "1USDC\n", "5 ", "\u0661USDC",
	} {
		if x, err := units.Parse(text); err == nil {
			t.Errorf("%q is read as %+v", text, x)
		}
	}
}

// An amount that is accepted is worth exactly what math/big reads in its number.
func FuzzAmount(f *testing.F) {
	f.Add("0.5ETH", "eth", uint8(9))
	f.Add("51 1INCH", "1INCH", uint8(0))
	f.Add("018446744073709551615", "", uint8(18))
	f.Add("0x1_f", "XF1G", uint8(2))
	f.Fuzz(func(t *testing.T, text, symbol string, decimals uint8) {
		a := units.Asset{ID: 1, Decimals: decimals % 19}
		if cursor.CheckSymbol(symbol) == nil {
			a.Symbol = symbol
		}
		got, err := read(text, a)
		if err != nil {
			return
		}
		number, unit := text, big.NewInt(1)
		if x, _ := units.Parse(text); !x.IsBase() {
			number = strings.TrimRight(text[:len(text)-len(a.Symbol)], " \u00a0")
			unit.Exp(big.NewInt(10), big.NewInt(int64(a.Decimals)), nil)
		}
		want, ok := new(big.Rat).SetString(number)
		if !ok || want.Mul(want, new(big.Rat).SetInt(unit)).Cmp(new(big.Rat).SetUint64(got)) != 0 {
			t.Fatalf("%q of %+v is read as %d, and is %v", text, a, got, want)
		}
		if again, failed := read(a.Format(got), a); again != got || failed != nil {
			t.Fatalf("%d is written as %q, which is %d, %v", got, a.Format(got), again, failed)
		}
	})
}
