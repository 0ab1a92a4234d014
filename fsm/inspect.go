package fsm

import (
	"cmp"
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Inspecting a snapshot reads its bytes, and checks the stream's digest and the
// order of its sections. Verifying also builds the state as a restore does, and
// compares every root and digest.

// SnapshotSection counts the frames of one kind.
type SnapshotSection struct {
	Kind   string
	Frames uint64
	Bytes  uint64 // of the frames' content
}

// SnapshotSummary describes the content of a snapshot.
type SnapshotSummary struct {
	Position Position
	Versions int // that are kept
	Heads    cursor.Heads
	// ChainID and Contract are those of the genesis. ContractVersion is 0 if L1 was never followed.
	ChainID         uint64
	Contract        [20]byte
	ContractVersion uint32
	// HeaderHash is the newest sealed batch's; zero before the first.
	HeaderHash [32]byte
	// OldestBatch is the first sealed batch that the state retains. Only InspectSnapshot sets it.
	OldestBatch uint64
	// Sections are the kinds of frames, in the order of their first frame.
	Sections []SnapshotSection
	Bytes    uint64 // of the stream
	// SHA256 is the digest at the end of the stream. It covers all bytes before
	// it.
	SHA256 [32]byte
	// Only VerifySnapshot sets the fields below.
	Leaves   uint64 // in all versions
	Sessions int
	Open     int // transitions accepted and not sealed
}

// InspectSnapshot reads a snapshot to its end and checks its digest, in
// constant memory. For a damaged snapshot the error is a [*SnapshotError].
func InspectSnapshot(in io.Reader) (SnapshotSummary, error) {
	s := &inspector{in: newFrameReader(in), out: SnapshotSummary{Bytes: 32}}
	for {
		kind, body, err := s.in.next()
		if err == nil {
			s.count(kind, len(body))
			err = s.read(kind, body)
		}
		if err != nil {
			return s.out, &SnapshotError{Section: kind.String(), Err: err}
		}
		if kind == frameTrailer {
			break
		}
	}
	copy(s.out.SHA256[:], s.in.digest.Sum(nil))
	if err := s.in.finish(); err != nil {
		return s.out, &SnapshotError{Section: "end", Err: err}
	}
	return s.out, nil
}

// SnapshotIndex reads a snapshot's index from the beginning of its content,
// without a check.
func (m *Machine) SnapshotIndex(content io.Reader) (uint64, error) {
	l := &loader{in: newFrameReader(content), r: bareReplica(&m.config)}
	if err := l.head(); err != nil {
		return 0, &SnapshotError{Section: "head", Err: err}
	}
	return l.r.index, nil
}

type inspector struct {
	in  *frameReader
	out SnapshotSummary
}

func (s *inspector) count(kind frameKind, size int) {
	s.out.Bytes += uint64(frameHeaderSize + size)
	name := kind.String()
	for i := range s.out.Sections {
		if s.out.Sections[i].Kind == name {
			s.out.Sections[i].Frames++
			s.out.Sections[i].Bytes += uint64(size)
			return
		}
	}
	s.out.Sections = append(s.out.Sections, SnapshotSection{Kind: name, Frames: 1, Bytes: uint64(size)})
}

func (s *inspector) read(kind frameKind, body []byte) error {
	if len(s.out.Sections) == 1 && kind != frameHead {
		return fmt.Errorf("%s where %s belongs: %w", kind, frameHead, errFrameKind)
	}
	switch kind { //nolint:exhaustive // the others are counted
	case frameHead:
		r := &replica{}
		l := &loader{r: r}
		if err := l.readHead(body); err != nil {
			return err
		}
		s.out.Position = Position{Lineage: r.genesis.Lineage, Index: r.index}
		s.out.ChainID, s.out.Contract = r.genesis.ChainID, r.genesis.Contract
	case frameVersion:
		v, err := readVersion(body)
		if err != nil {
			return err
		}
		if s.out.Versions == 0 {
			s.out.Position.Batch, s.out.Position.Root = v.batch, v.root
		}
		s.out.Versions++
	case frameBatch:
		if len(body) < batch.HeaderSize {
			return errTruncated
		}
		h, err := batch.DecodeHeader(body[:batch.HeaderSize])
		if err != nil {
			return err
		}
		s.out.HeaderHash, s.out.OldestBatch = h.Hash(), cmp.Or(s.out.OldestBatch, h.Number)
	case frameCursor:
		c, err := cursor.Decode(body)
		if err != nil {
			return err
		}
		s.out.Heads, s.out.ContractVersion = c.Heads(), c.ContractVersion()
	}
	return nil
}

// VerifySnapshot builds the state of a snapshot as a restore does, and compares
// every root and digest. It needs the memory of one state. If it refuses the
// snapshot, the error is a [*SnapshotError].
func VerifySnapshot(config Config, in io.Reader) (SnapshotSummary, error) {
	config = config.withDefaults()
	counted := &countingReader{in: in}
	r, err := load(&config, counted)
	if err != nil {
		return SnapshotSummary{}, err
	}
	out := SnapshotSummary{
		Position: r.position(), Versions: len(r.versions.kept), Heads: r.cursor.Heads(), Bytes: counted.bytes,
		Leaves: r.size.Leaves, Sessions: r.sessions.Len(), Open: len(r.open.transitions),
	}
	for _, s := range r.cuts {
		out.Open += len(s.open.transitions)
	}
	if b := r.sealed.newest(); b != nil {
		out.HeaderHash = b.Hash
	}
	return out, nil
}

type countingReader struct {
	in    io.Reader
	bytes uint64
}

func (c *countingReader) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	c.bytes += uint64(n)
	return n, err
}
