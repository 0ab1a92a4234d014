package fsm

import (
	"errors"
	"fmt"
	"io"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A replayed state has been checked against the root of every batch that it was given, in order. It holds nothing else.

// Replayer rebuilds a state from headers and payloads, without Raft. It proves that the payloads lead to the headers. The
// caller checks that L1 has the same headers. Only one goroutine may use it.
type Replayer struct {
	r     *replica
	stale bool // the native store is behind the tree, because net diffs changed only the tree
	err   error

	keepFrom uint64 // the batches from here on are kept; 0 keeps only the recent ones

	remains Remains        // of the snapshot that the replay began at
	hours   []replayedHour // oldest first
}

// NewReplayer begins at the empty state. Headers may be of any lineage, because a recovery continues under another one.
func NewReplayer(config Config) *Replayer {
	config = config.withDefaults()
	p := &Replayer{r: newReplica(&config)}
	p.r.genesis.Limits = command.DefaultLimits()
	return p
}

// ReplayFrom begins at the newest sealed batch of a snapshot (from Raft or from a checkpoint), which it checks as Restore
// does. It leaves out the open batch and the batches that rollbacks removed.
func ReplayFrom(config Config, snapshot io.Reader) (*Replayer, error) {
	config = config.withDefaults()
	r, err := load(&config, snapshot)
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	p := &Replayer{r: r, remains: r.remains()}
	r.open, r.cuts, r.adopting, r.reverted, r.redo = openBatch{}, nil, nil, nil, redoQueue{}
	for _, b := range r.sealed {
		p.noteHour(b)
	}
	if err = r.reload(); err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	r.keepSymbols(r.cursor) // the batches that follow may register other assets than the open batch did
	return p, nil
}

// ReplayAt begins at the end of the batch with this header, from the records of its state as tree.View.WriteTo writes them.
// They must have the header's root. For a zero header they are the state at batch 0, whose root the caller compares. The
// replayer has the batch as one whose payload was released.
func ReplayAt(config Config, header batch.Header, records io.Reader) (*Replayer, error) {
	config = config.withDefaults()
	r := bareReplica(&config)
	r.genesis.Limits = command.DefaultLimits()
	if err := r.tree.Load(records); err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	first := keptVersion{batch: header.Number}
	if first.version, first.root = r.tree.Seal(); header.Number > 0 && first.root != header.PostRoot {
		return nil, fmt.Errorf("replay: batch %d: %w", header.Number, errWrongRoot)
	}
	r.versions.kept, r.size = []keptVersion{first}, r.tree.Stats()
	err := r.readBase()
	if err == nil {
		err = r.reload()
	}
	if err == nil {
		r.addresses, err = loadAddressBook(r.store)
	}
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	p := &Replayer{r: r}
	if header.Number > 0 { // its withdrawals count as those of earlier batches, which are found in the same way
		b := &SealedBatch{Header: header, Hash: header.Hash(), FirstWithdrawal: r.base.counters.Withdrawals}
		r.sealed = sealedBatches{b}.withNewestChecksums(r.store.Checksums())
		p.noteHour(b)
	}
	r.summarize()
	return p, nil
}

// ReplayOn begins at a kept version, on a scratch tree above it. The state that the view belongs to does not change.
// parent is the batch at whose end the version was made, nil for the empty state. The view stays open while the replayer
// is used, and the replayer keeps every version.
func ReplayOn(config Config, view *tree.View, parent *SealedBatch) (*Replayer, error) {
	config = config.withDefaults()
	config.Parallel = nil // the scratch tree has only one user
	r := bareReplica(&config)
	r.tree = view.Fork(tree.Options{Hasher: config.Hasher})
	var first keptVersion
	first.version, first.root = r.tree.Seal() // the fork needs its own first version, so KeepNewest must never release that
	if parent != nil {
		first.batch = parent.Header.Number
		r.sealed = sealedBatches{parent}
	}
	r.versions.kept = []keptVersion{first}
	r.genesis.Limits = command.DefaultLimits()
	r.genesis.Limits.RecentVersions = math.MaxInt32
	err := r.readBase()
	if err == nil {
		r.store, err = state.LoadNative(config.Seed, view)
	}
	if err == nil {
		r.addresses, err = loadAddressBook(r.store)
	}
	if err != nil {
		return nil, fmt.Errorf("replay: %w", err)
	}
	return &Replayer{r: r}, nil
}

// Add executes the published content of the next batch, and checks that it gives every field of the header. After a
// refusal (ErrNotDerived) the state is as it was, and the caller may try other content. A batch with PayloadDiff has
// nothing to execute, so its changes themselves must lead to the root.
func (p *Replayer) Add(header batch.Header, content []byte) (*SealedBatch, error) {
	if p.err != nil {
		return nil, p.err
	}
	if p.stale && header.PayloadKind == batch.PayloadTransitions {
		if p.err = p.reload(); p.err != nil {
			return nil, p.err
		}
	}
	refusal, err := p.r.rederive(&header, content, false)
	if err != nil {
		p.err = fmt.Errorf("replay batch %d: %w", header.Number, err)
		return nil, p.err
	}
	if refusal != nil {
		return nil, refusal
	}
	p.stale = p.stale || header.PayloadKind == batch.PayloadDiff
	b := p.r.finishSealing()
	p.noteHour(b)
	p.forget()
	return b, nil
}

// Observer sees each transition of a payload, with its position, its receipt and the state after it. It must keep none of
// them, and may change only the receipt. What it has seen is proved once Add has succeeded.
type Observer func(position int, t *command.Transition, r *state.Receipt, after *state.Native)

// Observe gives the following calls of Add an observer, or none for nil.
func (p *Replayer) Observe(o Observer) { p.r.observer = o }

func (p *Replayer) reload() error {
	if err := p.r.reload(); err != nil {
		return fmt.Errorf("replay: %w", err)
	}
	p.r.sealed, p.stale = p.r.sealed.withNewestChecksums(p.r.store.Checksums()), false
	return nil
}

// forget releases the versions and batches that nothing needs any more. It keeps the batches that are recent or chosen by
// KeepFrom, and the version that the first of them is executed from.
func (p *Replayer) forget() {
	r := p.r
	next := r.newestBatch() + 1
	first := next - min(next, max(uint64(r.genesis.Limits.RecentVersions), 1))
	if p.keepFrom != 0 {
		first = min(first, p.keepFrom-1)
	}
	if !r.versions.dropBefore(first) {
		return
	}
	oldest := r.versions.kept[0].batch
	r.sealed = slices.DeleteFunc(slices.Clone(r.sealed), func(b *SealedBatch) bool { return b.Header.Number < oldest })
}

// KeepFrom makes the replayer keep the batches from n on with their versions, beside the recent ones.
func (p *Replayer) KeepFrom(n uint64) { p.keepFrom = n }

// KeepNewest makes the replayer keep only the newest batch, so that its memory does not grow with a long replay.
func (p *Replayer) KeepNewest() { p.r.genesis.Limits.RecentVersions = 1 }

// Save writes the replayed state, from which [ReplayFrom] can continue.
func (p *Replayer) Save(w io.Writer) error {
	b, err := p.r.sealed.find(p.r.newestBatch())
	if err != nil {
		return fmt.Errorf("save: %w", err)
	}
	genesis := p.r.genesis
	genesis.Lineage, genesis.PayloadKind, genesis.ProgramVersion = b.Header.Lineage, uint8(b.Header.PayloadKind), b.Header.ProgramVersion
	n := b.Header.Number
	genesis.Limits.RecentVersions = uint32(n-p.r.versions.kept[0].batch) + 1 // includes every version that is kept
	return p.WriteSnapshot(w, Handover{Genesis: genesis, Index: 1, Standing: Standing{
		Lineage: genesis.Lineage, Committed: n, HeaderHash: b.Hash, Proven: n, Finalized: n, FirstSession: 1,
	}})
}

// Newest returns the newest batch and its root. Before the first batch it returns 0 and the root that the history began
// at.
func (p *Replayer) Newest() (number uint64, root [32]byte) {
	newest := p.r.versions.newest()
	return newest.batch, newest.root
}

// Genesis returns the genesis of the snapshot that the replay began at. Otherwise it has only limits.
func (p *Replayer) Genesis() command.Genesis { return p.r.genesis }

// Remains returns the remains of the snapshot that the replay began at; zero if there was none.
func (p *Replayer) Remains() Remains { return p.remains }

// Sequence returns the number of the newest batch's last transition. Before the first batch it is that of an imported
// book, or 0.
func (p *Replayer) Sequence() uint64 { return p.r.base.counters.Sequence }

// Sealed returns a batch that is still kept: the genesis's RecentVersions newest ones are.
func (p *Replayer) Sealed(n uint64) (*SealedBatch, error) { return p.r.sealed.find(n) }

// View pins the state at the newest batch. The caller closes it.
func (p *Replayer) View() (*tree.View, error) { return p.r.tree.View(p.r.versions.newest().version) }

// Handover describes the cluster that continues from a replayed state.
type Handover struct {
	Genesis  command.Genesis // of the lineage that goes on
	Index    uint64          // Raft index of the snapshot
	Standing Standing        // of the lineage that continues
}

var errHandover = errors.New("fsm: the handover does not fit the replayed state")

// WriteSnapshot writes the state in the snapshot format that Restore reads. No session survives, because L1 has no
// receipts. Decisions and keys come from the handover's [Inheritance].
func (p *Replayer) WriteSnapshot(w io.Writer, h Handover) error {
	if p.err != nil {
		return p.err
	}
	if p.stale {
		if p.err = p.reload(); p.err != nil {
			return p.err
		}
	}
	if h.Standing.Lineage != h.Genesis.Lineage || h.Index == 0 || h.Standing.FirstSession == 0 || h.Standing.KeepSessions {
		return fmt.Errorf("index %d, first session %d, lineages %x and %x: %w",
			h.Index, h.Standing.FirstSession, h.Genesis.Lineage, h.Standing.Lineage, errHandover)
	}
	// The copy below shares the tree. If it had to rewind that, the replayer could not write a second snapshot.
	if n := h.Standing.Committed; n < p.r.newestBatch() && !p.r.versions.keepsFrom(n) {
		if err := errors.Join(p.r.refillPayloads(h.Standing), p.r.ensureVersions(n)); err != nil {
			return fmt.Errorf("hand over: %w", err)
		}
	}
	h.Genesis = h.Standing.Inherits.genesis(h.Genesis)
	out := *p.r
	out.genesis, out.activations, out.index = h.Genesis, nil, h.Index
	out.minVersion = h.Genesis.MinVersion
	if b := out.sealed.newest(); b != nil && AwaitsSealTime(&b.Header, h.Standing.TimeMs, ProvenBatches) {
		out.clamp(b.Header.SealTimeMs)
	}
	out.cursor = cursor.New()
	out.cursor.SetCoreDefaults(h.Genesis.CoreRequired, h.Genesis.CoreName)
	out.keepSymbols(p.r.cursor)
	out.sealed = slices.Clone(out.sealed)
	for i, b := range out.sealed { // the new log's batches of the same numbers are newer
		moved := *b
		moved.Index = h.Index
		out.sealed[i] = &moved
	}
	if err := out.renew(h.Standing); err != nil {
		return fmt.Errorf("hand over: %w", err)
	}
	if err := out.countOutflows(h.Standing.Inherits.Decisions, p.hours); err != nil {
		return err
	}
	c, err := out.capture()
	if err != nil {
		return err
	}
	defer c.Release()
	return c.write(w)
}
