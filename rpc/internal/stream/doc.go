// Package stream serves StreamService.Follow: a snapshot of the state, and then every accepted transition in order.
//
//	source := &stream.Source{Machine: machine, Pace: pace, Archive: archive, AppendReceipt: encode, LeaseProto: convert}
//	err := source.Follow(ctx, request, func(item *wire.Raw) error { return out.SendMsg(item) })
//
// The package's example runs this. deploy/manual/integrate/api.md describes the stream as its readers see it.
//
// # Duties of the caller
//
//   - Pass a read barrier before Follow. A mark that is ahead of the replica is then refused, not waited for.
//   - Limit the number of readers. Each holds one decoded batch, and with receipts a copy of the state.
//
// # Readers pull
//
// Nothing is buffered for a reader, and the state machine does nothing for it. A reader takes a capture of the history
// (fsm.History, which copies no transitions), compares its mark with it, sends what follows, and repeats. It waits for
// an applied index, not for events. So it has no events to miss: rollbacks, adoptions and restored snapshots are just
// differences between its mark and the next capture.
//
//	reader.go        the loop and its steps: start here
//	transitions.go   transitions, from the open batch, a retained payload or the archive (payload.go)
//	snapshot.go      the state at a seal; pin.go limits how long its version is held
//	fork.go          rollbacks, and marks of another lineage
//	chain.go         finds old batches in the archive, by number, sequence or time
//	released.go      the error for a batch that is gone, with the oldest mark that works
//	replay.go        receipts
//	news.go          Creditable, Policy and CaughtUp
//
// # Why not a buffer of recent items
//
// A buffer would give receipts without a copy of the state. But it ends somewhere, and is lost at a restart, so the
// path through payloads is needed anyway. With one path, live readers test the code that a recovery depends on.
//
// # Why transitions wait for the seal before them
//
// A core attests a batch with the checksums that it has when Sealed arrives. So the transitions after a cut are sent
// only after the cut batch is sealed, which takes its hashing and one Raft commit.
package stream
