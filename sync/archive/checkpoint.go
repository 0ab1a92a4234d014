package archive

// A checkpoint is a manifest and the chunks that it names by their hashes. The manifest is written last and removed first, so a
// reader that sees it finds every chunk. Writers and readers share a lock on the archive, and pruning needs that lock alone,
// across all processes. An object store has no such lock. There a writer looks for its chunks after it has written the manifest,
// and pruning looks for new manifests after it has removed chunks. At least one of the two notices a missing chunk, and removes
// the manifest. Every chunk is checked against its hash before it is used.

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/aside"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
)

const (
	manifestFormat   = 1
	checkpointPrefix = "checkpoints/"
	chunkPrefix      = "chunks/"
	pinPrefix        = "pins/"
	manifestSuffix   = ".json"
	maxManifest      = 64 << 20
	maxChunks        = 1 << 20
)

// Errors about checkpoints.
var (
	// ErrManifest is wrapped by every error about a manifest's content.
	ErrManifest = errors.New("archive: not a checkpoint's manifest")
	// ErrNoCheckpoint: the archive has no such checkpoint.
	ErrNoCheckpoint = errors.New("archive: no such checkpoint")
	// ErrDamaged is wrapped by every error about stored bytes that differ from the written ones.
	ErrDamaged = batches.ErrDamaged
)

// ChunkError names a chunk that is missing or damaged. It wraps ErrDamaged.
type ChunkError struct {
	Checkpoint string
	Number     int    // in the manifest, from 0
	Object     string // in the archive
	Reason     error
}

func (e *ChunkError) Error() string {
	return fmt.Sprintf("%v: checkpoint %s, chunk %d (%s): %v", ErrDamaged, e.Checkpoint, e.Number, e.Object, e.Reason)
}

func (e *ChunkError) Unwrap() []error { return []error{ErrDamaged, e.Reason} }

// Digest is a SHA-256 in hexadecimal digits.
type Digest [32]byte

// MarshalText implements encoding.TextMarshaler.
func (d Digest) MarshalText() ([]byte, error) { return hex.AppendEncode(nil, d[:]), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (d *Digest) UnmarshalText(text []byte) error {
	if len(text) != hex.EncodedLen(len(d)) {
		return fmt.Errorf("%w: digest of %d digits", ErrManifest, len(text))
	}
	if _, err := hex.Decode(d[:], text); err != nil {
		return fmt.Errorf("%w: %w", ErrManifest, err)
	}
	return nil
}

// Chunk is one piece of a checkpoint.
type Chunk struct {
	SHA256 Digest `json:"sha256"`
	Bytes  int64  `json:"bytes"`
}

// Anchor is the place of a checkpoint's batch on L1 when the checkpoint was made.
type Anchor struct {
	Transaction Digest `json:"transaction"`
	Block       uint64 `json:"block"`
	BlockHash   Digest `json:"block_hash"`
}

// Manifest describes a checkpoint: a Raft snapshot, cut into chunks.
type Manifest struct {
	Format     int     `json:"format"`
	Lineage    string  `json:"lineage"`
	Batch      uint64  `json:"batch"` // newest sealed
	Root       Digest  `json:"root"`
	HeaderHash Digest  `json:"header_hash"` // of that batch; zero before the first
	Index      uint64  `json:"index"`       // of the log
	Term       uint64  `json:"term"`
	Sequence   uint64  `json:"sequence"` // newest accepted transition, the open batch's included
	Node       string  `json:"node"`
	MadeMs     int64   `json:"made_ms"`
	L1         *Anchor `json:"l1,omitempty"` // nil if the batch was not on L1 at that time
	Bytes      int64   `json:"bytes"`
	SHA256     Digest  `json:"sha256"` // of the whole stream
	Chunks     []Chunk `json:"chunks"`
}

// Name is the checkpoint's name, unique in an archive.
func (m *Manifest) Name() string { return fmt.Sprintf("%s-%016x-%016x", m.Lineage, m.Batch, m.Index) }

// IsBook says whether the checkpoint holds the order book that a history began with.
func (m *Manifest) IsBook() bool { return m.Batch == 0 && m.Root != Digest{} }

func (c *Checkpoints) manifestName(name string) string { return c.prefix + name + manifestSuffix }

func chunkName(d Digest) string { return fmt.Sprintf("%s%x/%x", chunkPrefix, d[:1], d[:]) }

// DecodeManifest reads a manifest and refuses one that contradicts itself.
func DecodeManifest(b []byte) (*Manifest, error) {
	var m Manifest
	d := json.NewDecoder(strings.NewReader(string(b)))
	d.DisallowUnknownFields()
	if err := d.Decode(&m); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrManifest, err)
	}
	if d.More() {
		return nil, fmt.Errorf("%w: more data follows it", ErrManifest)
	}
	total := int64(0)
	for i, c := range m.Chunks {
		if c.Bytes <= 0 || c.Bytes > maxChunk {
			return nil, fmt.Errorf("%w: chunk %d of %d bytes", ErrManifest, i, c.Bytes)
		}
		total += c.Bytes
	}
	lineage, err := hex.DecodeString(m.Lineage)
	switch {
	case m.Format != manifestFormat:
		return nil, fmt.Errorf("%w: format %d", ErrManifest, m.Format)
	case err != nil || len(lineage) != 16:
		return nil, fmt.Errorf("%w: lineage %q", ErrManifest, m.Lineage)
	case total != m.Bytes || len(m.Chunks) > maxChunks:
		return nil, fmt.Errorf("%w: %d chunks of %d bytes in all, %d are stated", ErrManifest, len(m.Chunks), total, m.Bytes)
	}
	return &m, nil
}

// Checkpoints reads and writes the checkpoints of an archive. It may be used concurrently.
type Checkpoints struct {
	archive *da.Archive
	prefix  string // of the manifests
}

// NewCheckpoints returns the checkpoints of an archive.
func NewCheckpoints(archive *da.Archive) *Checkpoints {
	return &Checkpoints{archive: archive, prefix: checkpointPrefix}
}

// Transfer states how much a transfer moved.
type Transfer struct {
	Bytes  int64 `json:"bytes"`  // of the checkpoint
	Moved  int64 `json:"moved"`  // bytes that the target lacked
	Chunks int   `json:"chunks"` // of the checkpoint
	Fresh  int   `json:"fresh"`  // chunks that the target lacked
}

// Source is a snapshot on its way into the archive.
type Source struct {
	Snapshot io.Reader
	Term     uint64
	Node     string
	NowMs    int64
	// Anchor, if not nil, returns a batch's place on L1.
	Anchor func(batch uint64, headerHash [32]byte) *Anchor
	// Progress, if not nil, is called with the number of bytes that are done.
	Progress func(done int64)
}

// Create writes a snapshot into the archive. It does not write chunks that are there already, from another checkpoint or an
// interrupted transfer, unless it finds them damaged (see stock). If the snapshot's digest is wrong, Create writes no
// manifest.
func (c *Checkpoints) Create(ctx context.Context, s Source) (_ *Manifest, t Transfer, err error) {
	release, err := c.archive.Hold(ctx)
	if err != nil {
		return nil, t, err
	}
	defer func() { err = errors.Join(err, release()) }()
	m := &Manifest{Format: manifestFormat, Term: s.Term, Node: s.Node, MadeMs: s.NowMs}
	pr, pw := io.Pipe()
	var summary fsm.SnapshotSummary
	inspected := make(chan error, 1)
	go func() {
		inspected <- aside.Run(func() (failed error) {
			summary, failed = fsm.InspectSnapshot(pr)
			return failed
		})
		_, _ = io.Copy(io.Discard, pr) // the writer must not block behind damage
	}()
	err = aside.Run(func() (failed error) {
		t, failed = c.store(ctx, m, s, io.TeeReader(s.Snapshot, pw))
		return failed
	})
	_ = pw.CloseWithError(err)
	damage := <-inspected
	if err != nil {
		return nil, t, err
	}
	if damage != nil {
		return nil, t, fmt.Errorf("%w: snapshot: %w", ErrDamaged, damage)
	}
	p := summary.Position
	m.Lineage, m.Batch, m.Root, m.Index = hex.EncodeToString(p.Lineage[:]), p.Batch, p.Root, p.Index
	m.HeaderHash, m.Sequence = summary.HeaderHash, summary.Heads.Applied
	if s.Anchor != nil {
		m.L1 = s.Anchor(m.Batch, m.HeaderHash)
	}
	raw, err := json.MarshalIndent(m, "", " ")
	if err != nil {
		return nil, t, fmt.Errorf("archive: encode manifest: %w", err)
	}
	if err = c.archive.Put(ctx, c.manifestName(m.Name()), raw); err != nil {
		return nil, t, err
	}
	return m, t, c.removeIfIncomplete(ctx, m)
}

// removeIfIncomplete removes a new manifest if one of its chunks was pruned before the manifest named it.
func (c *Checkpoints) removeIfIncomplete(ctx context.Context, m *Manifest) error {
	there := map[string]int64{}
	err := c.archive.Entries(ctx, chunkPrefix, func(e da.Entry) error { there[e.Name] = e.Bytes; return nil })
	if err != nil {
		return err
	}
	for i, chunk := range m.Chunks {
		if name := chunkName(chunk.SHA256); there[name] != chunk.Bytes {
			gone := &ChunkError{Checkpoint: m.Name(), Number: i, Object: name, Reason: errPruned}
			return errors.Join(gone, c.archive.Remove(ctx, c.manifestName(m.Name())))
		}
	}
	return nil
}

var errPruned = errors.New("it was pruned meanwhile; make the checkpoint again")

// store writes the chunks that the archive lacks, or has damaged.
func (c *Checkpoints) store(ctx context.Context, m *Manifest, s Source, in io.Reader) (t Transfer, err error) {
	stock, err := c.takeStock(ctx)
	if err != nil {
		return t, err
	}
	whole := sha256.New()
	chunks := newChunker(in)
	for {
		chunk, err := chunks.next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return t, fmt.Errorf("archive: read snapshot: %w", err)
		}
		whole.Write(chunk)
		sum := sha256.Sum256(chunk)
		m.Chunks = append(m.Chunks, Chunk{SHA256: sum, Bytes: int64(len(chunk))})
		there, err := stock.has(ctx, m, t.Chunks)
		if err == nil && !there {
			err = c.archive.Put(ctx, chunkName(sum), chunk)
			stock.intact[sum] = true
			t.Moved += int64(len(chunk))
			t.Fresh++
		}
		if err != nil {
			return t, err
		}
		t.Bytes += int64(len(chunk))
		t.Chunks++
		if s.Progress != nil {
			s.Progress(t.Bytes)
		}
	}
	m.Bytes = t.Bytes
	whole.Sum(m.SHA256[:0])
	return t, nil
}

// Listed is a checkpoint of an archive, whether its manifest can be read or not.
type Listed struct {
	Name     string
	Manifest *Manifest // nil if it cannot be read
	Err      error     // why it cannot be read
}

// ParsedName is what a checkpoint's name tells without its manifest.
type ParsedName struct {
	Lineage      [16]byte
	Batch, Index uint64
}

// ParseName parses the result of [Manifest.Name].
func ParseName(name string) (n ParsedName, ok bool) {
	var lineage []byte
	_, err := fmt.Sscanf(name, "%x-%x-%x", &lineage, &n.Batch, &n.Index)
	copy(n.Lineage[:], lineage)
	return n, err == nil
}

// Unread returns the store's error for a manifest that may be intact, if its name has a batch from first to last.
// The caller must then not conclude that those batches have no checkpoint.
func Unread(list []Listed, first, last uint64) error {
	for _, l := range list {
		if n, ok := ParseName(l.Name); ok && first <= n.Batch && n.Batch <= last && MayPass(l.Err) {
			return fmt.Errorf("%w: %w", ErrUnread, l.Err)
		}
	}
	return nil
}

// ErrUnread says that a conclusion about checkpoints would be premature.
var ErrUnread = errors.New("a checkpoint that may be needed cannot be read")

// List returns all checkpoints, newest first: by batch, then by index, over all lineages.
func (c *Checkpoints) List(ctx context.Context) ([]Listed, error) {
	var names []string
	err := c.archive.Entries(ctx, c.prefix, func(e da.Entry) error {
		if name, ok := strings.CutSuffix(strings.TrimPrefix(e.Name, c.prefix), manifestSuffix); ok {
			names = append(names, name) // and not a temporary file of a crash
		}
		return nil
	})
	var out []Listed
	load := func(ctx context.Context, i int) (Listed, error) {
		m, failed := c.Load(ctx, names[i])
		return Listed{Name: names[i], Manifest: m}, failed
	}
	for l, failed := range ahead.Read(ctx, len(names), ahead.Width, load).All() {
		if ctx.Err() != nil {
			err = ctx.Err()
			break
		}
		if l.Err = failed; !errors.Is(failed, ErrNoCheckpoint) { // unless it was removed meanwhile
			out = append(out, l)
		}
	}
	slices.SortStableFunc(out, func(a, b Listed) int { return compareNewest(a.Manifest, b.Manifest) })
	return out, err
}

// compareNewest puts newer ones first and unreadable ones last.
func compareNewest(a, b *Manifest) int {
	switch {
	case a == nil && b == nil:
		return 0
	case a == nil:
		return 1
	case b == nil:
		return -1
	case a.Batch != b.Batch:
		return cmp.Compare(b.Batch, a.Batch)
	default:
		return cmp.Compare(b.Index, a.Index)
	}
}

// Load reads a manifest.
func (c *Checkpoints) Load(ctx context.Context, name string) (*Manifest, error) {
	raw, err := c.archive.Get(ctx, c.manifestName(name), maxManifest)
	if errors.Is(err, da.ErrAbsent) {
		return nil, fmt.Errorf("%w: %s", ErrNoCheckpoint, name)
	}
	if err != nil {
		return nil, err
	}
	m, err := DecodeManifest(raw)
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrDamaged, c.manifestName(name), err)
	}
	if m.Name() != name {
		return nil, fmt.Errorf("%w: %s describes %s: %w", ErrDamaged, c.manifestName(name), m.Name(), ErrManifest)
	}
	return m, nil
}

// MayPass reports whether an error may be the store's, and not one of what it holds.
func MayPass(err error) bool {
	lasting := []error{ErrDamaged, ErrNoCheckpoint, da.ErrAbsent, da.ErrNoProvider, da.ErrTooLarge, fsm.ErrMinVersion}
	return err != nil && !slices.ContainsFunc(lasting, func(e error) bool { return errors.Is(err, e) })
}
