// Package process contains only tests: a cluster of three processes of the holdfast binary, with real TCP and real
// disks, an L1 in the test's own process, and faults that need no privileges while an order flow runs. Linux only.
//
//	go test ./jepsen/process -v -run TestKillTheLeader    one fault; begin reading there, in faults_test.go
//	make runbooks                                         the procedures
//	make test-alerts                                      the alerts
//
// # The cluster
//
// `holdfast init` writes the configurations. In a test with partitions, their addresses are those of relays (package relay),
// one in front of each replica. Cutting every link from and to a replica partitions it from its peers, while clients and L1
// still reach it: the hardest case for a leader that does not know yet. Forwarding, the one RPC path between replicas, stays
// open.
//
// # The faults
//
//	kill       SIGKILL of the leader, and a restart once another one leads
//	pause      SIGSTOP of the leader for a few seconds, then SIGCONT
//	partition  every link of the leader cut (resets) or held (silence), then healed
//	mixed      a seeded sequence of all of them, at the leader or any other replica
//
// # The procedures
//
// With HOLDFAST_RUNBOOKS=1 the tests run the commands of deploy/manual/runbooks as they stand there: bootstrap, key
// rotation, stolen keys, replacing a replica, a damaged replica, disputed roots, a lost quorum, a lost cluster, another
// L1 endpoint, another contract, proofs, and rolling restarts and upgrades (from the release to this build, and from
// this build to the next version).
//
// The procedures on a running exchange use production's layout (layout_test.go), whose S3 server `.ci/with-s3` starts.
// Sequencers trade under a lease meanwhile, and users deposit and force exits (exchange_test.go). In the end the settings
// must be the same, L1 must have the acknowledged orders, and every user must be paid exactly. These tests need two
// idle cores: the chain and the traders keep their pace, so with less the proofs fall behind until a wait times out.
//
// A plain cluster serves where that layout cannot: for a bootstrap, a cluster that begins without proofs, contract 1,
// and a new program or verifier, for which production's contract waits 30 days.
//
// With HOLDFAST_RELEASE=COMMIT the same tests take their pages from that release, and two more run its example
// programs, all with today's binary and clients. `make test-full STEPS=releases` does so for the previous release. If a
// page's blocks change, its test must keep the steps that this release's page needs.
//
// # The alerts
//
// With -alerts (`make test-alerts`) Prometheus and Alertmanager watch a cluster of its own through each incident of
// incidents_test.go. These faults need root. TestEveryAlertHasAnIncident runs always.
//
// # The checks
//
// Once all faults have ended and every batch is finalized, the tests decode the data on L1 and in the archive. They
// never rely on a replica's word about itself:
//
//   - L1's commit events name every batch once and in order, and the archived
//     batches of these header hashes form a chain.
//   - Every accepted receipt's transition stands in the payload at the sequence
//     number of the receipt, and every transition of the payloads has exactly one
//     receipt: nothing lost, nothing twice.
//   - A (session, sequence) that is submitted again gets its first receipt, or the answer that it was acknowledged, and
//     changes nothing.
//   - The model in jepsen/models replays the payloads. It accepts every transition, fills as the receipts say, and ends
//     with the books of every replica.
//   - All replicas state the same root for each batch, which is the payload
//     chain's and L1's.
//   - During the faults, a linearizable read at any replica sees every write
//     that was acknowledged before the read began.
//
// # Figures
//
// TestFailover measures the time from SIGKILL of the leader to the first
// accepted write and prints one line; HOLDFAST_FAILOVER_ROUNDS says how often
// (3 without it), and adds the same for a leader that is frozen or cut off.
// HOLDFAST_SIM_SEED chooses another mixed sequence. If
// HOLDFAST_PROCESS_KEEP names a directory, configurations, data and logs of each
// test are copied there when it ends.
package process
