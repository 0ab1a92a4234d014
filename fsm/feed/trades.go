package feed

import "github.com/holdfast-rollup/holdfast/fsm/state"

// MaxTrades is how many trades are kept, of all markets together.
const MaxTrades = 1 << 16

// Run is the trades that one command made in one batch, in order.
type Run struct {
	Index  uint64 // of the command in the Raft log
	Offset uint32 // of the first fill among those of the command
	Batch  uint64
	TimeMs int64
	Fills  []state.Fill
}

// Weight returns the number of trades.
func (r Run) Weight() int { return len(r.Fills) }

// Trades keeps the newest trades, and candles of a longer time.
type Trades struct {
	Runs    Window[Run]
	SinceMs int64 // Runs has every trade from this time on
	Candles Candles
}

// NewTrades returns a record that lacks the trades before sinceMs.
func NewTrades(sinceMs int64) *Trades {
	return &Trades{SinceMs: sinceMs, Candles: newCandles(sinceMs)}
}

// Add records a run and keeps its fills. Its time and its batch are not below those of the runs that are kept.
func (t *Trades) Add(r Run) {
	if last, dropped := t.Runs.Add(r, MaxTrades); dropped {
		t.SinceMs = last.TimeMs + 1
	}
	for i := range r.Fills {
		t.Candles.add(&r.Fills[i], r.Batch, r.TimeMs)
	}
}

// RollBack removes the trades of all batches above to.
func (t *Trades) RollBack(to uint64) {
	t.Runs.dropNewest(func(r Run) bool { return r.Batch > to })
	t.Candles.rollBack(to)
}
