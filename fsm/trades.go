package fsm

import (
	"iter"

	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The recent trades are those of the present history: a rollback removes its trades, and an adopted batch adds its own.

// recordFills publishes the count fills of the submissions that an entry executed, without those of duplicates.
func (a *applier) recordFills(receipts []session.Receipt, count int) {
	fills := make([]state.Fill, 0, count)
	first, batch := 0, uint64(0)
	for i := range receipts {
		r := &receipts[i]
		if !tookEffect(r) || len(r.Fills) == 0 {
			continue
		}
		if r.Batch != batch { // a full batch is cut within an entry
			a.recordRun(batch, fills, first)
			first, batch = len(fills), r.Batch
		}
		fills = append(fills, r.Fills...)
		trimFills(r)
	}
	a.recordRun(batch, fills, first)
}

// recordRun records and publishes the fills of the present command, from number first on, as trades of a batch.
func (a *applier) recordRun(batch uint64, fills []state.Fill, first int) {
	if first == len(fills) {
		return
	}
	run := feed.Run{Index: a.r.index, Offset: uint32(first), Batch: batch, TimeMs: a.r.clockMs, Fills: fills[first:]}
	a.trades.Add(run)
	event := Fills{Fills: run.Fills, Offset: run.Offset, InBatch: batch, TimeMs: run.TimeMs}
	a.effects.events = append(a.effects.events, event)
}

// Trades returns the recent trades, oldest first: all from sinceMs on. The caller may use them after the read, and must
// not change them.
func (r *Reader) Trades() (runs []feed.Run, sinceMs int64) {
	return r.m.trades.Runs.Entries(), r.m.trades.SinceMs
}

// Candles returns a market's candles as [feed.Candles.Of] does. The caller may use them after the read.
func (r *Reader) Candles(market uint32, intervalMs int64) (candles iter.Seq[feed.Candle], sinceMs int64) {
	return r.m.trades.Candles.Of(market, intervalMs)
}
