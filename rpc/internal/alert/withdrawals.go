package alert

import "fmt"

// The Prometheus rule divides the outflow by this series.
var outflowShare = threshold{"holdfast_daily_withdrawal_limit", ">", 0.8}

func withdrawalsHigh(f *Facts, fire fireFunc) {
	for _, o := range f.Outflows {
		if outflowShare.crossedBy((float64(o.Withdrawn) + float64(o.Forced)) / float64(max(o.Daily, 1))) {
			fire(fmt.Sprint("asset ", o.Asset), "asset %d: %d withdrawn and %d in forced exits within a day; the limit is %d",
				o.Asset, o.Withdrawn, o.Forced, o.Daily)
		}
	}
}
