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
// # When a member missed changes
//
// A replica that was down may know none of today's members, or only their former addresses, and raft.peers may be as
// old. It still has a vote that a majority may need. The replica with the newest log of a healthy majority holds every
// committed configuration, so it knows where the others are and calls them. Each status names the members in its
// sender's log, and a replica takes them from any log that is ahead of its own ([Book.Learn]). It then accepts their
// Raft connections, votes, and gets the configuration from the new leader. For that first status, a replica without a
// leader answers callers that it does not know.
//
// What it learns only says whom to talk to. A removed replica's log is behind, so its members are not taken. Before it
// votes, the replica asks the members that it has learned of for their records of it, as it does at its start
// (admission.Gate.AskAgain): one of them may know that its disk is an older copy. A learned configuration may be
// uncommitted, so a replica that must hear all voters also waits for the previous one's ([Book.PossibleVoters]).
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
