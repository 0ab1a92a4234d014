// Package replay has what a recovery, its probe and a watcher share, so that they agree on what can be rebuilt.
//
//	starter := replay.Starter{Facts: available, Open: load}
//	err := starter.First(ctx, replay.Order(available))
//
// Its parts are:
//
//   - [Order] is the pure function that says where to look for a state to begin at, and a [Starter] tries those places.
//   - [Published] reads the checkpoints on L1, and says what a rebuild from L1 alone needs.
//   - [FetchEach] gets the payloads after the start.
//   - A [Chain] compares each state with the header hashes that L1 holds.
package replay
