package watcher

// A watcher saves its state as checkpoints in its own archive, next to the payloads. That archive has the operator's
// format, so another watcher or a recovery can start from it. A new watcher starts at the newest checkpoint that is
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
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

const (
	saveEvery = time.Minute // at most
	saveShare = 20          // saving takes at most one part in so many of the time
	savesKept = 2
)

// load loads the first usable start. The book that the watcher was given counts as its oldest checkpoint.
func (w *Watcher) load(ctx context.Context) error {
	genesis, err := w.config.Contract.GenesisRoot(ctx, w.seen.Block)
	if err != nil {
		return err
	}
	list, err := archive.NewCheckpoints(w.Archive()).List(ctx)
	if err != nil {
		return err
	}
	others := w.othersStarts(ctx)
	t := replay.Starter{Facts: others.Facts, Open: func(s replay.Start) error {
		switch {
		case s.Kind == replay.Stored && s.Index < len(list):
			return w.loadCheckpoint(ctx, list[s.Index])
		case s.Kind == replay.Stored:
			return replay.Abort(w.loadBook(ctx, genesis))
		case s.Kind == replay.Empty:
			state, failed := replay.GenesisState(w.config.Machine, genesis)
			if failed == nil {
				w.begin(ctx, state, "the empty state")
			}
			return replay.Abort(failed)
		}
		return others.Open(s)
	}}
	t.Facts.Stored, t.Facts.Empty = replay.BatchesOf(list), !replay.NeedsBook(genesis)
	if replay.NeedsBook(genesis) && w.config.Book != nil {
		t.Facts.Stored = append(t.Facts.Stored, 0)
	}
	if err = t.First(ctx, replay.Order(t.Facts)); errors.Is(err, replay.ErrNoStart) && ctx.Err() == nil {
		return fmt.Errorf("%w, of root %x: name its file (--book), or an archive that has it (--archive); %w",
			replay.ErrNoBook, genesis, err)
	}
	return err
}

// othersStarts returns a starter for the checkpoints on L1 and in the source.
func (w *Watcher) othersStarts(ctx context.Context) replay.Starter {
	return replay.Starter{
		Facts: replay.StartFacts{
			Published: true, Borrowed: w.config.Source != nil, Finalized: w.l1.Finalized, Audits: true,
		},
		Open: func(s replay.Start) error {
			if s.Kind == replay.Borrowed {
				return w.borrowCheckpoint(ctx, s)
			}
			return w.loadPublished(ctx, s)
		},
	}
}

// loadPublished loads the newest checkpoint on L1 that a start admits, and keeps it in the archive.
func (w *Watcher) loadPublished(ctx context.Context, s replay.Start) error {
	found, err := w.published.Newest(ctx, s, func(what string, err error) {
		w.log.WarnContext(ctx, "the replay cannot begin at this state, the next one is tried", "start", what, "error", err)
	})
	if err != nil {
		return err
	}
	state, err := found.Load(w.config.Machine)
	if err == nil {
		err = archive.KeepSpans(ctx, w.Archive(), found.Header.Number, found.Spans)
	}
	if err != nil {
		return err
	}
	if found.Header.Number == 0 {
		return w.beginAtBook(ctx, state, found.Name)
	}
	m, err := w.create(ctx, state.Save)
	if err == nil {
		err = w.pin(ctx, m)
	}
	if err == nil {
		w.begin(ctx, state, found.Name)
	}
	return err
}

// pin keeps a checkpoint for ever.
func (w *Watcher) pin(ctx context.Context, m *archive.Manifest) error {
	return archive.NewCheckpoints(w.Archive()).Pin(ctx, m.Name(), "earlier payloads are missing")
}

func (w *Watcher) begin(ctx context.Context, state *fsm.Replayer, from string) {
	w.mirror.Load(state, w.l1)
	w.loaded, w.pending, w.saved = true, nil, w.newestHash()
	w.queue = nil
	w.log.InfoContext(ctx, "the watcher loaded a state", "from", from, "batch", w.newest())
}

// newestHash returns the header hash of the mirror's newest batch; zero before the first.
func (w *Watcher) newestHash() (hash [32]byte) {
	if b, err := w.Machine().SealedHeader(w.newest()); err == nil {
		hash = b.Hash
	}
	return hash
}

// chainAt returns a chain that ends with the batch of a checkpoint, as L1 holds it.
func (w *Watcher) chainAt(ctx context.Context, l archive.Listed) (chain replay.Chain, err error) {
	if l.Manifest == nil || l.Manifest.Batch == 0 {
		chain.Genesis, err = w.config.Contract.GenesisRoot(ctx, w.seen.Block)
		return chain, err
	}
	n := l.Manifest.Batch
	held, err := w.heldHash(ctx, n)
	return replay.Chain{Unknown: n - 1, Wanted: []replay.Wanted{{Number: n, HeaderHash: held}}}, err
}

// loadCheckpoint loads one of the watcher's checkpoints, if it is intact and L1 confirms it.
func (w *Watcher) loadCheckpoint(ctx context.Context, l archive.Listed) error {
	chain, err := w.chainAt(ctx, l)
	if err != nil {
		return replay.Abort(err)
	}
	// A reorg, a revert or the freeze may have voided the newest batches. L1 must then confirm the finalized one.
	m, final := l.Manifest, w.l1.Finalized
	voided := m != nil && m.Batch > final && chain.HashOf(m.Batch) != m.HeaderHash
	var parent [32]byte
	if voided {
		chain.Wanted[0].HeaderHash = m.HeaderHash
		if parent, err = w.heldHash(ctx, final); err != nil {
			return replay.Abort(err)
		}
	}
	state, err := w.readCheckpoint(ctx, chain, l)
	if err == nil && voided {
		// Without a finalized batch, nothing ties the state to this contract.
		if next, lacks := state.Sealed(final + 1); final == 0 || lacks != nil || next.Header.ParentHash != parent {
			err = fmt.Errorf("%w: it does not continue the finalized batch %d", replay.ErrUnanchored, final)
		}
	}
	if err == nil && !state.Keeps(min(w.l1.Finalized, l.Manifest.Batch)) {
		err = errors.New("it lacks the states of batches that are not finalized")
	}
	if err != nil {
		w.log.WarnContext(ctx, "the replay cannot begin at this state, the next one is tried",
			"start", l.Name, "error", err)
		return cmp.Or(context.Cause(ctx), replay.ErrNoStart)
	}
	w.begin(ctx, state, "checkpoint "+l.Name)
	return nil
}

func (w *Watcher) readCheckpoint(ctx context.Context, chain replay.Chain, l archive.Listed) (*fsm.Replayer, error) {
	if err := chain.CheckStart(l); err != nil {
		return nil, err
	}
	snapshot, err := archive.NewCheckpoints(w.Archive()).Open(ctx, l.Manifest)
	if err != nil {
		return nil, err
	}
	return chain.Load(w.config.Machine, snapshot, l.Manifest.Batch)
}

// borrowCheckpoint copies and loads the source's oldest checkpoint that a start admits. An unreadable manifest must not
// keep the watcher from other starts, because a user cannot repair the source.
func (w *Watcher) borrowCheckpoint(ctx context.Context, s replay.Start) error {
	theirs := archive.NewCheckpoints(w.config.Source)
	list, err := theirs.List(ctx)
	if err != nil {
		return replay.Abort(err)
	}
	for _, l := range slices.Backward(list) {
		if m := l.Manifest; m == nil || m.Batch < s.First || m.Batch > s.Last {
			continue
		}
		if time.Since(w.unusable[l.Name]) < cmp.Or(w.config.RetryAfter, time.Minute) {
			continue
		}
		if err = w.borrow(ctx, theirs, l); !errors.Is(err, replay.ErrNoStart) {
			return replay.Abort(err)
		}
		w.unusable[l.Name] = time.Now()
	}
	return cmp.Or(archive.Unread(list, s.First, s.Last), replay.ErrNoStart)
}

func (w *Watcher) borrow(ctx context.Context, theirs *archive.Checkpoints, l archive.Listed) error {
	chain, err := w.chainAt(ctx, l)
	if err != nil || chain.CheckStart(l) != nil {
		return cmp.Or(err, replay.ErrNoStart)
	}
	in, err := theirs.Open(ctx, l.Manifest)
	if err != nil {
		return err
	}
	m, _, err := archive.NewCheckpoints(w.Archive()).Create(ctx,
		archive.Source{Snapshot: in, Node: l.Manifest.Node, NowMs: l.Manifest.MadeMs})
	if err = errors.Join(err, in.Close()); errors.Is(err, archive.ErrDamaged) {
		return replay.ErrNoStart
	}
	if err != nil {
		return err
	}
	if err = w.loadCheckpoint(ctx, archive.Listed{Name: m.Name(), Manifest: m}); err != nil || m.IsBook() {
		return err
	}
	w.log.WarnContext(ctx, "payloads are missing, so the watcher continues at a checkpoint", "batch", m.Batch)
	return w.pin(ctx, m)
}

// loadBook imports the book, and archives it as the checkpoint of batch 0.
func (w *Watcher) loadBook(ctx context.Context, root [32]byte) error {
	state, err := w.config.Book()
	if err != nil {
		return fmt.Errorf("%w: %w", replay.ErrNoBook, err)
	}
	if _, got := state.Newest(); got != root {
		return fmt.Errorf("%w, of root %x: the file is another book, of root %x", replay.ErrNoBook, root, got)
	}
	return w.beginAtBook(ctx, state, "the book")
}

func (w *Watcher) beginAtBook(ctx context.Context, state *fsm.Replayer, from string) error {
	_, root := state.Newest()
	genesis := command.Genesis{ // a replay uses only the state, so the lineage merely names the checkpoint
		Lineage: [16]byte(root[16:]), PayloadKind: uint8(batch.PayloadTransitions), Limits: command.DefaultLimits(),
	}
	if _, err := w.create(ctx, func(to io.Writer) error { return state.WriteGenesis(to, genesis) }); err != nil {
		return err
	}
	w.begin(ctx, state, from)
	return nil
}

// create makes a checkpoint of the snapshot that write writes.
func (w *Watcher) create(ctx context.Context, write func(io.Writer) error) (*archive.Manifest, error) {
	content := replay.Piped(write)
	m, _, err := archive.NewCheckpoints(w.Archive()).Create(ctx,
		archive.Source{Snapshot: content, Node: "watcher", NowMs: time.Now().UnixMilli()})
	return m, errors.Join(err, content.Close())
}

// Save makes a checkpoint, unless the newest one has the present state, and removes older ones.
func (w *Watcher) Save(ctx context.Context) error {
	began, hash := time.Now(), w.newestHash()
	defer func() { w.nextSave = time.Now().Add(max(saveEvery, saveShare*time.Since(began))) }()
	if !w.loaded || hash == w.saved || w.newest() == 0 {
		return nil
	}
	if _, err := w.create(ctx, w.mirror.Save); err != nil {
		return fmt.Errorf("save batch %d: %w", w.newest(), err)
	}
	w.saved = hash
	own := archive.NewCheckpoints(w.Archive())
	list, err := own.List(ctx)
	for _, l := range list {
		if l.Manifest != nil && l.Manifest.Batch > w.newest() { // L1 dropped it, and Prune would take it for the newest
			err = errors.Join(err, own.Remove(ctx, l.Name))
		}
	}
	if err == nil {
		_, err = own.Prune(ctx, archive.Retention{Keep: savesKept}, time.Now(), false)
	}
	return err
}
