// Package simulation runs whole clusters in simulated time. The state machine, the cluster node, sync/manager, the L1
// client, follower and transaction managers, sync/da, the guest and the contract's bytecode are the real ones. The
// network, disks, clocks, the chain's nodes, the object store, executor processes and provers are simulated.
//
//	make simulate SEED=12   # one seed, with its timeline and the replicas' logs
//
// README.md has the other commands, and the mutants. A caller of [Run] must be inside a testing/synctest bubble.
//
// # A run
//
// Client sessions trade and retry, a user deposits and claims on L1, and the leader's duties take every batch to
// finality. Random faults (faults.go) alternate with scenes (scenes.go), which stage the faults of cluster/README.md.
// The network drops, delays, reorders and duplicates messages. All the while the systems around the cluster fail:
//
//	L1 (l1.go, endpoints.go)   reorgs, dropped transactions, fee spikes, outages, an endpoint that stalls; requests that
//	                           hang and arrive late; late and lost answers; HTTP status 429 and 503
//	archive (archive.go)       errors, lost answers, operations that hang and take effect late; a hang of all
//	                           operations, which outlasts a change of leader and a restart
//	executor (executor.go)     crashes, hangs, late answers, and a wrong root, once for a batch
//	provers (provers.go)       abandoned leases, proofs after the lease has expired, invalid proofs, crashes on long ranges
//
// [Summary] counts each kind, and the test fails if one never occurs. The seed also selects the configuration:
//
//	1 of 5    five replicas instead of three
//	1 of 2    a short log, so that a replica that was away needs a snapshot
//	1 of 3    deposits are credited after one block, so that a reorg rolls the cluster back
//	4 of 11   two sequencers compete for the lease in both modes, an operator rolls the open batch back, and anchors
//	          wait for the attestations of a slow trading core (sequencers.go)
//	2 of 7    finality needs proofs
//	2 of 13   commits carry the payloads in call data instead of naming the archive
//	6 of 17   version 2 of the program and the contract, with exit requests (exits.go); in rollup mode with call data;
//	          with proofs, mostly by ranges and with little space for their inputs
//
// Under package simtime a seed also fixes Raft's timers and the order of goroutines, so a run replays exactly
// (trace.go). Without it, a seed fixes only the faults and scenes.
//
// # What is checked
//
// At each seal of each replica, across restarts: the same index has the same root, header and digest (invariant 1). For
// each asset three numbers are equal: the supply on record, the sum of the balances, and the amounts that the payloads
// so far deposited and imported less those withdrawn. Each account has locked the amount that its resting orders
// demand. Each deposit is the one that L1 has at its place in the queue, and is final there, unless it is credited
// early (invariant 7). The leaves are decoded here, by the layout that deploy/manual/reference/formats.md states, not
// by the code of fsm/state.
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
// also by a reorg. Nothing halts. The contract holds the cluster's headers (invariant 5).
//
// At the end: a retry of an acknowledged transition gets the first receipt again, or the answer that a rollback removed
// the transition, if one on record did. Every transition that took effect and stands is known to a client, took effect
// once, and traded as the model of jepsen/models does (invariants 6 and 8). On every replica each balance is that of
// the receipts' ledger, and each book is the model's. Every entry that L1's queue kept is consumed once. An exit
// cancels exactly the orders that lock its asset, and pays the whole balance to the account's owner alone. Every
// withdrawal is paid once, under the index that its receipt names. The contract's token balances are then the sums of
// all balances (invariant 7). All replicas are equal, and every sealed batch is finalized.
//
// With sequencers (grants.go): at most one epoch writes at a time, none after a rollback, and no other session trades.
// A lease lasts for its duration after each renewal, and expires in the end (invariant 14). Exactly the wrong claims
// are disputed, and no batch can be anchored that was not attested (invariant 15).
//
// On the wire and on the disks: a replica votes once in a term, and never for a candidate whose log is behind its
// own. Its term never goes back. All state machines get the same entries. A linearizable read sees every acknowledged
// write. The log's time is never more than 2 s ahead.
//
// Before and after each scene: within 30 s the cluster takes writes, and every member votes, is healthy and serves
// linearizable reads. During a scene: within 5 s the members list or a replica's log says what is wrong.
//
// # Not simulated
//
// The tests of sync/manager and sync/layer1 cover these: blobs and alt-DA, pairings (a proof is a hash here), the
// WebAssembly runtime, checkpoints, an archive that loses objects, endpoints that lie, a freeze, and divergences that
// need a reconciliation, such as removed batches that fit the contract again. Those of cluster cover the files of bbolt
// and raft-wal, and TCP with its handshakes and liveness connections. Unsynced writes to the data directory's other
// files are never lost.
package simulation
