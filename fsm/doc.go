// Package fsm is the replicated state machine. It applies every committed Raft entry to the order book, the batches, the
// sessions and the cursor.
//
//	machine := fsm.New(fsm.Config{OnFatal: end})
//	result := machine.Apply(&raft.Log{Index: 3, Type: raft.LogCommand, Data: frame}).(*fsm.Result)
//	result.Receipts // one for each submission
//	result.Root     // of the newest sealed batch
//
// The package's example runs this, with the commands that begin a history, submit and seal.
//
// # Duties of the caller
//
//   - Raft's FSM goroutine calls Apply, ApplyBatch, Snapshot and Restore. Any goroutine may call all other methods. Close each
//     [tree.View].
//   - The response of an Apply future is always a *[Result]. An Err in it is a typed refusal that changed nothing, unless it
//     wraps [ErrPoisoned]: then the outcome is unknown, and the process must exit. Submissions never fail; each receipt says
//     whether its submission took effect.
//   - Call [Machine.WaitSealing] before you propose a Seal.
//
// # The way of a command
//
// The rules are in the pure packages below this one (command, state, session, tree, batch, cursor). This package puts them in
// order, in three parts:
//
//	Machine   machine.go    takes the lock, and afterwards publishes the Position, the events and the Result
//	applier   commands.go   decodes the frame and executes its command; begin to read at applyFrame
//	replica   replica.go    holds the replicated state: store, tree, sessions, cursor and batches
//
// An accepted transition changes the native store at once, and joins the open batch. The tree follows when the batch is sealed.
//
// # What must hold
//
//   - Equal logs give equal state: roots, headers, receipts, digests. Nothing here reads a clock, a random number or a map's
//     order. The limits of sessions and retention decide replicated state, so they come with the genesis, and no replica's
//     configuration changes them.
//   - A committed entry that cannot be decoded, a panic, or a store that fails poisons the machine. The entry answers
//     ErrPoisoned without receipts, so that no client gets an acknowledgement. Every later entry answers the same,
//     [Config.OnFatal] is called once, and no more snapshots are taken. The machine recovers from the panic itself, because
//     Raft answers an Apply future even after one.
//   - Each command's time is clamped to be no earlier than the one before.
//   - A replica never goes back: it refuses a snapshot older than its state.
//   - Batch numbers have no gaps, and a header follows its parent; asserted at each seal.
//
// # Seals
//
// A batch is sealed by two commands. Cut closes it: the machine takes its net changes from the native store. One goroutine
// then applies them to the tree, hashes, encodes the payload and computes the header, while Apply continues. Seal makes the
// header part of the state. It waits for that goroutine, so the proposer calls [Machine.WaitSealing] first. A Seal without a
// Cut does both at once.
//
// Positions, cursor and digests are functions of the log. So between the two commands they show nothing of the sealing, whenever
// its goroutine ends. If the goroutine fails, it poisons the machine at the command that waits for it: the Seal, or a Rollback,
// which removes the cut batch like the open one.
//
// Several batches may be cut and not sealed, because the machine itself cuts a batch that would exceed [MaxBatchCost]. They
// are sealed in order: the goroutine of each begins once the batch before it is part of the state. The machine refuses a Cut
// or a Seal that it has overtaken with [ErrStaleSeal].
//
// # Crash points
//
// The machine keeps nothing on disk. After a crash Raft restores the newest snapshot and applies the rest of the log again, and
// equal logs give equal state. So a process may die within any command. A snapshot between the Cut and the Seal of a batch holds
// the batch as it was cut.
//
// # Why not write the state to a database
//
// A store on disk would save the replay. But it would have to be committed in step with Raft's log, and a half-written state
// would look like a whole one. The log and checked snapshots are the only durable state.
//
// # Where the rest is told
//
// Each of these files begins with the rules of its subject.
//
//	seal.go, sealing.go       the commands Cut and Seal; the goroutine between them
//	cost.go                   the bound of a batch, so that the zkVM executor has the memory for it
//	retention.go, sealed.go   which tree versions and payloads are kept; the others answer ErrVersionReleased
//	annexes.go                what a payload lacks: times, client ids and rejections
//	backlog.go                the memory that batches take until they are final
//	rollback.go, reverted.go  back to a batch that is not below the finalized one; later submissions answer REVERTED
//	redo.go, fates.go         which removed transitions come back, and under which sequences; removed.go has their receipts
//	adopt.go, rederive.go     a batch that L1 has and this history does not, executed again before it is trusted
//	deposits.go               entries of the L1 queue become balances, once each
//	lease.go, checked.go      one sequencer trades, and its claims are compared; deadman.go acts if it has no successor
//	policy.go                 the rejections that a core cannot derive from its state
//	frames.go                 the bytes of a snapshot; snapshot.go writes them, and restore.go checks and loads them
//	replayer.go, lineage.go   a state rebuilt from payloads without Raft, and its continuation under a new lineage
//	mirror.go                 a machine that follows L1 instead of a log, for a watcher
//	genesis.go                a history that begins with an existing order book
//	read.go, subscribe.go     reads and events for other goroutines; journal.go and trades.go keep the markets' recent past
//	version.go                the features that wait for a minimum version
//
// # Sources
//
// The idea of a poisoned replica comes from TigerBeetle and CockroachDB, whose assertions stay on in production. The position in
// every reply is LiteFS's.
package fsm
