package feed_test

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Three trades in one minute make one candle. A rollback removes the trade of batch 2 from it.
func Example() {
	trades := feed.NewTrades(0)
	trades.Add(feed.Run{Batch: 1, TimeMs: 1000, Fills: []state.Fill{
		{Market: 1, Price: 100, Size: 4},
		{Market: 1, Price: 102, Size: 1},
	}})
	trades.Add(feed.Run{Batch: 2, TimeMs: 5000, Fills: []state.Fill{{Market: 1, Price: 99, Size: 2}}})
	show := func() {
		candles, _ := trades.Candles.Of(1, feed.MinuteMs)
		for c := range candles {
			fmt.Println("open", c.Open, "high", c.High, "low", c.Low, "close", c.Close, "volume", c.Volume)
		}
	}
	show()
	trades.RollBack(1)
	show()
	// Output:
	// open 100 high 102 low 99 close 99 volume 7
	// open 100 high 102 low 100 close 102 volume 5
}
