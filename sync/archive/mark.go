package archive

// A mark states how far a history had come, signed by its leader. The transitions between the recovered state and the newest mark
// are lost, and those of about a second after it (30 s in a bucket). A mark only measures the loss: no state can be
// recovered from it.

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Mark is a high-water mark.
type Mark struct {
	Lineage  [16]byte
	Term     uint64 // in which the writer led
	Index    uint64 // newest applied Raft index
	Sequence uint64 // newest accepted transition
	Batch    uint64 // newest that is cut or sealed
	TimeMs   int64  // by the writer's clock
	Node     string
}

const (
	markMagic   = "HFHW"
	markVersion = 1
	markPrefix  = "marks/"
	maxNode     = 255
)

// MaxSigned bounds a signed statement in bytes: a mark, or the head of decisions or of an offer.
const MaxSigned = 8 << 10

// ErrMark is wrapped by every error about a mark's content.
var ErrMark = errors.New("archive: not a high-water mark")

// Append appends the encoding, integers big-endian:
//
//	"HFHW" | version u8 (=1) | lineage 16 | term u64 | index u64 | sequence u64 | batch u64 | time i64 | node string
func (m Mark) Append(dst []byte) []byte {
	w := command.Writer{Buf: dst}
	w.Fixed([]byte(markMagic))
	w.U8(markVersion)
	w.Fixed(m.Lineage[:])
	for _, v := range []uint64{m.Term, m.Index, m.Sequence, m.Batch} {
		w.U64(v)
	}
	w.I64(m.TimeMs)
	w.String(m.Node, maxNode)
	return w.Buf
}

// DecodeMark is the inverse of Append.
func DecodeMark(b []byte) (Mark, error) {
	r := command.NewReader(b)
	magic := make([]byte, len(markMagic))
	r.Fixed(magic)
	version := r.U8()
	var m Mark
	r.Fixed(m.Lineage[:])
	m.Term, m.Index, m.Sequence, m.Batch, m.TimeMs = r.U64(), r.U64(), r.U64(), r.U64(), r.I64()
	m.Node = r.String(maxNode)
	if err := r.Done(); err != nil {
		return Mark{}, fmt.Errorf("%w: %w", ErrMark, err)
	}
	if string(magic) != markMagic || version != markVersion {
		return Mark{}, fmt.Errorf("%w: magic %q, version %d", ErrMark, magic, version)
	}
	return m, nil
}

// markName names the mark of a term. A term has one leader, and only that one replaces the mark.
func markName(lineage [16]byte, term uint64) string {
	return fmt.Sprintf("%s%x/%016x", markPrefix, lineage, term)
}

// Authority names the contract and the chain that a mark's signature is about.
type Authority struct {
	ChainID  uint64
	Contract [20]byte
}

// WriteMark has a mark signed and puts it into the archive, in place of the term's last one.
func WriteMark(ctx context.Context, archive *da.Archive, signer layer1.Signer, by Authority, m Mark) error {
	signed, err := layer1.SignStatement(ctx, signer, by.ChainID, by.Contract, m.Append(nil))
	if err != nil {
		return fmt.Errorf("archive: high-water mark: %w", err)
	}
	return archive.Put(ctx, markName(m.Lineage, m.Term), signed)
}

// RemoveOldMarks removes the marks of earlier terms that newest makes redundant: those of the same signer that are not
// ahead of it. The last of them stays, for a reader that listed the marks before newest was written.
func RemoveOldMarks(ctx context.Context, archive *da.Archive, by Authority, signer [20]byte, newest Mark) error {
	var last string
	return archive.Entries(ctx, markPrefix+hex.EncodeToString(newest.Lineage[:])+"/", func(e da.Entry) error {
		m, who, err := readMark(ctx, archive, e.Name, by)
		if errors.Is(err, da.ErrUnreachable) {
			return err
		}
		if redundant := err == nil && who == signer && m.Term < newest.Term && m.Sequence <= newest.Sequence &&
			m.Batch <= newest.Batch; !redundant {
			return nil
		}
		before := last
		if last = e.Name; before == "" {
			return nil
		}
		return archive.Remove(ctx, before)
	})
}

// Marks are the high-water marks of one lineage in an archive.
type Marks struct {
	Newest Mark // of the highest sequence; zero if there is none
	By     [20]byte
	Latest Mark // the one that was written last; after a rollback it is below Newest
	// Refused has the reason for each mark, by name, that is damaged or not signed by the submitter.
	Refused map[string]string
}

// ReadMarks reads the marks of a lineage. Only those that submitter signed count. If submitter is zero, any signature counts, and
// Marks.By is the account that signed the newest mark.
func ReadMarks(ctx context.Context, archive *da.Archive, lineage [16]byte, by Authority, submitter [20]byte) (Marks, error) {
	out := Marks{Refused: map[string]string{}}
	err := archive.Entries(ctx, markPrefix+hex.EncodeToString(lineage[:])+"/", func(e da.Entry) error {
		if strings.Contains(e.Name, ".") { // a temporary file of a crash
			return nil
		}
		m, who, err := readMark(ctx, archive, e.Name, by)
		switch {
		case errors.Is(err, da.ErrAbsent): // removed meanwhile
			return nil
		case err == nil && m.Lineage != lineage:
			err = fmt.Errorf("%w of lineage %x", ErrMark, m.Lineage)
		case err == nil && submitter != ([20]byte{}) && who != submitter:
			err = fmt.Errorf("%w of the submitter: %x signed it", ErrMark, who)
		}
		if err != nil {
			if !errors.Is(err, ErrMark) && !errors.Is(err, layer1.ErrStatement) && !errors.Is(err, da.ErrTooLarge) {
				return cmp.Or(ctx.Err(), err) // the mark was not read, so it may say anything
			}
			out.Refused[e.Name] = err.Error()
			return nil
		}
		if m.TimeMs >= out.Latest.TimeMs {
			out.Latest = m
		}
		if m.Sequence >= out.Newest.Sequence {
			out.Newest, out.By = m, who
		}
		return nil
	})
	return out, err
}

// MarkedLineages returns the lineages that have marks in an archive.
func MarkedLineages(ctx context.Context, archive *da.Archive) (lineages [][16]byte, _ error) {
	err := archive.Entries(ctx, markPrefix, func(e da.Entry) error {
		if id, err := hex.DecodeString(path.Base(path.Dir(e.Name))); err == nil && len(id) == 16 {
			lineages = append(lineages, [16]byte(id))
		}
		return nil
	})
	return slices.Compact(lineages), err
}

func readMark(ctx context.Context, archive *da.Archive, name string, by Authority) (Mark, [20]byte, error) {
	raw, err := archive.Get(ctx, name, MaxSigned)
	if err != nil {
		return Mark{}, [20]byte{}, err
	}
	statement, who, err := layer1.OpenStatement(raw, by.ChainID, by.Contract)
	if err != nil {
		return Mark{}, who, err
	}
	m, err := DecodeMark(statement)
	return m, who, err
}
