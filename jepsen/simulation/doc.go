// Package simulation runs whole clusters in simulated time: the real state machine and the real cluster node over an
// in-memory network that drops, delays, reorders and duplicates messages.
//
//	go test ./jepsen/simulation -v -run Seeds -seed 12   # one seed, with the replicas' logs
//
// cluster/README.md has the other commands and the table of mutants. A caller of [Run] must be inside a testing/synctest
// bubble.
//
// # A run
//
// Every fifth seed has five replicas, the others three; every second one keeps a short log. Random faults (faults.go) take
// turns with scenes (scenes.go), which stage the faults of cluster/README.md.
//
// Client sessions retry, the leader seals and anchors, and the zkVM layer now and then states a
// wrong root first. A scripted L1 has reorganizations and outages, and its contract takes deposits and pays
// withdrawals. In every third seed a deposit is credited one block after its own, so that a reorganization that
// orphans it rolls the cluster back.
//
// In four seeds of eleven, two sequencers compete for the lease in both modes (sequencers.go), an operator now and then
// rolls the open batch back, and anchors wait for the attestations of a slow trading core.
//
// # What is checked
//
// At each seal of each replica, across restarts: the same index has the same root, header and digest (invariant 1).
// For each asset three numbers are equal: the supply on record, the sum of the balances, and the amounts that the
// payloads so far deposited and imported less those withdrawn. Each account has locked the amount that its resting
// orders demand. Each deposit is the one that L1 has at its place in the queue, and L1 can no longer take it back,
// unless it is credited early (invariant 7). The leaves are decoded here, by the layout that fsm/FORMATS.md states,
// not by the code of fsm/state.
//
// Every 20 ms: heads are in order (invariant 2). Within a replica's life the finalized head never moves back. The
// sealed, executed and published heads move back only by a rollback that is on record, the committed and proven ones
// also by a reorganization. Nothing halts. A zkVM root that differs moves no head and is a divergence on record
// (invariant 4). The contract holds the cluster's headers (invariant 5), and never owes more of an asset than it
// holds (invariant 7).
//
// At the end: no commit was sent in vain, and none took effect twice (invariant 5). A retry of an acknowledged
// transition gets the first receipt again, or the answer that a rollback removed the transition, if one on record
// did. Every transition that took effect and stands is known to a client, took effect once, and traded as the model
// of jepsen/models does (invariants 6 and 8). On every replica each balance is that of the receipts' ledger, and each
// book is the model's. Every deposit that L1 kept is credited once. Every withdrawal is paid once, under the index
// that its receipt names. The contract then holds the sum of all balances of each asset (invariant 7). All replicas
// are equal, and every sealed batch is finalized.
//
// With sequencers (grants.go): at most one epoch writes at a time, none after a rollback, and no other session trades. A
// lease lasts for its duration after each renewal, and expires in the end (invariant 14). Exactly the wrong claims are
// disputed, and L1 holds no batch that was not attested (invariant 15).
//
// On the wire and on the disks: a replica votes once in a term, and never for a candidate whose log is behind its
// own. Its term never goes back. All state machines get the same entries. A linearizable read sees every acknowledged
// write. The log's time is never more than 2 s ahead.
//
// Before and after each scene: within 30 s the cluster takes writes, and every member votes, is healthy and serves
// linearizable reads. During a scene: within 5 s the members list or a replica's log says what is wrong.
//
// Not simulated: removed batches that fit the contract again, which is a matter of reconciliation (tested in sync/manager);
// fee replacement; the duties of sync/manager themselves, of which this package has a small double; the files of bbolt and
// raft-wal; unsynced writes to the data directory's other files; and TCP with its hellos and liveness connections.
//
// A seed fixes the faults and scenes, but not Raft's timers or the order of goroutines. So a failing seed need not fail
// again, and the test keeps its logs in a file.
//
// # What broken builds showed
//
// Each defect below was put in on purpose, and 20 seeds were run, with random faults alone.
//
//	defect                                            seeds  flagged as
//	a retry is executed again, its first receipt sent  20    8: more accepted than clients know of
//	an unknown outcome is answered as accepted          7    sequence gaps; 6, 8: the retry's receipt differs
//	intents may overlap and repeat batches             20    5: commits without effect
//	one replica writes a stray leaf before batch 5     18    1, at that seal; the replicas quarantine it
//	maker fees are charged and not credited            20    7: balances below the supply
//	one unit of each sale goes to the fee account      20    7: balances differ from the receipts
//	the zkVM may state any root                        11    4 (as often as it states another one)
//	an older snapshot takes a replica back              2    2: heads moved back
//
// The last defect was not deliberate: the check found it in fsm.Machine.Restore. Defects of deposits, withdrawals and
// rollbacks, in 21 or 60 seeds, a third of which credit early:
//
//	defect                                            seeds  flagged as
//	a deposit is credited once it is in a block        14/21  7: credited, not final on L1
//	a reorganization leaves deposits on record         10/21  nothing settles: the queue is another
//	a deposit credits one unit more                    21/21  7: balances above the supply
//	a withdrawal debits one unit less                  21/21  7: balances above the supply
//	two withdrawals' receipts name one index           60/60  7: no payload has such a withdrawal
//	a rollback keeps the open batch's transitions       4/21  7: balances differ from the payloads
//	a rollback forgets the last of a session's range    3/21  6, 8: it answers its old receipt
//	a rollback keeps a batch with an orphaned deposit   2/60  7: the queue is not what was consumed
//	removed content stays an anchor's                   5/60  5: it is sent again
package simulation
