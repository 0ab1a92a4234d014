package fsm

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"runtime"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Everything in a replica is a function of the log. The native store equals the newest version with the transitions of
// the cut batches and of the open one applied to it.

// Origin is a run of a session's sequence numbers in a batch, both ends included.
type Origin struct{ Session, From, To uint64 }

// SealedBatch is a batch that the machine retains. It is immutable.
type SealedBatch struct {
	Header  batch.Header
	Hash    [32]byte // header hash
	Payload []byte   // canonical columns of the transitions, for every payload kind
	Diff    []byte   // canonical columns of the net diff; nil for payloads of transitions
	Origins []Origin // sorted by session, then by sequence
	Index   uint64   // Raft index of the seal; for a recovered batch, the index at which the log began

	FirstWithdrawal uint64 // index of its first withdrawal, or of the next one if it has none

	Digest [32]byte // of the replicated state outside the root, when the batch was sealed
}

// Content returns the bytes that are published, and that the header's payload hash covers.
func (b *SealedBatch) Content() []byte {
	if b.Header.PayloadKind == batch.PayloadDiff {
		return b.Diff
	}
	return b.Payload
}

func (b *SealedBatch) bytes() int64 { return int64(len(b.Payload) + len(b.Diff)) }

// keptVersion is a batch whose version is kept, either in the tree or folded onto the next kept one.
type keptVersion struct {
	batch   uint64
	version tree.Version // 0 if it is folded
	root    tree.Hash
	folds   []*tree.Fold // for tree.Join; replaced, never written
}

func (v keptVersion) folded() bool { return v.version == 0 }

// openBatch holds the transitions that were accepted since the last cut.
type openBatch struct {
	transitions []command.Transition // append only: captures share its prefix
	origins     []Origin             // in the order of the log, runs joined
	firstTimeMs int64
}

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

	tree      *tree.Tree    // only the sealing's goroutine writes it while one runs
	beside    bool          // the sealing runs beside Apply
	store     *state.Native // the present state
	books     bookNotes     // of store; see beginNotes
	addresses *addressBook  // of the store's accounts
	sessions  *session.Table
	cursor    *cursor.Cursor

	open        openBatch
	cuts        []*sealing    // batches that were cut and are not sealed, in order
	changes     []tree.Change // memory for the next cut, like changeBytes
	changeBytes []byte
	releases    []tree.Version // the next writer of the tree releases them
	size        tree.Stats     // of the tree at the newest seal
	leaves      uint64         // records at the newest seal
	base        sealedState
	newest      keptVersion      // of the newest sealed batch; always kept
	versions    []keptVersion    // ascending, the newest last; folded ones come first
	folded      uint64           // versions below this batch are folded on every replica; later ones are too on a replica that was restored
	sealed      []*SealedBatch   // consecutive numbers, the newest last; their payloads may be released
	encoder     batch.Encoder    // the sealing's goroutine uses it while one runs
	reverted    []*RevertedBatch // sorted by rollback, then by number
	adopting    *adoption        // the pieces so far of a batch that is being adopted; replaced, never written

	kept          []uint64 // the batches in versions; replaced, never written
	retainedBytes int64
	foldedBytes   uint64
}

func newReplica(config *Config) *replica {
	r := bareReplica(config)
	version, root := r.tree.Seal() // batch 0 is the empty state
	r.newest = keptVersion{version: version, root: root}
	r.versions = []keptVersion{r.newest}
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
		o.Parallel = r.spread
	}
	r.tree = tree.New(o)
	r.sessions = session.New(r.sessionLimits()) // no session can be opened before the genesis sets the limits
	return r
}

// cores is the number of cores for this process. GOMAXPROCS may be raised later, but that adds no core.
var cores = runtime.GOMAXPROCS(0)

// spread divides the tree's work among cores. While the sealing runs beside Apply, it leaves one core to Apply.
func (r *replica) spread(n int, fn func(i int)) {
	if !r.beside || cores > 2 {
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

func (r *replica) at() cursor.Context { return cursor.Context{Index: r.index, TimeMs: r.clockMs} }

func (r *replica) hasGenesis() bool { return r.genesis.Lineage != [16]byte{} }

// openNumber returns the number that the open batch will have.
func (r *replica) openNumber() uint64 {
	return r.newest.batch + uint64(len(r.cuts)) + 1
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

// findSealed returns the retained record of a batch.
func (r *replica) findSealed(n uint64) (*SealedBatch, error) {
	if n == 0 || n > r.newest.batch {
		return nil, fmt.Errorf("batch %d of %d: %w", n, r.newest.batch, ErrUnknownBatch)
	}
	if len(r.sealed) == 0 || n < r.sealed[0].Header.Number {
		return nil, fmt.Errorf("batch %d: %w", n, ErrVersionReleased)
	}
	return r.sealed[n-r.sealed[0].Header.Number], nil
}

// findVersion returns the newest kept version at or below a batch.
func (r *replica) findVersion(n uint64) (keptVersion, bool) {
	i, exact := slices.BinarySearchFunc(r.versions, n, func(v keptVersion, n uint64) int { return cmp.Compare(v.batch, n) })
	if exact {
		return r.versions[i], true
	}
	if i == 0 {
		return keptVersion{}, false
	}
	return r.versions[i-1], true
}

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

// retainPayloads releases the batches before that of the oldest version in use. If the payloads exceed their limit, it
// then releases those of committed batches, oldest first.
func (r *replica) retainPayloads(base, committed uint64) {
	recent := uint64(r.genesis.Limits.RecentVersions)
	drop := 0
	for drop < len(r.sealed)-1 {
		n := r.sealed[drop].Header.Number
		if n >= base || n+recent > r.newest.batch {
			break
		}
		drop++
	}
	if drop > 0 {
		r.sealed = slices.Clone(r.sealed[drop:])
	}
	total := uint64(0)
	for _, b := range r.sealed {
		total += uint64(b.bytes())
	}
	for i, b := range r.sealed {
		if total <= r.genesis.Limits.RetainedBytes || b.Header.Number > committed {
			break
		}
		if b.bytes() == 0 {
			continue
		}
		total -= uint64(b.bytes())
		thin := *b
		thin.Payload, thin.Diff = nil, nil
		r.sealed = slices.Clone(r.sealed)
		r.sealed[i] = &thin
	}
}

// summarize updates the summary of versions and payloads for status pages. It writes no old slice, because a published
// picture may have it.
func (r *replica) summarize() {
	r.kept, r.retainedBytes, r.foldedBytes = make([]uint64, len(r.versions)), 0, 0
	for i, v := range r.versions {
		r.kept[i] = v.batch
		for _, f := range v.folds {
			r.foldedBytes += f.Bytes()
		}
	}
	for _, b := range r.sealed {
		r.retainedBytes += b.bytes()
	}
}

// digest covers the open batch.
func (o *openBatch) digest() [32]byte {
	w := command.Writer{}
	w.I64(o.firstTimeMs)
	writeOrigins(&w, o.origins)
	w.Buf = batch.EncodePayload(w.Buf, o.transitions)
	return sha256.Sum256(w.Buf)
}

// digest covers the replicated state outside the root, except the open batch, which its own header will cover. Replicas
// compare it after each seal.
func (r *replica) digest() [32]byte {
	w := command.Writer{}
	r.writeMeta(&w)
	for _, d := range [][32]byte{r.sessions.Digest(), r.cursor.Digest()} {
		w.Fixed(d[:])
	}
	for _, v := range r.versions {
		w.Uvarint(v.batch)
		w.Fixed(v.root[:])
	}
	for _, b := range r.sealed {
		w.Fixed(b.Hash[:])
		w.Bool(b.Payload != nil)
	}
	w.Uvarint(uint64(len(r.reverted)))
	return sha256.Sum256(w.Buf)
}
