// Package node wires the parts of one replica together, and runs them until a context ends. `holdfast node` is little more
// than this:
//
//	cfg := config.Default() // one replica, no L1
//	err := node.Run(ctx, node.Options{Config: &cfg, Logger: log, Ready: func(r *node.Replica) {
//		// the API serves; r has the state machine and the Raft node
//	}})
//
// The package's example runs this. To learn the code, read [Run] from top to bottom, along with the steps below.
//
// # Duties of the caller
//
//   - Pass a valid configuration, such as one from config.Load, and a logger.
//   - End the context to stop the replica, and wait for Run. Run owns the parts that it starts, and waits for them.
//   - Exit if Run returns an error. The next start resumes from the data directory.
//   - Call [LimitHeap] first if the process runs only one replica. Run itself raises GOMAXPROCS for the whole process.
//
// # A start
//
// Each step needs only the steps before it. If a step fails, Run closes them in reverse order and returns the error.
//
//  1. Sockets. The API and HTTP bind their ports first, because a port in use is the commonest mistake.
//  2. Credentials. With TLS, the certificate must name this replica.
//  3. The state machine (package fsm), still empty.
//  4. The other layers: the zkVM executor, the L1 client with its signers, the DA providers and the proof verifiers. A wrong
//     chain, key or archive ends the start. An L1 that is down does not, because writes do not need it.
//  5. The Raft node (package cluster). It opens the data directory, binds its port and restores the newest snapshot. From here
//     on the replica votes and applies entries.
//  6. The manager (package sync/manager). The Raft node runs the manager's duties whenever this replica leads.
//  7. The gRPC API and HTTP, and concurrently the consistency checker and the watchers of settings and certificates. Run logs
//     "replica serves" and calls Options.Ready. There may be no leader yet.
//
// Two steps wait for an election. A leader that finds no history asks a recovery.Beginner how to begin: with a new genesis, with the
// state restored from L1 and DA, or not at all (invariant 12). And once the genesis is applied, a replica whose configuration
// names another contract stops with [ErrOtherAnchor].
//
// HTTP serves the console at /, the API for browsers and scripts, /metrics for Prometheus, /healthz (the process is not
// broken) and /readyz (the replica is caught up).
//
// # A stop
//
// A replica stops when its context ends, or when a part fails for good. The steps are the same, and Run returns the failure.
//
//  1. The Raft node closes, within node.shutdown_timeout. A leader first hands over leadership, while the API still answers.
//     Pending writes get their outcome.
//  2. The state machine waits for a seal that is in progress.
//  3. The gRPC API drains for half a second at most. Then it cuts off the remaining calls.
//  4. HTTP and the background work end, and the last spans go to the collector of traces.
//  5. The other layers and the sockets close.
//
// Safety depends on none of these steps. A process that is killed loses no acknowledged write (invariant 6); its clients wait
// for an election, and send their pending writes again.
//
// # Why not close the API first
//
// That is the usual order for a server. But a pending write gets its receipt only from the Raft node, and through the API. With
// the API gone first, each restart would leave its clients with unknown outcomes.
package node
