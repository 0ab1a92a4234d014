// Package cluster runs one replica of the Raft group.
//
//	seals := cluster.NewSealFeed()
//	machine := fsm.New(fsm.Config{OnSeal: seals.Add, OnFatal: end})
//	node, err := cluster.Open(ctx, cluster.Config{NodeID: "node1", DataDir: dir, Peers: peers, Seals: seals, OnFatal: end}, machine, logger)
//	receipts, position, err := node.Submit(ctx, submissions, nil) // on the leader
//	index, err := node.ReadBarrier(ctx)                           // on any replica: reads from index on see every acknowledged write
//
// The package's example runs this with one member.
//
// # Duties of the caller
//
//   - Pass [SealFeed.Add] to the state machine as its seal callback, and the
//     feed in [Config.Seals], or replicas do not exchange roots.
//   - End the process in OnFatal. Any goroutine may call it, more than once, and it
//     must not block for long. The node is of no use afterwards: after a
//     [storage.StoreError] it acknowledges nothing and does not vote.
//   - After an [UnknownOutcomeError], retry with the same session and sequence, and
//     with no others. A [NotLeaderError], [OverloadError] or [ErrClosed] says
//     that nothing was applied and nothing will be.
//   - Call [Node.ConfirmLeadership] immediately before each effect outside the
//     cluster; the duties' context alone may end too late.
//
// All methods of Node may be called concurrently, Close included.
//
// # What it is
//
// A [Node] owns a data directory, one TCP listener, a hashicorp/raft instance
// over the replicated state machine, and the peer service (term confirmation,
// root exchange, executions, status). It groups transitions into Raft entries, classifies
// every outcome, serves linearizable reads on any replica, and runs the
// leader's duties in a context that ends with leadership. There is no second
// election and no second term: Raft's term is the only one. Package [storage] has the directory and the stores.
//
// Node holds the shared resources, and each job belongs to one of its parts:
//
//	open, close      opener (open.go), shutdown (close.go)
//	writes           intake, committer (submit.go), proposer (propose.go), logClock
//	reads            readBarriers (read.go)
//	leadership       leadership (leader.go), handover (transfer.go), leaderWatch, diskWatch
//	other members    addressBook, linkSet (links.go), statusExchange, rootExchange (roots.go)
//
// # A submission, and where a replica may die
//
//   - The leader dies before it proposes the entry: the transitions were not applied, and never will be.
//   - It dies after the entry is on its disk: the next leader has the entry, or replaces it. The caller's outcome is
//     unknown.
//   - It dies after a majority has the entry on disk: the entry is committed, and the next leader applies it. The
//     caller repeats session and sequence, and gets the first receipt.
//   - A follower dies: the others go on. It reads its log at the start, and gets the rest from the leader. If its log
//     or its votes are damaged, it takes part only when that is safe (see package admission).
//
// # Outcomes
//
// Applied: a receipt (a business rejection is one too). Definitely not applied:
// NotLeaderError, OverloadError, DiskError, TooLargeError, ErrClosed, or an error that
// wraps [ErrNotApplied]. Unknown: UnknownOutcomeError, after leadership was
// lost, at shutdown, or after a store error. Nothing waits on a Raft future
// without a context of its own: Raft drops futures at shutdown.
//
// # Overload
//
// Two figures limit admission: the transitions in flight, and the entries that the state machine is behind the log.
// Beyond either limit an OverloadError says when to try again. While the zkVM layer or L1 is too many transitions
// behind, intake is slowed to [Config.SlowRate]. That is never 0: no other layer stops trading.
//
// # Disks
//
// A replica looks at the room of its data directory twice a second, and after every 8 MiB that it writes.
// [Config.DiskReserve], [Config.DiskBudget] and [Config.LogBudget] set the limits. Below the reserve a leader refuses
// transitions with a [DiskError], which says which room is short, and hands leadership to a voter that has room, if a
// majority has. A leader with room refuses transitions while too few voters have room, because its new entries would
// not be committed. Reads and the commands of its duties go on.
//
// Below a quarter of the reserve neither the log nor a snapshot takes a byte: the rest is for terms and votes. With the
// wal store this limit is 64 MiB higher, the size of the log's next file. A replica begins a snapshot only if one of
// the size of the newest would fit. After a failed write it refuses transitions until a trial write succeeds, whatever
// room the file system reports. Every refusal ends by itself, once the free space exceeds the reserve by a quarter.
//
// At half of the log's budget, a replica takes a snapshot and keeps only the newest entries, as many as fit into a
// quarter of the budget. At the whole budget it refuses transitions. Up to half of the budget the leader keeps the
// entries that a member needs while it restores a snapshot.
//
// A leader hands over as well when a write to its log took [Config.DiskSlowLimit] or longer in each of four polls, or
// when it has committed none of the waiting entries for [Config.StallLimit]. It hands over to a voter whose disk has
// room and is not slow, and stays if there is none. A connection ends when no byte of a message moves for
// [Config.TransferIdleLimit].
//
// # Time
//
// The state machine's time is the newest timestamp in the log, and never goes back. The leader makes every timestamp
// ([Node.TimeMs]): it counts on from the log's time by its monotonic clock, and steers towards the median of the
// voters' wall clocks, which the voters report to each other. A log that is behind runs up to 288 times faster, a day
// in five minutes, and one that is ahead at half speed. L1's blocks are a further source: if L1 contradicts the voters'
// clocks, the log's time decides between them.
//
// The sequencer's lease is not timed by the log, but by the leader's monotonic clock, from the start of its term on.
// The leader proposes its expiry, the steps of its dead man's switch, and the credit of deposits that its holder
// ignores.
//
// # Transfers
//
// Leadership goes only to a voter that answers this leader's AppendEntries, keeps up, and has room. Writes wait while
// the voter takes the log's end and is elected, three election timeouts at most, and go on here if it is not
// ([TransferError]). Raft's own transfer refuses writes for as long as a dead voter does not answer, and is not used.
//
// # Reads
//
// [Node.ReadBarrier] follows the ReadIndex scheme (Ongaro's thesis, section
// 6.4), with a confirmation of our own. Raft's VerifyLeader counts a heartbeat
// answer that was sent before the call, and so can succeed on a leader that has
// been replaced. Here the leader, whose term T has a committed term marker,
// takes its commit index and then asks the voters for their current term. A
// voter raises its term before it votes. If a majority, the leader included, is
// still at a term <= T after the question was asked, no leader of a later term
// had been elected when it was asked, and the commit index covers every write
// that was acknowledged and every state that was read before. Reads that arrive
// while a round runs share the next one; an index is never used for a second
// attempt.
//
// # Membership
//
// Raft's newest configuration names the members. [Config.Peers] only begins it, and tells a node that joins where to
// find it. The exchange of statuses and roots, and the liveness connections, follow it.
//
// A change names the configuration index that its caller saw. Unless it is forced, a change leaves a majority of voters
// that answer. No change removes a replica that installs a snapshot. A member is healthy if the leader replicates to it
// and its disk has room, whatever its status says. The leader tells a removed replica that it is no member, and the
// replica then calls no other. [Readdress] lets members find each other that have all moved. A node gets a vote after a
// short round of catching up (Ongaro's thesis, section 4.2.1). Replicas whose state machines are more than one version
// apart do not work together.
//
// # Timeouts
//
// A short heartbeat timeout finds a dead leader soon, but also deposes one that is only busy. So dead processes are
// found in another way than all other failures.
//
// A dead process: its kernel closes its connections and refuses new ones. Each node holds an idle liveness connection
// to every other (leaderwatch.go). When the leader's breaks, the node dials again; if it is refused, it asks the other
// voters whether they are refused as well. If a majority of all voters is, the one with the longest log (then the
// smallest id) sends itself Raft's TimeoutNow and is elected. That takes a few round trips and the election's three
// small synced writes, and no timer. A single node with a broken path to the leader starts no election.
//
// Everything else (a host that is gone, a partition, a paused process) is
// noticed by Raft's own timers: a follower starts an election when a timer,
// drawn from [H, 2H], finds the last contact older than H, and with pre-vote
// the others refuse until their own timers say the same: about 2.1 H in the
// median, 3 H at most. H = 300 ms is for hosts whose processors are all taken.
// Stalls of a disk do not delay heartbeats: the leader sends them from
// goroutines of their own, at intervals of H/10 to H/5, and followers answer
// them beside the log writes.
//
// Heartbeats also go on while a write to the log hangs, so no other replica would ever be elected. When a write takes
// longer than [Config.DiskHangLimit], the watchdog ends the heartbeats and calls OnFatal.
//
// # Audits
//
// With its status, each replica reports whether the leader's record of L1 agrees with its own endpoints
// ([Node.SetAudit], [Node.Audits]). Nothing here decides by it.
//
// # Why not plain hashicorp/raft
//
// Its own parts would be simpler. But VerifyLeader can confirm a replaced leader, which then serves a stale read (see
// Reads). Its transfer of leadership stops writes while the target is dead (see Transfers). Its replication and its
// stores can lose or invent an acknowledged write when disks or networks fail; README.md lists those faults.
//
// # What it assumes
//
//   - fsync is durable, and a vote that was written stays written. A replica
//     that restarts with empty, damaged or older stores has forgotten its votes. It takes no
//     Raft message until that is safe (see package admission).
//   - The network may lose, delay, reorder and duplicate; clocks may differ.
//     Safety never depends on a clock, and the log's time on no single one (see Time).
//   - A plaintext listener trusts every process that reaches it. So plaintext is refused
//     beyond loopback unless the configuration allows it.
//     With [Config.TLS] every connection is mutual TLS (package mtls), and a
//     node is the one that its certificate names.
//   - Members do not guard against each other: a member may send any Raft
//     message, but calls of the peer service only in its own name (package transport).
//
// # What it assumes about Raft and the stores
//
// hashicorp/raft is used as it comes. Everything that it sends, receives and writes passes a
// layer of this package, and README.md lists the faults that the layers prevent. They rest on
// the following. A test fails when a newer version of a library behaves otherwise.
//
//   - Raft compares no entry when a request names none before its own, and commits up to the
//     index that the request names (TestAFollowerCommitsOnlyWhatWasCompared,
//     TestASnapshotWithinAnUncommittedEnd).
//   - Only heartbeats take Raft's fast path, and Raft's main goroutine handles a heartbeat that
//     does not (TestAHeartbeatTakesNoTermBack, TestHeartbeatsPassABusyReplica).
//   - Raft writes its term before it votes, then the vote's term, then its candidate. It deletes
//     the end of its log only right before it writes the replacement, from one goroutine
//     (TestRaftChangesItsStoresInThisOrder).
//   - Raft acknowledges no entry and gives no vote when the write failed
//     (TestAFailedWriteThatTookEffectEndsTheProcess, TestAVoteIsOnDiskWholeOrNotAtAll).
//   - Raft accepts that a compaction deletes less than it asked for, and sends a snapshot when
//     an entry is gone (TestAFollowerThatRestoresSlowlyCatchesUp).
//   - bbolt leaves a file as it was when it finds no room, and goes on when there is some
//     (TestBoltGoesOnAfterItFoundNoRoom). raft-boltdb commits a transaction when it opens, which
//     makes a half-written one durable (TestRaftBoltCommitsWhenItOpens).
//   - raft-wal takes the room of a whole segment at once (TestRaftWALTakesASegmentAtOnce), and
//     returns ErrSealed from the first failure to make one on
//     (TestALogThatCannotRotateEndsTheProcess).
//   - raft-wal still reads deleted entries from its newest file, so that a follower often needs no
//     snapshot (TestRaftWALReadsDeletedEntries).
//   - A snapshot is a directory TERM-INDEX-MILLISECONDS with meta.json and state.bin, whose name
//     ends in .tmp until it is whole (TestNoClaimOfASnapshotIsBelieved).
package cluster
