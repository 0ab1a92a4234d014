package cost_test

import (
	"math/big"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/cost"
)

// Spending within less than an hour counts as an hour's, and within more than a day as a day's.
func TestDays(t *testing.T) {
	const hour = 60 * 60 * 1000
	for _, c := range []struct {
		balance, spent, withinMs int64
		want                     float64
	}{
		{1000, 0, hour, cost.MostDays},
		{960, 20, 2 * hour, 4},
		{960, 20, 1000, 2},
		{960, 20, 48 * hour, 48},
		{1e9, 1, hour, cost.MostDays},
	} {
		if got := cost.Days(big.NewInt(c.balance), big.NewInt(c.spent), c.withinMs); got != c.want {
			t.Errorf("%+v: %f days", c, got)
		}
	}
}
