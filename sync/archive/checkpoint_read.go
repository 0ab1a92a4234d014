package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
)

// Open streams a checkpoint's snapshot. It checks each chunk before it returns a byte of it; a damaged one is a [*ChunkError].
// Nothing can be pruned until the stream is closed. The error is ErrNoCheckpoint if the checkpoint was pruned after the manifest
// was read.
func (c *Checkpoints) Open(ctx context.Context, m *Manifest) (io.ReadCloser, error) {
	release, err := c.hold(ctx, m)
	if err != nil {
		return nil, err
	}
	chunks := ahead.Read(ctx, len(m.Chunks), ahead.Width, func(ctx context.Context, i int) ([]byte, error) {
		return readChunk(ctx, c.archive, m, i)
	})
	return &checkpointReader{m: m, chunks: chunks, whole: sha256.New(), release: release}, nil
}

// hold holds the archive for a reader of a checkpoint that is still there.
func (c *Checkpoints) hold(ctx context.Context, m *Manifest) (release func() error, err error) {
	if release, err = c.archive.Hold(ctx); err != nil {
		return nil, err
	}
	if _, err = c.Load(ctx, m.Name()); err != nil {
		return nil, errors.Join(err, release())
	}
	return release, nil
}

type checkpointReader struct {
	m       *Manifest
	chunks  *ahead.Reader[[]byte]
	rest    []byte
	whole   hash.Hash
	err     error
	release func() error // nil once it is closed
}

// Close implements io.Closer.
func (r *checkpointReader) Close() error {
	release := r.release
	if release == nil {
		return nil
	}
	r.release = nil
	r.chunks.Stop()
	return release()
}

func (r *checkpointReader) Read(p []byte) (int, error) {
	for len(r.rest) == 0 && r.err == nil {
		r.err = r.advance()
	}
	if len(r.rest) == 0 {
		return 0, r.err
	}
	n := copy(p, r.rest)
	r.rest = r.rest[n:]
	return n, nil
}

func (r *checkpointReader) advance() error {
	chunk, ok := r.chunks.Next()
	if !ok {
		if Digest(r.whole.Sum(nil)) != r.m.SHA256 {
			return fmt.Errorf("%w: checkpoint %s: its chunks do not give its digest", ErrDamaged, r.m.Name())
		}
		return io.EOF
	}
	r.whole.Write(chunk.Value)
	r.rest = chunk.Value
	return chunk.Err
}

func readChunk(ctx context.Context, archive *da.Archive, m *Manifest, i int) ([]byte, error) {
	c := m.Chunks[i]
	fail := &ChunkError{Checkpoint: m.Name(), Number: i, Object: chunkName(c.SHA256)}
	b, err := archive.Get(ctx, chunkName(c.SHA256), maxChunk)
	switch {
	case errors.Is(err, da.ErrAbsent), errors.Is(err, da.ErrTooLarge):
		fail.Reason = err
	case err != nil:
		return nil, err // an error of the store does not mean that the chunk is damaged
	case int64(len(b)) != c.Bytes:
		fail.Reason = fmt.Errorf("%d bytes, want %d", len(b), c.Bytes)
	case sha256.Sum256(b) != c.SHA256:
		fail.Reason = fmt.Errorf("hashes to %x", sha256.Sum256(b))
	default:
		return b, nil
	}
	return nil, fail
}

// Verified is the result of verifying a checkpoint.
type Verified struct {
	Summary fsm.SnapshotSummary
	Damaged []*ChunkError // every damaged chunk
}

// Verify reads every chunk and lists the damaged ones. If there are none, it builds the state and compares its roots and digests
// with the manifest's.
func (c *Checkpoints) Verify(ctx context.Context, m *Manifest, config fsm.Config) (v Verified, err error) {
	content, err := c.Open(ctx, m)
	if err != nil {
		return v, err
	}
	defer func() { err = errors.Join(err, content.Close()) }()
	for i := range m.Chunks {
		_, cerr := readChunk(ctx, c.archive, m, i)
		if bad, ok := errors.AsType[*ChunkError](cerr); ok {
			v.Damaged = append(v.Damaged, bad)
		} else if cerr != nil {
			return v, cerr
		}
	}
	if len(v.Damaged) > 0 {
		return v, v.Damaged[0]
	}
	if v.Summary, err = fsm.VerifySnapshot(config, content); err != nil {
		if _, unread := io.Copy(io.Discard, content); MayPass(unread) { // the reader repeats a store's error
			return v, unread
		}
		return v, fmt.Errorf("%w: checkpoint %s: %w", ErrDamaged, m.Name(), err)
	}
	p := v.Summary.Position
	if p.Batch != m.Batch || p.Root != m.Root || hex.EncodeToString(p.Lineage[:]) != m.Lineage || p.Index != m.Index ||
		v.Summary.HeaderHash != m.HeaderHash {
		return v, fmt.Errorf("%w: checkpoint %s holds batch %d with root %x at index %d", ErrDamaged, m.Name(), p.Batch, p.Root, p.Index)
	}
	return v, nil
}

// Inspect checks every chunk of a checkpoint against its hash, and describes the content without building its state.
func (c *Checkpoints) Inspect(ctx context.Context, m *Manifest) (fsm.SnapshotSummary, error) {
	in, err := c.Open(ctx, m)
	if err != nil {
		return fsm.SnapshotSummary{}, err
	}
	summary, malformed := fsm.InspectSnapshot(in)
	if _, err = io.Copy(io.Discard, in); err == nil && malformed != nil { // the reader repeats its own error
		err = fmt.Errorf("%w: %w", ErrDamaged, malformed)
	}
	return summary, errors.Join(err, in.Close())
}

// Machine builds a checkpoint's state. The caller closes it.
func (c *Checkpoints) Machine(ctx context.Context, m *Manifest, config fsm.Config) (*fsm.Machine, error) {
	content, err := c.Open(ctx, m)
	if err != nil {
		return nil, err
	}
	machine := fsm.New(config)
	if err = machine.Restore(content); err != nil {
		machine.Close()
		return nil, err
	}
	return machine, nil
}
