package arg

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
)

// Fee is a flag for a rate in millionths. It also takes a percentage, as tables show it.
type Fee uint16

func (f *Fee) String() string { return strconv.Itoa(int(*f)) }

// Type implements pflag.Value.
func (*Fee) Type() string { return "rate" }

// Set accepts 1000 or 0.1%.
func (f *Fee) Set(text string) error {
	number, inPercent := strings.CutSuffix(text, "%")
	if !inPercent {
		n, err := literal.Uint(text, 16)
		*f = Fee(n)
		return err
	}
	percent := units.Asset{Symbol: "percent", Decimals: 4}
	x, err := units.Parse(strings.TrimSpace(number) + percent.Symbol)
	n, unfit := x.In(percent)
	if err != nil || unfit != nil || n > math.MaxUint16 {
		return errors.New("a percentage has at most four decimals, and is at most 6.5535%")
	}
	*f = Fee(n)
	return nil
}
