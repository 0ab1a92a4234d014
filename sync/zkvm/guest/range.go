package guest

// A header holds its parent's hash, so two hashes pin a run of batches. Run only states the hash of the header that it
// computes. A range's journal leaves out the hashes in the middle, so here every such header must equal the supplied one.

import (
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

const (
	rangeVersion = 2 // the first byte of a range's input; that of a batch's is inputVersion

	// RangePrefixSize is the length of what AppendRangePrefix appends.
	RangePrefixSize = 1 + 4
	// RangeJournalSize is the length of an encoded RangeJournal. It differs from JournalSize, so neither journal
	// passes for the other.
	RangeJournalSize = 2*32 + 8 + 20 + 4
	// MaxInput is the length of the longest input that the program takes in SP1, of a batch or of a range.
	MaxInput = 1 << 30
)

// AppendRangePrefix begins the input of a range. AppendRangeBatch must follow once for each batch, in order. Integers
// are big-endian:
//
//	version u8 = 2 | batches u32 | for each batch: length u32 | its Input
func AppendRangePrefix(dst []byte, batches uint32) []byte {
	return binary.BigEndian.AppendUint32(append(dst, rangeVersion), batches)
}

// AppendRangeBatch appends an encoded Input to the input of a range.
func AppendRangeBatch(dst, input []byte) []byte {
	return append(binary.BigEndian.AppendUint32(dst, uint32(len(input))), input...)
}

// IsRange says whether an input, or its beginning, is that of a range.
func IsRange(input []byte) bool { return len(input) > 0 && input[0] == rangeVersion }

// RangeJournal is the public result of a range: every batch after the one with ParentHash, up to the one with
// LastHash, has this program version and a header that its execution confirms. The encoding is fixed:
//
//	parent's header hash 32 | last header hash 32 | chain id u64 | contract 20 | program version u32
type RangeJournal struct {
	ParentHash     [32]byte // zero if the range begins with batch 1
	LastHash       [32]byte
	ChainID        uint64
	Contract       [20]byte
	ProgramVersion uint32
}

// Append appends j's encoding to dst.
func (j *RangeJournal) Append(dst []byte) []byte {
	dst = append(dst, j.ParentHash[:]...)
	dst = append(dst, j.LastHash[:]...)
	dst = binary.BigEndian.AppendUint64(dst, j.ChainID)
	dst = append(dst, j.Contract[:]...)
	return binary.BigEndian.AppendUint32(dst, j.ProgramVersion)
}

// Hash returns the SHA-256 of the encoding.
func (j *RangeJournal) Hash() [32]byte { return sha256.Sum256(j.Append(nil)) }

// Range is the progress through a range. The zero value is before its first batch. It has no pointers, so that the
// program in SP1 can keep it while it restarts between two batches (cmd/guest).
type Range struct {
	journal RangeJournal
	last    batch.Header
	batches uint32 // executed so far
	read    uint64 // bytes of the input that Step has consumed, after the prefix
}

// Journal returns the journal of the batches so far.
func (r *Range) Journal() RangeJournal { return r.journal }

// Extend adds a batch, given its header and the journal of its execution. An error has the Code CodeRange.
func (r *Range) Extend(header batch.Header, executed Journal) error {
	if hash := header.Hash(); executed.HeaderHash != hash {
		return refuse(CodeRange, fmt.Errorf("batch %d executes to header %x, not %x", header.Number, executed.HeaderHash, hash))
	}
	next := RangeJournal{
		ParentHash: header.ParentHash, LastHash: executed.HeaderHash,
		ChainID: executed.ChainID, Contract: executed.Contract, ProgramVersion: executed.ProgramVersion,
	}
	if r.batches > 0 {
		if err := header.Continues(r.last); err != nil {
			return refuse(CodeRange, err)
		}
		if next.ProgramVersion != r.journal.ProgramVersion {
			return refuse(CodeRange, fmt.Errorf("batch %d has program version %d, the range has %d",
				header.Number, next.ProgramVersion, r.journal.ProgramVersion))
		}
		if next.ChainID != r.journal.ChainID || next.Contract != r.journal.Contract {
			return refuse(CodeRange, fmt.Errorf("batch %d is for another chain or contract", header.Number))
		}
		next.ParentHash = r.journal.ParentHash
	}
	r.journal, r.last = next, header
	r.batches++
	return nil
}

// Step executes the next batch of a range's input, which must be the same in every call. After the last batch it
// returns the encoded RangeJournal, and before that nil. An error has a Code.
func (r *Range) Step(input []byte, host Host) ([]byte, error) {
	if !IsRange(input) || len(input) < RangePrefixSize {
		return nil, refuse(CodeInput, errors.New("the range has no prefix"))
	}
	batches, rest := binary.BigEndian.Uint32(input[1:]), input[RangePrefixSize+r.read:]
	if r.batches >= batches || len(rest) < 4 || uint64(binary.BigEndian.Uint32(rest)) > uint64(len(rest)-4) {
		return nil, refuse(CodeInput, fmt.Errorf("the range ends after %d of %d batches", r.batches, batches))
	}
	end := 4 + int(binary.BigEndian.Uint32(rest))
	header, executed, _, err := runBatch(rest[4:end], host)
	if err != nil {
		return nil, fmt.Errorf("batch %d of the range's %d: %w", r.batches+1, batches, err)
	}
	if err = r.Extend(header, executed); err != nil {
		return nil, err
	}
	r.read += uint64(end)
	if r.batches < batches {
		return nil, nil
	}
	if end != len(rest) {
		return nil, refuse(CodeInput, fmt.Errorf("%d bytes follow the range's last batch", len(rest)-end))
	}
	return r.journal.Append(nil), nil
}

// runRange executes all batches of a range.
func runRange(input []byte, host Host) (output []byte, err error) {
	var r Range
	for output == nil && err == nil {
		output, err = r.Step(input, host)
	}
	return output, err
}
