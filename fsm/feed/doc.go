// Package feed keeps the recent past of the markets: changes of resting orders, trades, and candles.
//
// The state machine writes them while it applies a command, so a reader finds them at the position of the state itself.
// They are not replicated state: no result depends on them, no snapshot has them, and their memory is bounded.
//
// The caller serializes writes, and excludes them while it takes a view ([Window.Entries], [Candles.Of]). Taking a view
// costs constant time, and later writes do not change it. So a long search never holds up the writer.
package feed
