package feed

import (
	"iter"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Each trade counts in exactly one piece. A new piece has the trades of one market in one second and one batch, so a
// rollback removes whole pieces. The oldest of these are merged into pieces of a minute. A candle is a sum of pieces.

// MaxPieces is how many pieces of a second are kept, of all markets together, and how many of a minute.
const MaxPieces = 1 << 16

// The lengths of pieces.
const (
	SecondMs = 1000
	MinuteMs = 60 * SecondMs
)

// Candle sums up the trades of a market in one interval.
type Candle struct {
	StartMs                int64
	Open, High, Low, Close uint64
	Volume, QuoteVolume    uint64 // 2^64-1 stands for that much or more
	Trades                 uint64
}

// extend adds later trades to c.
func (c *Candle) extend(later *Candle) {
	c.High, c.Low, c.Close = max(c.High, later.High), min(c.Low, later.Low), later.Close
	c.Volume += min(later.Volume, math.MaxUint64-c.Volume)
	c.QuoteVolume += min(later.QuoteVolume, math.MaxUint64-c.QuoteVolume)
	c.Trades += later.Trades
}

type piece struct {
	Candle
	market uint32
	batch  uint64 // of its first trade
}

// tier has the pieces of one length, oldest first.
type tier struct {
	lengthMs int64
	sinceMs  int64          // no trade from this time on has left the tier
	closed   []piece        // never overwritten, because views share them
	open     []piece        // these still grow; all have the same start
	places   map[uint32]int // in open, by market
}

func (t *tier) add(p piece) {
	p.StartMs -= p.StartMs % t.lengthMs
	if len(t.open) > 0 && t.open[0].StartMs != p.StartMs {
		t.closeAll()
	}
	if i, ok := t.places[p.market]; ok {
		t.open[i].extend(&p.Candle)
		return
	}
	t.places[p.market] = len(t.open)
	t.open = append(t.open, p)
}

func (t *tier) closeAll() {
	t.closed, t.open = append(t.closed, t.open...), t.open[:0]
	clear(t.places)
}

// trim removes the pieces beyond MaxPieces, and returns them.
func (t *tier) trim() (oldest []piece) {
	if n := len(t.closed) - MaxPieces; n > 0 {
		oldest, t.closed = t.closed[:n], t.closed[n:]
		t.sinceMs = max(t.sinceMs, oldest[n-1].StartMs+t.lengthMs)
	}
	return oldest
}

// view returns lists that later writes do not change. They have all pieces of a market, among others.
func (t *tier) view(market uint32) [][]piece {
	if i, ok := t.places[market]; ok {
		return [][]piece{t.closed, {t.open[i]}}
	}
	return [][]piece{t.closed}
}

// Candles keeps the candles of all markets.
type Candles struct {
	seconds, minutes tier
	merged           uint64 // newest batch that has trades in minutes
}

func newCandles(sinceMs int64) Candles {
	return Candles{
		seconds: tier{lengthMs: SecondMs, sinceMs: sinceMs, places: map[uint32]int{}},
		minutes: tier{lengthMs: MinuteMs, sinceMs: sinceMs, places: map[uint32]int{}},
	}
}

func (c *Candles) add(f *state.Fill, batch uint64, timeMs int64) {
	if open := c.seconds.open; len(open) > 0 && open[0].batch != batch {
		c.seconds.closeAll()
	}
	c.seconds.add(piece{
		market: f.Market, batch: batch,
		StartMs: timeMs, Open: f.Price, High: f.Price, Low: f.Price, Close: f.Price, Volume: f.Size, QuoteVolume: f.Quote, Trades: 1,
	})
	for _, p := range c.seconds.trim() {
		c.merged = p.batch
		c.minutes.add(p)
		c.minutes.trim()
	}
}

// rollBack removes the trades of all batches above to. A minute cannot be taken apart, so the candles begin anew if the
// rollback reaches that far.
func (c *Candles) rollBack(to uint64) {
	if c.merged > to {
		*c = newCandles(c.seconds.sinceMs)
		return
	}
	c.seconds.closeAll()
	if i := slices.IndexFunc(c.seconds.closed, func(p piece) bool { return p.batch > to }); i >= 0 {
		c.seconds.closed = slices.Clip(c.seconds.closed[:i])
	}
}

// Of returns a view of a market's candles, newest first. They count every trade from sinceMs on. intervalMs is a positive
// multiple of SecondMs.
func (c *Candles) Of(market uint32, intervalMs int64) (candles iter.Seq[Candle], sinceMs int64) {
	lists, sinceMs := c.seconds.view(market), c.seconds.sinceMs
	if intervalMs%MinuteMs == 0 {
		lists, sinceMs = append(c.minutes.view(market), lists...), c.minutes.sinceMs
	}
	return func(yield func(Candle) bool) {
		var sum Candle
		for _, list := range slices.Backward(lists) {
			for i := range slices.Backward(list) {
				if list[i].market != market {
					continue
				}
				earlier := list[i].Candle
				earlier.StartMs -= earlier.StartMs % intervalMs
				switch {
				case sum.Trades == 0:
				case sum.StartMs == earlier.StartMs:
					earlier.extend(&sum)
				case !yield(sum):
					return
				}
				sum = earlier
			}
		}
		if sum.Trades > 0 {
			yield(sum)
		}
	}, sinceMs
}
