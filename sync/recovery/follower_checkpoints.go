package recovery

// A follower saves its state as checkpoints in its own archive, next to the payloads. That archive has the operator's
// format, so another follower or a recovery can start from it. A new follower starts at the newest checkpoint that is
// published on L1. Otherwise it takes somebody else's checkpoint only where payloads are missing, because a checkpoint
// proves a state but not that its batches were executed correctly.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

const (
	saveEvery = time.Minute // at most
	saveShare = 20          // saving takes at most one part in so many of the time
	savesKept = 2
)

// load loads the first usable start. The book that the follower was given counts as its oldest checkpoint.
func (f *Follower) load(ctx context.Context) error {
	genesis, err := f.config.Contract.GenesisRoot(ctx, f.seen.Block)
	if err != nil {
		return err
	}
	list, err := archive.NewCheckpoints(f.Archive()).List(ctx)
	if err != nil {
		return err
	}
	others := f.othersStarts(ctx)
	t := starter{facts: others.facts, open: func(s decide.Start) error {
		switch {
		case s.Kind == decide.Stored && s.Index < len(list):
			return f.loadCheckpoint(ctx, list[s.Index])
		case s.Kind == decide.Stored:
			return abort(f.loadBook(ctx, genesis))
		case s.Kind == decide.Empty:
			state, failed := genesisState(f.config.Machine, genesis)
			if failed == nil {
				f.begin(ctx, state, "the empty state")
			}
			return abort(failed)
		}
		return others.open(s)
	}}
	t.facts.Stored, t.facts.Empty = batchesOf(list), !needsBook(genesis)
	if needsBook(genesis) && f.config.Book != nil {
		t.facts.Stored = append(t.facts.Stored, 0)
	}
	if err = t.first(ctx, decide.Starts(t.facts)); errors.Is(err, errNoStart) && ctx.Err() == nil {
		return fmt.Errorf("%w, of root %x: name its file (--book), or an archive that has it (--archive); %w",
			ErrNoBook, genesis, err)
	}
	return err
}

// othersStarts returns a starter for the checkpoints on L1 and in the source.
func (f *Follower) othersStarts(ctx context.Context) starter {
	return starter{
		facts: decide.StartFacts{
			Published: true, Borrowed: f.config.Source != nil, Finalized: f.l1.Finalized, Audits: true,
		},
		open: func(s decide.Start) error {
			if s.Kind == decide.Borrowed {
				return f.borrowCheckpoint(ctx, s)
			}
			return f.loadPublished(ctx, s)
		},
	}
}

// loadPublished loads the newest checkpoint on L1 that a start admits, and keeps it in the archive.
func (f *Follower) loadPublished(ctx context.Context, s decide.Start) error {
	found, err := f.published.newest(ctx, s, func(what string, err error) {
		f.log.WarnContext(ctx, "the replay cannot begin at this state, the next one is tried", "start", what, "error", err)
	})
	if err != nil {
		return err
	}
	state, err := found.load(f.config.Machine)
	if err == nil {
		err = archive.KeepSpans(ctx, f.Archive(), found.Header.Number, found.Spans)
	}
	if err != nil {
		return err
	}
	if found.Header.Number == 0 {
		return f.beginAtBook(ctx, state, found.name)
	}
	m, err := f.create(ctx, state.Save)
	if err == nil {
		err = f.pin(ctx, m)
	}
	if err == nil {
		f.begin(ctx, state, found.name)
	}
	return err
}

// pin keeps a checkpoint for ever.
func (f *Follower) pin(ctx context.Context, m *archive.Manifest) error {
	return archive.NewCheckpoints(f.Archive()).Pin(ctx, m.Name(), "earlier payloads are missing")
}

func (f *Follower) begin(ctx context.Context, state *fsm.Replayer, from string) {
	f.mirror.Load(state, f.l1)
	f.loaded, f.pending, f.saved = true, nil, f.newestHash()
	f.queue = nil
	f.log.InfoContext(ctx, "the watcher loaded a state", "from", from, "batch", f.newest())
}

// newestHash returns the header hash of the mirror's newest batch; zero before the first.
func (f *Follower) newestHash() (hash [32]byte) {
	if b, err := f.Machine().SealedHeader(f.newest()); err == nil {
		hash = b.Hash
	}
	return hash
}

// chainAt returns a chain that ends with the batch of a checkpoint, as L1 holds it.
func (f *Follower) chainAt(ctx context.Context, l archive.Listed) (chain headerChain, err error) {
	if l.Manifest == nil || l.Manifest.Batch == 0 {
		chain.genesis, err = f.config.Contract.GenesisRoot(ctx, f.seen.Block)
		return chain, err
	}
	n := l.Manifest.Batch
	held, err := f.heldHash(ctx, n)
	return headerChain{unknown: n - 1, wanted: []Wanted{{Number: n, HeaderHash: held}}}, err
}

// loadCheckpoint loads one of the follower's checkpoints, if it is intact and L1 confirms it.
func (f *Follower) loadCheckpoint(ctx context.Context, l archive.Listed) error {
	chain, err := f.chainAt(ctx, l)
	if err != nil {
		return abort(err)
	}
	// A reorg, a revert or the freeze may have voided the newest batches. L1 must then confirm the finalized one.
	m, final := l.Manifest, f.l1.Finalized
	voided := m != nil && m.Batch > final && chain.hashOf(m.Batch) != m.HeaderHash
	var parent [32]byte
	if voided {
		chain.wanted[0].HeaderHash = m.HeaderHash
		if parent, err = f.heldHash(ctx, final); err != nil {
			return abort(err)
		}
	}
	var state *fsm.Replayer
	if err = chain.checkStart(l); err == nil {
		state, err = chain.load(ctx, Config{Set: f.set, Machine: f.config.Machine}, start{batch: m.Batch, manifest: m}, 0)
	}
	if err == nil && voided {
		// Without a finalized batch, nothing ties the state to this contract.
		if next, lacks := state.Sealed(final + 1); final == 0 || lacks != nil || next.Header.ParentHash != parent {
			err = fmt.Errorf("%w: it does not continue the finalized batch %d", ErrUnanchored, final)
		}
	}
	if err == nil && !state.Keeps(min(f.l1.Finalized, l.Manifest.Batch)) {
		err = errors.New("it lacks the states of batches that are not finalized")
	}
	if err != nil {
		f.log.WarnContext(ctx, "the replay cannot begin at this state, the next one is tried",
			"start", l.Name, "error", err)
		return cmp.Or(context.Cause(ctx), errNoStart)
	}
	f.begin(ctx, state, "checkpoint "+l.Name)
	return nil
}

// borrowCheckpoint copies and loads the source's oldest checkpoint that a start admits. An unreadable manifest must not
// keep the follower from other starts, because a user cannot repair the source.
func (f *Follower) borrowCheckpoint(ctx context.Context, s decide.Start) error {
	theirs := archive.NewCheckpoints(f.config.Source)
	list, err := theirs.List(ctx)
	if err != nil {
		return abort(err)
	}
	for _, l := range slices.Backward(list) {
		if m := l.Manifest; m == nil || m.Batch < s.First || m.Batch > s.Last {
			continue
		}
		if time.Since(f.unusable[l.Name]) < rereadAfter { // the source may be a mirror that is being filled
			continue
		}
		if err = f.borrow(ctx, theirs, l); !errors.Is(err, errNoStart) {
			return abort(err)
		}
		f.unusable[l.Name] = time.Now()
	}
	return cmp.Or(archive.Unread(list, s.First, s.Last), errNoStart)
}

func (f *Follower) borrow(ctx context.Context, theirs *archive.Checkpoints, l archive.Listed) error {
	chain, err := f.chainAt(ctx, l)
	if err != nil || chain.checkStart(l) != nil {
		return cmp.Or(err, errNoStart)
	}
	in, err := theirs.Open(ctx, l.Manifest)
	if err != nil {
		return err
	}
	m, _, err := archive.NewCheckpoints(f.Archive()).Create(ctx,
		archive.Source{Snapshot: in, Node: l.Manifest.Node, NowMs: l.Manifest.MadeMs})
	if err = errors.Join(err, in.Close()); errors.Is(err, archive.ErrDamaged) {
		return errNoStart
	}
	if err != nil {
		return err
	}
	if err = f.loadCheckpoint(ctx, archive.Listed{Name: m.Name(), Manifest: m}); err != nil || m.IsBook() {
		return err
	}
	f.log.WarnContext(ctx, "payloads are missing, so the watcher continues at a checkpoint", "batch", m.Batch)
	return f.pin(ctx, m)
}

// loadBook imports the book, and archives it as the checkpoint of batch 0.
func (f *Follower) loadBook(ctx context.Context, root [32]byte) error {
	state, err := f.config.Book()
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoBook, err)
	}
	if _, got := state.Newest(); got != root {
		return fmt.Errorf("%w, of root %x: the file is another book, of root %x", ErrNoBook, root, got)
	}
	return f.beginAtBook(ctx, state, "the book")
}

func (f *Follower) beginAtBook(ctx context.Context, state *fsm.Replayer, from string) error {
	_, root := state.Newest()
	genesis := command.Genesis{ // a replay uses only the state, so the lineage merely names the checkpoint
		Lineage: [16]byte(root[16:]), PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(),
	}
	if _, err := f.create(ctx, func(w io.Writer) error { return state.WriteGenesis(w, genesis) }); err != nil {
		return err
	}
	f.begin(ctx, state, from)
	return nil
}

// create makes a checkpoint of the snapshot that write writes.
func (f *Follower) create(ctx context.Context, write func(io.Writer) error) (*archive.Manifest, error) {
	content := piped(write)
	m, _, err := archive.NewCheckpoints(f.Archive()).Create(ctx,
		archive.Source{Snapshot: content, Node: "watcher", NowMs: time.Now().UnixMilli()})
	return m, errors.Join(err, content.Close())
}

// Save makes a checkpoint, unless the newest one has the present state, and removes older ones.
func (f *Follower) Save(ctx context.Context) error {
	began, hash := time.Now(), f.newestHash()
	defer func() { f.nextSave = time.Now().Add(max(saveEvery, saveShare*time.Since(began))) }()
	if !f.loaded || hash == f.saved || f.newest() == 0 {
		return nil
	}
	if _, err := f.create(ctx, f.mirror.Save); err != nil {
		return fmt.Errorf("save batch %d: %w", f.newest(), err)
	}
	f.saved = hash
	own := archive.NewCheckpoints(f.Archive())
	list, err := own.List(ctx)
	for _, l := range list {
		if l.Manifest != nil && l.Manifest.Batch > f.newest() { // L1 dropped it, and Prune would take it for the newest
			err = errors.Join(err, own.Remove(ctx, l.Name))
		}
	}
	if err == nil {
		_, err = own.Prune(ctx, archive.Retention{Keep: savesKept}, time.Now(), false)
	}
	return err
}
