package fsm

import (
	"crypto/sha256"
	"fmt"
	"runtime"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Everything in a replica is a function of the log. The native store equals the newest version with the transitions of
// the cut batches and of the open one applied to it.

// sealedState is the part of the state at the newest seal that the next header needs.
type sealedState struct {
	counters state.Counters
	inbox    state.Inbox
}

// replica is the replicated state.
type replica struct {
	config *Config

	index       uint64
	clockMs     int64
	genesis     command.Genesis
	minVersion  uint32
	activations []command.Activate // sorted by AtBatch

	tree      *tree.Tree     // only the sealing's goroutine writes it while one runs
	store     *state.Native  // the present state
	recorder  recordingStore // wraps store; see beginRecording
	observer  Observer       // nil outside a Replayer and a trial
	trial     bool           // the replica is a copy without a tree, which cuts no batches
	addresses *addressBook   // of the store's accounts
	sessions  *session.Table
	cursor    *cursor.Cursor
	lease     Lease

	// A batch is open, then cut, then sealed. A rollback makes it reverted.
	open     openBatch
	cuts     cutQueue
	sealed   sealedBatches
	reverted revertedBatches
	redo     redoQueue
	adopting *adoption // the pieces so far of a batch that is being adopted; replaced, never written
	versions versionSet

	// The state at the newest seal.
	base   sealedState
	size   tree.Stats
	leaves uint64 // records

	// Working memory of sealings.
	background  bool          // the running sealing does not block Apply
	changes     []tree.Change // for the next cut, like changeBytes
	changeBytes []byte
	encoder     batch.Encoder // the sealing's goroutine uses it while one runs

	// For Status and Stats; see summarize.
	keptBatches   []uint64 // the batches in versions; replaced, never written
	retainedBytes int64
	foldedBytes   uint64
	backlog       Backlog
}

func newReplica(config *Config) *replica {
	r := bareReplica(config)
	version, root := r.tree.Seal() // batch 0 is the empty state
	r.versions.kept = []keptVersion{{version: version, root: root}}
	r.summarize()
	return r
}

// bareReplica returns a replica whose tree has no version.
func bareReplica(config *Config) *replica {
	r := &replica{
		config: config,
		store:  state.NewNative(config.Seed),
		cursor: cursor.New(), addresses: newAddressBook(),
	}
	o := tree.Options{Hasher: config.Hasher, Memory: config.Memory}
	if config.Parallel != nil {
		o.Parallel = r.parallel
	}
	r.tree = tree.New(o)
	r.sessions = session.New(r.sessionLimits()) // no session can be opened before the genesis sets the limits
	return r
}

// cores is the number of cores for this process. GOMAXPROCS may be raised later, but that adds no core.
var cores = runtime.GOMAXPROCS(0)

// parallel divides the tree's work among cores. While the sealing runs in the background, it leaves one core to Apply.
func (r *replica) parallel(n int, fn func(i int)) {
	if !r.background || cores > 2 {
		r.config.Parallel(n, fn)
		return
	}
	for i := range n {
		fn(i)
	}
}

// limits returns the limits of the genesis, with the values that operators gave.
func (r *replica) limits() command.Limits {
	l := r.genesis.Limits
	inFlight, _ := r.cursor.Setting(cursor.SettingSessionInFlight, uint64(l.SessionInFlight))
	sessions, _ := r.cursor.Setting(cursor.SettingSessions, uint64(l.Sessions))
	expiryMs, _ := r.cursor.Setting(cursor.SettingSessionExpiry, uint64(l.SessionExpiryMs))
	l.SessionInFlight, l.Sessions, l.SessionExpiryMs = uint32(inFlight), uint32(sessions), int64(expiryMs)
	return l
}

func (r *replica) sessionLimits() session.Limits {
	l := r.limits()
	limits := session.Limits{MaxInFlight: int(l.SessionInFlight), MaxSessions: int(l.Sessions), ExpiryMs: l.SessionExpiryMs}
	if r.minVersion >= SessionOwners {
		limits.Owners, limits.MaxHeld = true, MaxReceipts
	}
	return limits
}

// clamp moves the clock to a command's time, but never back.
func (r *replica) clamp(timeMs int64) { r.clockMs = max(r.clockMs, timeMs) }

func (r *replica) at() cursor.Context {
	return cursor.Context{Index: r.index, TimeMs: r.clockMs, MinVersion: r.minVersion}
}

func (r *replica) hasGenesis() bool { return r.genesis.Lineage != [16]byte{} }

func (r *replica) position() Position {
	newest := r.versions.newest()
	return Position{Lineage: r.genesis.Lineage, Index: r.index, Batch: newest.batch, Root: newest.root}
}

// newestBatch returns the number of the newest sealed batch; 0 before the first.
func (r *replica) newestBatch() uint64 { return r.versions.newest().batch }

// openNumber returns the number that the open batch will have.
func (r *replica) openNumber() uint64 {
	return r.newestBatch() + uint64(len(r.cuts)) + 1
}

// programVersion returns the program version that executes batch n.
func (r *replica) programVersion(n uint64) uint32 {
	version := r.genesis.ProgramVersion
	for _, a := range r.activations {
		if a.AtBatch <= n {
			version = a.ProgramVersion
		}
	}
	return version
}

// openRules returns the rules of the open batch. No activation changes them once the batch has a transition.
func (r *replica) openRules() state.Rules { return state.Rules(r.programVersion(r.openNumber())) }

// readBase reads the part of the state that the next header needs. The tree must be at a seal.
func (r *replica) readBase() error {
	counters, err := state.ReadCounters(r.tree)
	if err != nil {
		return fmt.Errorf("read counters: %w", err)
	}
	inbox, err := state.ReadInbox(r.tree)
	if err != nil {
		return fmt.Errorf("read inbox: %w", err)
	}
	r.base, r.leaves = sealedState{counters: counters, inbox: inbox}, r.tree.Len()
	return nil
}

// summarize updates the summary of versions and payloads for status pages. It writes no old slice, because a published
// Status may have it.
func (r *replica) summarize() {
	r.keptBatches, r.retainedBytes, r.foldedBytes = make([]uint64, len(r.versions.kept)), 0, 0
	for i, v := range r.versions.kept {
		r.keptBatches[i] = v.batch
		for _, f := range v.folds {
			r.foldedBytes += f.Bytes()
		}
	}
	for _, b := range r.sealed {
		r.retainedBytes += b.bytes()
	}
	r.backlog = r.measureBacklog()
}

// digest covers the replicated state outside the root, except the open batch, which its own header will cover. Replicas
// compare it after each seal.
func (r *replica) digest() [32]byte {
	w := command.Writer{}
	r.writeMeta(&w)
	for _, d := range [][32]byte{r.sessions.Digest(), r.cursor.Digest()} {
		w.Fixed(d[:])
	}
	for _, v := range r.versions.kept {
		w.Uvarint(v.batch)
		w.Fixed(v.root[:])
	}
	for _, b := range r.sealed {
		w.Fixed(b.Hash[:])
		w.Bool(b.Payload != nil)
		if r.minVersion >= Cores {
			w.Bool(b.Checksums != nil)
			writeChecksums(&w, b.Checksums)
		}
	}
	w.Uvarint(uint64(len(r.reverted)))
	r.redo.write(&w)
	return sha256.Sum256(w.Buf)
}
