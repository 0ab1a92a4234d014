// Package devnet runs the whole system in one command: an L1, a cluster of replicas, an order flow through the public API,
// and an audit of the result.
//
//	holdfast devnet --duration 20s        Run: an order flow, then the audit
//	holdfast debug drill leader-kill            Drill: the same under a repeated fault
//	holdfast debug bench submit --replicas 3    StartCluster: only the replicas, for a load of the caller's
//	holdfast devnet conformance a         Conformance: the conformance kit against the caller's trading core
//
// The replicas are those of production (package node), in this process or in processes of their own, with real TCP and real
// disks. The flow uses rpc/client, so the client handles failover and retries. The L1 is an Ethereum chain in this process
// with real JSON-RPC, or any development chain that is given by its URL.
//
// # The steps of a run
//
//  1. The L1 starts, and the run deploys the contract.
//  2. The replicas start, with the book of Options.Beginning if there is one, and elect a leader. An independent
//     trading core (jepsen/engine) follows them in attested mode, and no batch is anchored before it agrees. It takes
//     no lease, so every session may trade.
//  3. The run submits the flow's setup, unless there is a book, and then the flow. The flow ends after Options.Duration, by
//     itself, or with the context. With Options.Stay everything else then runs on until the context ends.
//  4. The run drains: it waits until all sealed batches are finalized on every replica, for at most Options.Drain.
//     Replicas that a user has stopped with a signal are left out, as long as a majority runs.
//  5. The audit compares L1 and the archive with the receipts. It does not trust the replicas.
//
// # The audit
//
// For each batch the contract names a header hash, and the audit decodes the archive's object of that name. Every
// transition that was acknowledged as accepted must be there at the sequence number of its receipt. The audit counts
// commits by the contract's events. It compares the roots of all replicas, of the zkVM and of the contract. It also
// compares the root before batch 1 with the root of the book that the run began with.
//
// If the drain ran out of time, transitions that the replicas have and L1 still lacks count as pending, not as lost.
//
// # The production settings
//
// With Options.ProductionRate the replicas seal, commit and prove as on a real chain, in compressed time. The summary
// then has the proofs and the gas of a [Day].
//
// # Drills
//
// A drill is a run whose replicas are processes. While the flow runs, the drill causes the same fault again and again.
// Each round begins when all layers agree. It ends when every batch that was sealed at the end of the fault is final on
// every replica, and no checker finds a difference. The time to the first write is measured by a client, from the fault to
// a receipt. The audit at the end is the same as for other runs.
//
//	leader-kill      SIGKILL. The replica starts again a second after another replica has taken a write
//	leader-freeze    SIGSTOP of the leader, whose connections stay open, and SIGCONT
//	leader-transfer  the leader is asked to hand over
//	partition        a relay before each replica resets every connection from and to the leader. Clients and L1 still reach it
//	l1-outage        JSON-RPC and the Beacon API answer 503 for three seconds
//	l1-reorg         the newest four blocks are replaced by five empty ones
//	disk-full        every disk has less free space than its reserve, so replicas refuse writes with DISK_FULL. Then all but the
//	                 leader get space, so that the leader hands over. In the end the leader gets space too
//	disk-failing     the leader's files may not grow (prlimit(2), RLIMIT_FSIZE 0), so every write fails. Linux only
//	replace-node     a follower is killed, its data directory is removed, and it starts again
//	cluster-loss     every replica is killed and every data directory removed. `holdfast recover l1` restores the state from L1
//	                 and the archive, with the guardian's key, and the replicas start on copies of it
//	backup-restore   `holdfast backup` runs under load. Once L1 is ahead of the backup, the cluster is lost, with the
//	                 archive's checkpoints and older payloads. `holdfast backup restore` brings it back
//	sequencer-kill   the holder of the lease loses all its connections for good, so it does not resign. When the standby
//	                 trades, an order arrives late in the dead one's session, and must be fenced
//	core-drift       the holder's core charges one unit too much for an order. In checked mode the order is undone. In
//	                 attested mode anchoring halts, until the drill ends the halt as the runbook says
//
// In the last two drills the flow goes through a primary and a standby sequencer in this process, which run
// client.RunCore. Each round causes the fault once in each mode, with a planned handover before. The time to the first
// write ends with the next holder's first accepted order. The audit also checks that the writes of no two epochs
// overlap, and that L1 has no disputed order, except in a block after the operator's decision.
//
// A lost cluster takes no write before it is recovered. So the time to the first write is then the time of the whole
// recovery, and the flow continues in a new session. Acknowledged transitions that had not reached L1 are lost with the
// disks. The report counts them separately, and the audit checks everything else as in other runs.
//
// The drill operator-gone has no order flow and one round, on contract 2 in rollup mode. Four traders leave money in
// balances, resting orders, fees, withdrawals, unverified batches and the L1 queue. Then the replicas and the archive
// are destroyed. With a new watcher, `holdfast exit` and `holdfast claim` must pay everybody exactly, and empty the
// contract.
//
// On a running cluster only leader-transfer is allowed. Its writes cancel an order that cannot exist, so the book does not
// change.
//
// # Memory
//
// The audit needs every acknowledgement. So a run keeps 16 bytes for each accepted transition (115 MB an hour at 2,000 a
// second), and some 50 bytes during the audit. A run without an end is for watching, not for days.
package devnet
