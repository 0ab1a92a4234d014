package fsm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A capture shares memory with the running machine, but writes none of it. Tree versions are pinned, slices are
// prefixes of slices that only grow, and records are immutable.

// capture is the state at one index. It implements raft.FSMSnapshot.
type capture struct {
	meta     []byte
	versions []keptVersion
	views    []*tree.View // nil for folded versions; as long as versions
	cuts     cutQueue     // only the fields that are set at the cut are read
	open     openBatch
	sessions *session.Capture
	cursor   *cursor.Cursor
	sealed   sealedBatches
	reverted revertedBatches
	redo     redoQueue
	adopting *adoption
	trailer  trailer
}

// trailer binds the parts of a snapshot to each other.
type trailer struct {
	lineage    [16]byte
	index      uint64
	clockMs    int64
	minVersion uint32
	sessions   [32]byte
	cursor     [32]byte
	cuts       [32]byte // zero when no batch waits for its seal
	open       [32]byte
	reverted   [32]byte
	adopting   [32]byte // zero when no batch is being adopted
	root       [32]byte // of the newest version
}

// trailer leaves out the digests of cursor, batches, rollbacks and adoption. They take time, so withDigests adds them
// while Apply goes on.
func (r *replica) trailer() trailer {
	return trailer{
		lineage: r.genesis.Lineage, index: r.index, clockMs: r.clockMs, minVersion: r.minVersion,
		sessions: r.sessions.Digest(), root: r.versions.newest().root,
	}
}

func (t trailer) withDigests(
	c *cursor.Cursor, cuts cutQueue, open *openBatch, reverted revertedBatches, redo *redoQueue, adopting *adoption,
) trailer {
	t.cursor, t.open, t.reverted = c.Digest(), open.digest(), digestReverted(reverted, redo)
	for i, s := range cuts {
		digest := s.open.digest()
		if i > 0 {
			digest = sha256.Sum256(slices.Concat(t.cuts[:], digest[:]))
		}
		t.cuts = digest
	}
	if adopting != nil {
		t.adopting = adopting.digest()
	}
	return t
}

func (t trailer) append(dst []byte) []byte {
	w := command.Writer{Buf: dst}
	w.Fixed(t.lineage[:])
	w.U64(t.index)
	w.I64(t.clockMs)
	w.U32(t.minVersion)
	for _, d := range [][32]byte{t.sessions, t.cursor, t.cuts, t.open, t.reverted, t.adopting, t.root} {
		w.Fixed(d[:])
	}
	return w.Buf
}

// Snapshot captures the state. Apply waits meanwhile. That takes the time for the sessions that changed since the
// last seal, and for pinning the kept versions.
func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	if err := m.Fatal(); err != nil {
		return nil, fmt.Errorf("snapshot: %w", err)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.stats.Snapshots.Add(1)
	c, err := m.r.capture()
	if err != nil {
		return nil, err
	}
	if m.config.Aside != nil {
		return asideSnapshot{c, m.config.Aside}, nil
	}
	return c, nil
}

// asideSnapshot is written through Config.Aside.
type asideSnapshot struct {
	*capture
	aside func(work func() error) error
}

// Persist implements raft.FSMSnapshot.
func (s asideSnapshot) Persist(sink raft.SnapshotSink) error {
	return s.aside(func() error { return s.capture.Persist(sink) })
}

func (r *replica) capture() (*capture, error) {
	w := command.Writer{}
	r.writeMeta(&w)
	c := &capture{
		meta: w.Buf, versions: slices.Clone(r.versions.kept),
		open: openBatch{
			transitions: slices.Clip(r.open.transitions), origins: slices.Clone(r.open.origins), firstTimeMs: r.open.firstTimeMs,
			annex: r.open.annex.Frozen(),
		},
		cursor: r.cursor.Clone(), sealed: r.sealed, reverted: r.reverted, redo: r.redo, adopting: r.adopting, trailer: r.trailer(),
		cuts: slices.Clone(r.cuts), // as they were cut, so that a snapshot waits for no sealing
	}
	c.sessions = r.sessions.Capture()
	c.views = make([]*tree.View, len(c.versions))
	for i, v := range c.versions {
		if v.folded() {
			continue
		}
		view, err := r.tree.View(v.version)
		if err != nil {
			c.Release()
			return nil, fmt.Errorf("pin version of batch %d: %w", v.batch, err)
		}
		c.views[i] = view
	}
	return c, nil
}

// Release unpins the versions.
func (c *capture) Release() {
	for _, v := range c.views {
		if v != nil {
			v.Close()
		}
	}
	c.views = nil
}

// Persist writes the capture while Apply goes on.
func (c *capture) Persist(sink raft.SnapshotSink) error {
	if err := c.write(sink); err != nil {
		return errors.Join(fmt.Errorf("write snapshot: %w", err), sink.Cancel())
	}
	return sink.Close()
}

func (c *capture) write(out io.Writer) error {
	w := newFrameWriter(out)
	head := command.Writer{}
	head.Fixed([]byte(snapshotMagic))
	head.U16(snapshotFormat)
	head.Fixed(c.meta)
	steps := []func(*frameWriter) error{
		func(w *frameWriter) error { return w.frame(frameHead, head.Buf) },
		c.writeVersions,
		c.writeCuts,
		func(w *frameWriter) error { return writeOpen(w, &c.open) },
		func(w *frameWriter) error {
			return c.sessions.Records(func(b []byte) error { return w.frame(frameSession, b) })
		},
		func(w *frameWriter) error { return w.frame(frameCursor, c.cursor.Append(nil)) },
		c.writeBatches,
		c.writeAnnexes,
		c.writeReverted,
		c.writeRedo,
		c.writeAdoption,
		func(w *frameWriter) error {
			whole := c.trailer.withDigests(c.cursor, c.cuts, &c.open, c.reverted, &c.redo, c.adopting)
			return w.frame(frameTrailer, whole.append(nil))
		},
	}
	for _, step := range steps {
		if err := step(w); err != nil {
			return err
		}
	}
	return w.finish()
}

// writeVersions writes the newest version whole, and each older one as a fold onto the version that was written
// before it.
func (c *capture) writeVersions(w *frameWriter) error {
	newest := len(c.versions) - 1
	for i := newest; i >= 0; i-- {
		v := c.versions[i]
		mark := command.Writer{}
		writeVersion(&mark, v)
		err := w.frame(frameVersion, mark.Buf)
		switch {
		case err != nil:
			return err
		case i == newest:
			leaves := w.chunks(frameLeaves)
			if _, err = c.views[i].WriteTo(leaves); err == nil {
				err = leaves.done()
			}
		default:
			err = c.writeFold(w, i)
		}
		if err != nil {
			return fmt.Errorf("version of batch %d: %w", v.batch, err)
		}
	}
	return nil
}

func (c *capture) writeFold(w *frameWriter, i int) (err error) {
	fold := tree.Join(c.versions[i].folds...)
	if !c.versions[i].folded() {
		if fold, err = tree.NewFold(c.views[i+1], c.views[i]); err != nil {
			return err
		}
	}
	for _, frame := range fold.Frames() {
		if err := w.frame(frameFold, frame); err != nil {
			return err
		}
	}
	return w.frame(frameFold, nil)
}

// writeCuts writes the batches that wait for their seals.
func (c *capture) writeCuts(w *frameWriter) error {
	for _, s := range c.cuts {
		body := command.Writer{}
		body.I64(s.clockMs)
		body.U64(s.foldBelow)
		if err := w.frame(frameCut, body.Buf); err != nil {
			return err
		}
		if err := writeOpen(w, &s.open); err != nil {
			return err
		}
	}
	return nil
}

func writeOpen(w *frameWriter, o *openBatch) error {
	var encoder batch.Encoder
	for chunk := range slices.Chunk(o.transitions, openChunk) {
		if err := w.frame(frameOpen, encoder.Payload(nil, chunk)); err != nil {
			return err
		}
	}
	if err := w.frame(frameOpen, nil); err != nil {
		return err
	}
	body := command.Writer{}
	body.I64(o.firstTimeMs)
	writeOrigins(&body, o.origins)
	return w.frame(frameOrigins, body.Buf)
}

func (c *capture) writeBatches(w *frameWriter) error {
	for _, b := range c.sealed {
		body := command.Writer{}
		writeSealed(&body, b)
		if c.trailer.minVersion >= Cores {
			writeChecksums(&body, b.Checksums)
		}
		if err := w.frame(frameBatch, body.Buf); err != nil {
			return err
		}
	}
	return nil
}

func (c *capture) writeReverted(w *frameWriter) error {
	for _, b := range c.reverted {
		body := command.Writer{}
		writeReverted(&body, b)
		if err := w.frame(frameReverted, body.Buf); err != nil {
			return err
		}
	}
	return nil
}

// writeAdoption writes the batch that is being adopted, if there is one.
func (c *capture) writeAdoption(w *frameWriter) error {
	if c.adopting == nil {
		return nil
	}
	return w.frame(frameAdoption, c.adopting.append(nil))
}
