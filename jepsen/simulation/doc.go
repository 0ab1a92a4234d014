// Package simulation runs the whole product in simulated time. Replicas are node.Run, with gRPC, TLS, raft-wal and
// bbolt. The watcher, the prover's workers, the Go client, the command line, the guest and the contract's bytecode are
// the real ones too. The network, power cuts, clocks, the chain's nodes, the object store and executor processes are
// simulated.
//
//	make simulate SEED=12   # one seed, with its timeline and the replicas' logs
//
// README.md has the other commands, and the mutants.
//
// # A run
//
// A seed draws a deployment (deployment.go) and a plan (plan.go). Every third deployment is the one for production: TLS,
// a rollup in call data, proofs of ranges, a lease with a required core, a limit on withdrawals, a quorum of two of
// three endpoints, and a watcher. The others draw each of these, the minimum version (5 or 6), the log's store and
// how early deposits are credited. A tenth of all seeds run program 1.
//
// Clients trade and retry, read and wait for finality (readers.go), and watch (watches.go). Sequencers misbehave
// (sequencers.go), or run an engine under the Go client (engines.go). Users deposit, exit and claim on L1, and the
// leader's duties take every batch to finality.
//
// Random faults (faults.go) alternate with scenes (scenes.go), which stage the faults of cluster/README.md. The network
// delays and breaks connections, and Raft's messages are lost and repeated. A power cut loses or tears the writes that
// were not synced (internal/volume). All the while the systems around the cluster fail:
//
//	L1 (l1.go, endpoints.go)   reorgs, dropped transactions, fee spikes, outages, an endpoint that stalls; requests that
//	                           hang and arrive late; late and lost answers; HTTP status 429 and 503; backends that lag,
//	                           are on an orphan, or have pruned; under a quorum, an endpoint that lies or is silent
//	archive (archive.go)       errors, lost answers, operations that hang and take effect late; a hang of all
//	                           operations, which outlasts a change of leader and a restart
//	executor (executor.go)     crashes, hangs, late answers, and a wrong root, once for a batch
//	provers (provers.go)       abandoned leases, proofs after the lease has expired, invalid proofs, crashes on long ranges
//
// Once in a run the operator has a bad day (operator.go). Settings, members, keys and the minimum version change,
// payloads are pruned (upkeep.go), the guardian pauses and reverts, L1 gets a foreign or removed batch (thieves.go),
// layers dispute a batch (disputes.go), L1 contradicts itself (branches.go), and often the cluster is lost and
// recovered (recoveries.go), sometimes while its endpoints are behind (lagging.go). The operator then ends each halt
// with one of the remedies that the cluster prints (remedies.go). Crashes, partitions and lost messages strike during
// the commands and interrupt recoveries, at a rate that the seed draws. Some runs end with a freeze, after which
// everybody must be paid exactly (freeze.go).
//
// Under package simtime a seed also fixes Raft's timers and the order of goroutines, so a run replays exactly
// (trace.go). Without it, a run uses the real clock, and its only faults are reorgs, stalled endpoints and the like on
// L1, and a restart of all replicas.
//
// # What is checked
//
// Package internal/ledger judges what anybody was told, and what may be lost (invariants 6 to 8). The other checks are
// of mechanisms whose failure need not reach a client in a run.
//
// At each seal of each replica, across restarts: the same index has the same root, header and digest (invariant 1). The
// balances, locks and books are the model's, and each supply is the sum of the balances (invariant 7). The leaves are
// decoded here, by the layout that deploy/manual/reference/formats.md states, not by the code of fsm/state.
//
// When an entry is first applied (anchors.go): a batch counts as executed only if an execution gave its root, and a
// root that differs is a divergence on record (invariant 4). A published batch is in the archive. A recorded proof is
// valid. No new anchor has a batch that a live one has (invariant 5). No deposit blocks the queue.
//
// The three fences of an anchor back each other up, so each is checked on its own (fences.go). A copy of the cursor
// must refuse an intent of an earlier epoch, for other batches than the next, or at a used nonce. A transaction that
// leaves a replica is recorded, has no batch that a rollback removed, and comes from a leader that had no successor
// when it last waited. The contract must revert a commit with an earlier epoch, or a wrong lineage, number, parent hash
// or pre-root.
//
// In each L1 block (contract.go): commits take effect once and in order, and none reverts unless deposits are credited
// early (invariant 5). No proof is refused, no withdrawal is paid twice, and the contract can pay each (invariant 7).
//
// Every 20 ms: heads are in order (invariant 2). Within a replica's life the finalized head never moves back. The
// sealed, executed and published heads move back only by a rollback that is on record, the committed and proven ones
// also by a reorg.
//
// On the bad day each dispute gets its halt. No batch that was reverted, disputed or behind a halt is committed before
// the operator has chosen a remedy that keeps it. A recovery keeps the settings, the limits, the versions, the lease's
// epoch and the halts (decisions.go). A key that its sources have does not execute again.
//
// At the end: L1 has finalized the cluster's whole history, every entry of its queue is consumed, and every withdrawal
// is paid. The contract's token balances are the sums of all balances. All replicas and the watcher are equal. A retry
// gets the first receipt again, or the answer that a rollback removed the transition (retries.go).
//
// With sequencers (grants.go): at most one epoch writes at a time, none after a rollback, and no other session trades.
// A lease lasts for its duration after each renewal, and expires in the end (invariant 14). Exactly the wrong claims
// are disputed, and no batch can be anchored that was not attested (invariant 15).
//
// On the wire and on the disks: a replica votes once in a term, and never for a candidate whose log is behind its
// own. Its term never goes back. It reports a lost vote or entry only if its disk was ever copied. All state machines
// get the same entries. The log's time is never more than 2 s ahead.
//
// Before and after each scene: within 30 s the cluster takes writes, and every member votes, is healthy and serves
// linearizable reads. During a scene: within 5 s the members list or a replica's log says what is wrong.
//
// # Not simulated
//
// The tests of sync/manager, sync/layer1 and sync/recovery cover these: blobs, whose commitments alone would take more
// CPU time than a run has; the WebAssembly runtime; and a new program version.
// Keys are plain files, and no replica serves HTTP.
package simulation
