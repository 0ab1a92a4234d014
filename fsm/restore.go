package fsm

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A restore replaces the state as a whole, after the last byte was checked, or not at all. It builds a fresh state beside the
// old one, recomputes the root of the newest version, applies the open batch again, and compares every digest.

// Restore replaces the state by a snapshot's. It closes the reader. If a check fails, it refuses
// the snapshot with a [*SnapshotError]. After any error the old state stays.
//
// Raft also brings snapshots that are older than the state: if a member was removed and
// added again, the leader's old replication to it sends one last time. Applied entries are
// committed, so the state stays, and the error is ErrOlderSnapshot. Raft then keeps its
// place too. If it went back, it would miss the entries in between, which may be compacted.
func (m *Machine) Restore(in io.ReadCloser) error {
	var r *replica
	err := m.Fatal()
	if err == nil {
		r, err = load(&m.config, in)
	}
	err = errors.Join(err, closeSnapshot(in))
	if err != nil {
		return fmt.Errorf("restore: %w", err)
	}
	if now := m.Position(); now.Lineage == r.genesis.Lineage && r.index < now.Index {
		return fmt.Errorf("restore at index %d, applied %d: %w", r.index, now.Index, ErrOlderSnapshot)
	}
	if len(r.cuts) > 0 {
		r.startSealing(true)
	}
	m.stats.Restores.Add(1)
	m.config.Logger.Info("state restored from a snapshot",
		"index", r.index, "batch", r.newestBatch(), "open_transitions", len(r.open.transitions),
		"versions", len(r.versions.kept))
	m.replace(r)
	return nil
}

// replace puts another state in place of the present one, and tells the subscribers.
func (m *Machine) replace(r *replica) {
	m.mu.Lock()
	old := m.r
	m.r, m.journal, m.trades = r, Journal{Floor: r.index}, feed.NewTrades(r.clockMs+1)
	if all := r.cursor.Rollbacks(); len(all) > 0 {
		m.journal.RolledBack = all[len(all)-1].Index
	}
	m.publish()
	m.mu.Unlock()
	_ = old.cuts.wait() // of a batch that is not sealed here any more
	m.hub.send(Restored{Position: m.Position()})
	m.progress.reach(r.index)
}

func closeSnapshot(in io.Closer) error {
	if err := in.Close(); err != nil {
		return &SnapshotError{Section: "end", Err: err}
	}
	return nil
}

// load builds a replica from a snapshot, and checks every section.
func load(config *Config, in io.Reader) (*replica, error) {
	l := &loader{in: newFrameReader(in), r: bareReplica(config)}
	steps := []struct {
		section string
		read    func() error
	}{
		{"head", l.head},
		{"versions", l.versions},
		{"open", l.open},
		{"sessions", l.sessions},
		{"cursor", l.cursor},
		{"batches", l.batches},
		{"annexes", l.annexes},
		{"reverted", l.reverted},
		{"redo", l.redo},
		{"adoption", l.adoption},
		{"trailer", l.trailer},
	}
	for _, s := range steps {
		if err := s.read(); err != nil {
			return nil, &SnapshotError{Section: s.section, Err: err}
		}
	}
	l.r.summarize()
	return l.r, nil
}

// loader builds a replica from the frames of a snapshot.
type loader struct {
	in *frameReader
	r  *replica

	sums state.Checksums // of the newest version
}

func (l *loader) head() error {
	body, err := l.in.want(frameHead)
	if err != nil {
		return err
	}
	return l.readHead(body)
}

func (l *loader) readHead(body []byte) error {
	in := command.NewReader(body)
	magic := make([]byte, len(snapshotMagic))
	in.Fixed(magic)
	if format := in.U16(); string(magic) != snapshotMagic || format != snapshotFormat {
		return fmt.Errorf("magic %q, format %d: %w", magic, format, errUnknownFormat)
	}
	l.r.readMeta(in)
	if err := in.Done(); err != nil {
		return err
	}
	if l.r.minVersion > Version {
		return fmt.Errorf("minimum %d, this binary %d: %w", l.r.minVersion, Version, ErrMinVersion)
	}
	return nil
}

// versions loads the newest version and recomputes its root. It keeps the older ones folded, and their roots are checked
// when they are unfolded.
func (l *loader) versions() error {
	var kept []keptVersion // newest first
	for {
		body, err := l.in.want(frameVersion)
		if err != nil {
			return err
		}
		v, err := readVersion(body)
		if err != nil {
			return err
		}
		if k := len(kept); k > 0 && v.batch >= kept[k-1].batch {
			return fmt.Errorf("version of batch %d after %d: %w", v.batch, kept[k-1].batch, errInconsistent)
		}
		if len(kept) == 0 {
			v, err = l.leaves(v)
		} else {
			v, err = l.fold(v)
		}
		if err != nil {
			return fmt.Errorf("version of batch %d: %w", v.batch, err)
		}
		kept = append(kept, v)
		kind, err := l.in.peek()
		if err != nil {
			return err
		}
		if kind != frameVersion {
			break
		}
	}
	slices.Reverse(kept)
	l.r.versions.kept = kept
	if folded := l.r.versions.foldedBelow; folded > l.r.newestBatch() {
		return fmt.Errorf("versions below batch %d are folded, the newest is %d: %w", folded, l.r.newestBatch(), errInconsistent)
	}
	l.r.size, l.sums = l.r.tree.Stats(), l.r.store.Checksums()
	return l.r.readBase()
}

// leaves builds the tree of the newest version and checks its root. At the same time a goroutine makes the native store
// from its records. That is slow with the resting orders, which come last, so the address book is made meanwhile.
func (l *loader) leaves(v keptVersion) (keptVersion, error) {
	chunks := &chunkReader{r: l.in, kind: frameLeaves}
	records := newPipe()
	var deriving sync.WaitGroup
	var failed error
	deriving.Go(func() {
		failed = l.derive(records)
		_, _ = io.Copy(io.Discard, records) // if the records are wrong, the tree's error comes first
	})
	err := l.r.tree.Load(io.TeeReader(chunks, records))
	records.end()
	if err != nil {
		deriving.Wait()
		return v, err
	}
	version, root := l.r.tree.Seal()
	if root != v.root {
		deriving.Wait()
		return v, fmt.Errorf("root %x, computed %x: %w", v.root, root, errWrongRoot)
	}
	v.version = version
	l.r.addresses, err = loadAddressBook(l.r.tree)
	deriving.Wait()
	return v, errors.Join(cmp.Or(failed, err), chunks.drained())
}

// derive makes the native store from a tree's stream. The records are not checked yet, so a panic becomes an error of
// the snapshot.
func (l *loader) derive(records io.Reader) (err error) {
	defer func() {
		if v := recover(); v != nil {
			err = &panicError{value: v, stack: string(debug.Stack())}
		}
	}()
	store := state.NewNativeLoader(l.r.config.Seed, nil)
	if err = tree.Records(records, store.Add); err == nil {
		l.r.store, err = store.Finish()
	}
	return err
}

func (l *loader) fold(v keptVersion) (keptVersion, error) {
	fold := &tree.Fold{}
	v.folds = []*tree.Fold{fold}
	for {
		body, err := l.in.want(frameFold)
		if err != nil || len(body) == 0 {
			return v, err
		}
		if err := fold.Add(body); err != nil {
			return v, err
		}
	}
}

// open applies the cut batches and the open batch to the newest version again. The sealing begins only after the whole
// snapshot was checked.
func (l *loader) open() error {
	if err := l.in.each(frameCut, l.cut); err != nil {
		return err
	}
	return l.batch()
}

func (l *loader) cut(body []byte) error {
	in := command.NewReader(body)
	clockMs, foldBelow := in.I64(), in.U64()
	if err := in.Done(); err != nil {
		return err
	}
	if err := l.batch(); err != nil {
		return err
	}
	if foldBelow < l.r.versions.foldedBelow || foldBelow >= l.r.openNumber() ||
		len(l.r.open.transitions) == 0 || clockMs > l.r.clockMs || !l.r.hasGenesis() {
		return fmt.Errorf("batch %d was cut: %w", l.r.openNumber(), errInconsistent)
	}
	l.r.cut(clockMs).foldBelow = foldBelow
	return nil
}

// batch applies a batch without a header again, as the open batch.
func (l *loader) batch() error {
	for {
		body, err := l.in.want(frameOpen)
		if err != nil {
			return err
		}
		if len(body) == 0 {
			break
		}
		transitions, err := batch.DecodePayload(body, batch.DefaultLimits())
		if err != nil {
			return err
		}
		if err := l.r.openRules().Replay(l.r.store, transitions); err != nil {
			return err
		}
		l.r.addresses.apply(transitions)
		l.r.open.transitions = append(l.r.open.transitions, transitions...)
	}
	body, err := l.in.want(frameOrigins)
	if err != nil {
		return err
	}
	in := command.NewReader(body)
	l.r.open.firstTimeMs = in.I64()
	l.r.open.origins = readOrigins(in)
	return in.Done()
}

func (l *loader) sessions() error {
	table := session.NewLoader(l.r.sessionLimits())
	if err := l.in.each(frameSession, table.Add); err != nil {
		return err
	}
	sessions, err := table.Finish()
	l.r.sessions = sessions
	return err
}

func (l *loader) cursor() error {
	body, err := l.in.want(frameCursor)
	if err != nil {
		return err
	}
	c, err := cursor.Decode(body)
	if err != nil {
		return err
	}
	if h := c.Heads(); h.Sealed != l.r.newestBatch() || h.Applied != l.r.store.Counters().Sequence ||
		c.Epoch().Lineage != l.r.genesis.Lineage {
		return fmt.Errorf("heads %+v: %w", h, errInconsistent)
	}
	l.r.cursor = c
	l.r.sessions.SetLimits(l.r.sessionLimits()) // the cursor has the operators' values
	return nil
}

func (l *loader) batches() error {
	err := l.in.each(frameBatch, func(body []byte) error {
		b, err := readSealed(body)
		if err != nil {
			return err
		}
		if err := l.checkBatch(b); err != nil {
			return err
		}
		l.r.sealed = append(l.r.sealed, b)
		return nil
	})
	if err != nil {
		return err
	}
	if b := l.r.sealed.newest(); b == nil && l.r.newestBatch() != 0 || b != nil && b.Header.Number != l.r.newestBatch() {
		return fmt.Errorf("retained batches do not end at batch %d: %w", l.r.newestBatch(), errInconsistent)
	}
	l.r.sealed = l.r.sealed.withNewestChecksums(l.sums)
	if b := l.r.sealed.newest(); b != nil && *b.Checksums != l.sums {
		return fmt.Errorf("checksums of batch %d: %w", b.Header.Number, errInconsistent)
	}
	return nil
}

// checkBatch checks a retained batch against its parent, the kept versions and the cursor.
func (l *loader) checkBatch(b *SealedBatch) error {
	n := b.Header.Number
	if parent := l.r.sealed.newest(); parent != nil {
		if err := b.Header.Continues(parent.Header); err != nil {
			return err
		}
	}
	if i, kept := l.r.versions.index(n); kept && l.r.versions.kept[i].root != b.Header.PostRoot {
		return fmt.Errorf("batch %d: %w", n, errWrongRoot)
	}
	if rec, ok := l.r.cursor.Batch(n); ok && rec.HeaderHash != b.Hash {
		return fmt.Errorf("batch %d, header: %w", n, errInconsistent)
	}
	return nil
}

// reverted reads the batches that rollbacks removed.
func (l *loader) reverted() error {
	return l.in.each(frameReverted, func(body []byte) error {
		b, err := readReverted(body)
		if err != nil {
			return err
		}
		last := l.r.cursor.RevertedAcknowledged() + 1
		if l.r.minVersion >= Redo { // it keeps some batches longer
			last = 1
		}
		if k := len(l.r.reverted); k > 0 {
			last = l.r.reverted[k-1].Rollback
		}
		if b.Rollback < last || b.Rollback > uint64(len(l.r.cursor.Rollbacks())) {
			return fmt.Errorf("content of rollback %d: %w", b.Rollback, errInconsistent)
		}
		l.r.reverted = append(l.r.reverted, b)
		return nil
	})
}

// adoption reads the batch that is being adopted, if there is one.
func (l *loader) adoption() error {
	kind, err := l.in.peek()
	if err != nil || kind != frameAdoption {
		return err
	}
	body, err := l.in.want(frameAdoption)
	if err != nil {
		return err
	}
	l.r.adopting, err = readAdoption(body)
	return err
}

// trailer compares every digest with the state that was built, and then the digest of the whole stream.
func (l *loader) trailer() error {
	body, err := l.in.want(frameTrailer)
	if err != nil {
		return err
	}
	built := l.r.trailer().withDigests(l.r.cursor, l.r.cuts, &l.r.open, l.r.reverted, &l.r.redo, l.r.adopting)
	if !bytes.Equal(body, built.append(nil)) {
		return fmt.Errorf("digests: %w", errInconsistent)
	}
	return l.in.finish()
}
