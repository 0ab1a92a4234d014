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
//   - Exit the process in OnFatal. Any goroutine may call it, more than once, and it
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
// The parts with a safety argument of their own are packages under internal/. None of them knows Node, which connects
// them (wire.go); ARCHITECTURE.md has the diagram. Each has its argument in its package comment:
//
//	transport    handshake and wire format, and the safeguards around Raft's messages
//	peers        addresses, clients and statuses of the other replicas
//	admission    whether this replica may take part: empty disks, older copies, clones, forks
//	membership   health, and changes of Raft's configuration
//	roots        the comparison of state roots
//	readindex    linearizable reads, and the confirmation of leadership
//	failover     fast elections after the leader's process has died
//	logclock     the log's time
//	stall        whether a leader has stopped committing, or confirming its leadership
//	diskwatch    full and slow disks
//	preference   when leadership may return to a preferred replica
//
// This package keeps the write path (writegate.go, intake.go, submit.go, propose.go) and leadership (leader.go,
// begin.go, transfer.go, preferred.go, lease.go).
//
// # A submission, and where a replica may die
//
//   - The leader dies before it proposes the entry: the transitions were not applied, and never will be.
//   - It dies after the entry is on its disk: the next leader has the entry, or replaces it. The caller's outcome is
//     unknown.
//   - It dies after a majority has the entry on disk: the entry is committed, and the next leader applies it. The
//     caller repeats session and sequence, and gets the first receipt.
//   - A follower dies: the others continue. It reads its log at the start, and gets the rest from the leader. If its
//     log or its votes are damaged, it takes part only when that is safe (see package admission).
//
// # Outcomes
//
// Applied: a receipt (a business rejection is one too). Definitely not applied:
// NotLeaderError, OverloadError, DiskError, TooLargeError, ErrClosed, or an error that
// wraps [ErrNotApplied]. Unknown: UnknownOutcomeError, after leadership was
// lost, at shutdown, or after a store error. Raft drops futures at shutdown, so
// every wait for one goes through task.Group.Await.
//
// # Overload
//
// Two figures limit admission: the transitions in flight, and the entries that the state machine is behind the log.
// Beyond either limit an OverloadError says when to try again. While the zkVM layer or L1 is too many transitions
// behind, intake is slowed to [Config.SlowRate]. That is never 0: no other layer stops trading.
//
// # Disks
//
// [Config.DiskReserve], [Config.DiskBudget] and [Config.LogBudget] set the limits. Below the reserve, here or on too
// many voters, a leader refuses transitions with a [DiskError]; reads and the commands of its duties continue. Below a
// quarter of the reserve, plus 64 MiB with the wal store, neither the log nor a snapshot grows: the rest is for terms
// and votes. A replica also refuses transitions when its log reaches the budget, and after a failed write until a trial
// write succeeds. Every refusal ends by itself, once the free space exceeds the reserve by a quarter.
//
// A leader steps down if its disk is full, if its writes keep taking [Config.DiskSlowLimit], or if it cannot commit
// an entry or confirm its leadership for [Config.StallLimit], provided that another voter may be better placed. Heartbeats
// continue while a write hangs, so nobody else would be elected: after [Config.DiskHangLimit] the watchdog stops them
// and calls OnFatal.
//
// # Time
//
// Every timestamp in the log comes from [Node.TimeMs], which follows the median of the voters' clocks. The sequencer's
// lease is not timed by the log, but by the leader's monotonic clock, from the start of its term. The leader proposes
// its expiry, the steps of its dead man's switch, and the credit of deposits that its holder ignores.
//
// # Transfers
//
// Leadership goes only to a voter that answers this leader's AppendEntries, keeps up, and has free disk space. Writes
// wait while the voter catches up and is elected, three election timeouts at most, and continue here if it is not
// ([TransferError]). Raft's own transfer refuses writes for as long as a dead voter does not answer, and is not used.
//
// # Membership
//
// Raft's latest configuration names the members. [Config.Peers] only bootstraps it, and tells a joining node where to
// find it. An empty or damaged replica is demoted, resynced and promoted by the leader; with [Config.Join] the operator
// decides when ([Node.AddNonvoter], [Node.Replace]). [Readdress] lets members find each other after all have moved.
//
// # Timeouts
//
// A dead process is detected without a timer (package failover). A lost host, a partition or a paused process is
// noticed by Raft: a follower starts an election when a timer, drawn from [H, 2H], finds the last contact older than
// the heartbeat timeout H, and with pre-vote the others refuse until their own timers agree. That takes about 2.1 H in
// the median, and 3 H at most. H = 300 ms allows for hosts whose CPUs are saturated. Disk stalls do not delay
// heartbeats: the leader sends them from separate goroutines, every H/10 to H/5, and followers answer them concurrently
// with log writes. A connection is closed when a message stalls for [Config.TransferIdleLimit].
//
// # Audits
//
// With its status, each replica reports whether the leader's record of L1 agrees with its own endpoints
// ([Node.SetAudit], [Node.Audits]). Nothing here decides by it.
//
// # Why not plain hashicorp/raft
//
// Its own parts would be simpler. But VerifyLeader can confirm a replaced leader, which then serves a stale read
// (package readindex). Its transfer of leadership stops writes while the target is dead (see Transfers). Its
// replication and its stores can lose or invent an acknowledged write when disks or networks fail; README.md lists
// those faults.
//
// # What it assumes
//
//   - fsync is durable, and a vote that was written stays written. A replica
//     that restarts with empty, damaged or older stores has lost its votes. It takes no
//     Raft message until that is safe (see package admission).
//   - The network may lose, delay, reorder and duplicate; clocks may differ.
//     Safety never depends on a clock, and the log's time on no single one (package logclock).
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
//   - bbolt leaves a file as it was when it finds no free space, and continues when there is some
//     (TestBoltGoesOnAfterItFoundNoRoom). raft-boltdb commits a transaction when it opens, which
//     makes a half-written one durable (TestRaftBoltCommitsWhenItOpens).
//   - raft-wal allocates a whole segment at once (TestRaftWALTakesASegmentAtOnce), and
//     returns ErrSealed from the first failure to make one on
//     (TestALogThatCannotRotateEndsTheProcess).
//   - raft-wal still reads deleted entries from its newest file, so that a follower often needs no
//     snapshot (TestRaftWALReadsDeletedEntries).
//   - A snapshot is a directory TERM-INDEX-MILLISECONDS with meta.json and state.bin, whose name
//     ends in .tmp until it is whole (TestNoClaimOfASnapshotIsBelieved).
package cluster
