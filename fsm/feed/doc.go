// Package feed keeps the recent past of the markets: changes of resting orders, trades, and candles.
//
//	trades := feed.NewTrades(0)
//	trades.Add(feed.Run{Batch: 1, TimeMs: 1000, Fills: fills})
//	candles, sinceMs := trades.Candles.Of(market, feed.MinuteMs) // newest first
//	trades.RollBack(1)                                           // removes the trades of later batches
//
// The package's example runs this.
//
// The state machine writes the feed while it applies a command, so a reader finds it at the position of the state itself.
// The feed is not replicated state: no result depends on it, no snapshot has it, and its memory is bounded.
//
// # Duties of the caller
//
// Serialize writes, and exclude them while you take a view ([Window.Entries], [Candles.Of]). Taking a view costs constant
// time, and later writes do not change it. So a long search never holds up the writer.
package feed
