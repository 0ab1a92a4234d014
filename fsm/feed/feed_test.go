package feed_test

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// plainCandles computes the candles of market 1 from all trades, newest first.
func plainCandles(runs []feed.Run, intervalMs int64) (out []feed.Candle) {
	for _, r := range runs {
		for _, f := range r.Fills {
			if f.Market != 1 {
				continue
			}
			if start := r.TimeMs / intervalMs * intervalMs; len(out) == 0 || out[len(out)-1].StartMs != start {
				out = append(out, feed.Candle{StartMs: start, Open: f.Price, Low: f.Price})
			}
			c := &out[len(out)-1]
			c.High, c.Low, c.Close = max(c.High, f.Price), min(c.Low, f.Price), f.Price
			c.Volume, c.QuoteVolume, c.Trades = c.Volume+f.Size, c.QuoteVolume+f.Quote, c.Trades+1
		}
	}
	slices.Reverse(out)
	return out
}

func compare(t *testing.T, trades *feed.Trades, all []feed.Run) {
	t.Helper()
	for _, intervalMs := range []int64{feed.SecondMs, 7 * feed.SecondMs, feed.MinuteMs, 60 * feed.MinuteMs} {
		candles, sinceMs := trades.Candles.Of(1, intervalMs)
		partial := func(c feed.Candle) bool { return c.StartMs < sinceMs }
		got, want := slices.DeleteFunc(slices.Collect(candles), partial), slices.DeleteFunc(plainCandles(all, intervalMs), partial)
		if !slices.Equal(got, want) {
			t.Fatalf("after %d runs, %d candles of %d ms differ from the %d of all trades", len(all), len(got), intervalMs, len(want))
		}
	}
	kept := trades.Runs.Entries()
	gone := len(all) - len(kept)
	if !slices.EqualFunc(kept, all[gone:], func(a, b feed.Run) bool { return a.Index == b.Index }) || gone > 0 && all[gone-1].TimeMs >= trades.SinceMs {
		t.Fatalf("the %d kept runs are not all since %d", len(kept), trades.SinceMs)
	}
}

// Candles and trades equal those of the whole history, through rollbacks and beyond every bound.
func TestCandlesAreThoseOfAllTrades(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	trades, all, batch, timeMs := feed.NewTrades(0), []feed.Run(nil), uint64(5), int64(1)
	rollBack := func(to uint64) {
		trades.RollBack(to)
		all, batch = slices.DeleteFunc(all, func(r feed.Run) bool { return r.Batch > to }), to+1
	}
	for i := range uint64(150_000) {
		timeMs += r.Int64N(300) + 90_000*(r.Int64N(3)/2)
		batch += r.Uint64N(2)
		run := feed.Run{Index: i, Batch: batch, TimeMs: timeMs}
		for range 1 + r.IntN(3) {
			run.Fills = append(run.Fills, state.Fill{Market: 1 + r.Uint32N(4), Price: 1 + r.Uint64N(999), Size: r.Uint64N(9), Quote: r.Uint64N(99)})
		}
		trades.Add(run)
		all = append(all, run)
		if i%3000 == 99 {
			rollBack(batch - 1 - r.Uint64N(3))
		}
		if i%30_000 == 500 {
			compare(t, trades, all)
		}
	}
	compare(t, trades, all)
	_, seconds := trades.Candles.Of(1, feed.SecondMs)
	if _, minutes := trades.Candles.Of(1, feed.MinuteMs); minutes == 0 || minutes >= seconds || seconds > timeMs*9/10 {
		t.Errorf("at %d minutes reach back to %d, seconds to %d", timeMs, minutes, seconds)
	}
	rollBack(batch / 2)
	compare(t, trades, all)
}

func TestAViewOutlastsLaterWrites(t *testing.T) {
	trades := feed.NewTrades(0)
	add := func(batch, price uint64) {
		trades.Add(feed.Run{Batch: batch, Fills: []state.Fill{{Market: 1, Price: price, Size: 1 << 63, Quote: 1}}})
	}
	add(1, 5)
	add(2, 9)
	add(3, 4)
	add(4, 6)
	runs := trades.Runs.Entries()
	candles, _ := trades.Candles.Of(1, feed.MinuteMs)
	trades.RollBack(1)
	add(2, 100)
	add(3, 100)
	want := []feed.Candle{{Open: 5, High: 9, Low: 4, Close: 6, Volume: math.MaxUint64, QuoteVolume: 4, Trades: 4}}
	if got := slices.Collect(candles); !slices.Equal(got, want) || runs[1].Fills[0].Price != 9 {
		t.Errorf("%+v, %+v", got, runs)
	}
}
