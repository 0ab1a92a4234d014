package cost

import "math/big"

const (
	dayMs  = 24 * 60 * 60 * 1000
	hourMs = dayMs / 24
	// MostDays is the upper limit of Days.
	MostDays = 3650
)

// Days returns how many days a balance lasts if an amount was spent within some time, which counts as an hour to a day.
func Days(balance, spent *big.Int, withinMs int64) float64 {
	if balance == nil || spent.Sign() == 0 {
		return MostDays
	}
	ratio, _ := new(big.Rat).SetFrac(balance, spent).Float64()
	return min(MostDays, ratio*float64(min(max(withinMs, hourMs), dayMs))/dayMs)
}
