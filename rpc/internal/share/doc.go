// Package share divides a server's CPU time and bandwidth among its callers, so that a busy one delays only itself.
//
//	proofs := share.NewSlots(2, 1024)                    // two at a time, callers in turn
//	err := proofs.Do(ctx, "client/alice", prove)
//	reads := share.NewPacer(share.NewSlots(1, 1024), 0.25) // a quarter of the time
//	err = reads.Turn(ctx, "client/alice", cost)
//	rates := share.NewRates(1000, 1<<20, largestMessage) // messages and bytes per second
//	err = rates.Of("client/alice").Take(ctx, "client/alice", size)
//
// The package's example runs this. A caller is only a name here: the server decides who it is, and whether it is
// limited. Work in a slot must not wait for its caller, who could otherwise keep the slot for ever.
//
// # Why it is safe
//
//   - It delays work or refuses it before it starts, and never interrupts it. A refusal is a cluster.OverloadError,
//     which tells the client that nothing happened and when to retry.
//   - No caller starves. [Slots] serves callers round-robin, however many calls each has waiting, and even a full queue
//     takes a few calls of every caller.
//   - No slot is lost. A call that is cancelled at the moment when it gets a slot passes the slot on.
//   - One piece of work delays the next by at most [LongestPause], so a thread that stalled while it was timed does not
//     stop a [Pacer].
//   - [Rates] forgets only identities whose buckets are full, so no identity gains by being forgotten.
package share
