// Package peers tracks the other replicas: their addresses, a client for each, and the last status that each reported.
//
//	book := peers.NewBook("node1", configured)
//	set := peers.NewSet(book, exchangeInterval, dial)
//	client, err := set.Client("node2") // at its current address
//	set.Record(status, appliedIndex)   // after each status exchange
//	heard, ok := set.Present("node2")  // ok if that status is fresh
//
// [Book] maps ids to addresses, [Set] holds clients and statuses, and [Links] runs the caller's goroutines for each
// member of Raft's latest configuration. The package's example runs the first two.
//
// # Why it is safe
//
// Nothing here decides who votes or what is committed; Raft's configuration alone does. A stale address or status can
// only make a call fail or a member look unhealthy. The risks are to availability, and each has its answer:
//
//   - A peer that is down or paused blocks only the goroutine that calls it. Calls fail fast, the caller's context
//     bounds them, and no lock is held across a call.
//   - A network can drop a connection without telling either end, and TCP then retries for minutes. After a timeout
//     [Set.Poll] tries a new connection concurrently, and switches to it if only the new one answers.
//   - A replica that lost its stores no longer has Raft's configuration. The members are therefore also kept in the
//     file MEMBERS, so that it knows whom to ask.
//   - A removed replica would campaign and call the others for ever. [Links] silences it, until a leader sends it
//     entries again. A false alarm thus heals by itself.
//
// # When all members move
//
// Only a leader can change the addresses in Raft's configuration. If all replicas have moved, they look for each other
// at the old addresses, and none is elected. [Readdress] writes the new addresses to the file ADDRESSES of each stopped
// replica. They override Raft's addresses until a leader has committed them, and then the file is removed.
//
// The log is not touched. raft.RecoverCluster would be simpler, but it snapshots everything in one replica's log, and
// so commits entries that no majority ever had.
package peers
