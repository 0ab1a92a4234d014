// Package published writes and reads the format of a checkpoint on L1: the records of one batch's state, and the
// batches of its unclaimed withdrawals.
//
//	packed, err := published.Pack(published.Head{Header: header, Spans: spans}, view)
//	r, err := published.Open(bytes.NewReader(packed), header.Number)
//	withdrawals, err := r.Check(header.PostRoot) // the caller compares the headers with L1's
//
// Anybody can publish, so the input is hostile. Check builds no state: it takes memory for the spans and for one batch's
// withdrawals, and time in proportion to the packed bytes that it has read. deploy/manual/reference/formats.md has the
// format.
package published

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/klauspost/compress/zstd"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

const (
	magic = "HFCP\x00\x01" // ends with the format's version

	// MaxSize is the size of the largest packed checkpoint, in bytes.
	MaxSize = 512 << 20
	// maxSpans is for how many batches a checkpoint may list unclaimed withdrawals.
	maxSpans = 1 << 18
	// The content may be expansion times as large as the packed bytes so far, and one window more.
	expansion, window = 128, 4 << 20

	spanSize = batch.HeaderSize + 8 + 4
)

// ErrFalse is wrapped by every error about a checkpoint's content. Reading it again cannot help.
var ErrFalse = errors.New("it is false")

// Head is what precedes the records.
type Head struct {
	Header batch.Header // of the checkpoint's batch; zero for batch 0
	Spans  []Span
}

// Span names the withdrawals of one batch. With the state's records, that is all that a claim needs.
type Span struct {
	Header batch.Header
	First  uint64
	Count  uint32
}

// End returns the index after the span's last withdrawal.
func (s *Span) End() uint64 { return s.First + uint64(s.Count) }

// Withdrawals reads the span's withdrawals from a state. It returns none unless they have the root in the header.
func (s *Span) Withdrawals(of state.Ascender) (ws []batch.Withdrawal, _ error) {
	err := state.AscendWithdrawals(of, s.First, func(w state.Withdrawal) bool {
		ws = append(ws, claimed(w))
		return len(ws) < int(s.Count)
	})
	if err != nil || batch.WithdrawalsRoot(ws) != s.Header.WithdrawalsRoot {
		return nil, err
	}
	return ws, nil
}

func claimed(w state.Withdrawal) batch.Withdrawal {
	return batch.Withdrawal{Index: w.Index, Asset: w.Asset, Address: w.Address, Amount: w.Amount}
}

// AppendSpans appends a list of spans.
func AppendSpans(dst []byte, spans []Span) []byte {
	dst = binary.BigEndian.AppendUint32(dst, uint32(len(spans)))
	for i := range spans {
		dst = binary.BigEndian.AppendUint64(spans[i].Header.Append(dst), spans[i].First)
		dst = binary.BigEndian.AppendUint32(dst, spans[i].Count)
	}
	return dst
}

// ReadSpans reads a list of spans, which must rise and not overlap.
func ReadSpans(in io.Reader) (spans []Span, _ error) {
	var raw [spanSize]byte
	if _, err := io.ReadFull(in, raw[:4]); err != nil {
		return nil, fmt.Errorf("number of spans: %w", err)
	}
	count := binary.BigEndian.Uint32(raw[:])
	if count > maxSpans {
		return nil, fmt.Errorf("%d batches have unclaimed withdrawals, and the limit is %d", count, maxSpans)
	}
	var last Span
	for i := range count {
		if _, err := io.ReadFull(in, raw[:]); err != nil {
			return nil, fmt.Errorf("span %d: %w", i, err)
		}
		header, err := batch.DecodeHeader(raw[:batch.HeaderSize])
		if err != nil {
			return nil, fmt.Errorf("span %d: %w", i, err)
		}
		s := Span{header, binary.BigEndian.Uint64(raw[batch.HeaderSize:]), binary.BigEndian.Uint32(raw[spanSize-4:])}
		if s.Header.Number <= last.Header.Number || s.First < last.End() || s.End() <= s.First ||
			s.Count > s.Header.Transitions {
			return nil, fmt.Errorf("span %d has %d withdrawals from %d on in batch %d", i, s.Count, s.First, header.Number)
		}
		spans, last = append(spans, s), s
	}
	return spans, nil
}

// Pack encodes a checkpoint. It refuses one that a reader would refuse.
func Pack(head Head, view *tree.View) ([]byte, error) {
	out := bytes.NewBufferString(magic)
	z, err := zstd.NewWriter(out, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithWindowSize(window),
		zstd.WithEncoderConcurrency(1))
	if err != nil {
		return nil, fmt.Errorf("compress: %w", err)
	}
	first := AppendSpans(nil, head.Spans)
	if head.Header.Number > 0 {
		first = head.Header.Append(first)
	}
	if _, err = z.Write(first); err == nil {
		_, err = view.WriteTo(z)
	}
	if err = errors.Join(err, z.Close()); err != nil {
		return nil, fmt.Errorf("compress: %w", err)
	}
	if out.Len() > MaxSize {
		return nil, fmt.Errorf("the checkpoint has %d bytes, and the limit is %d", out.Len(), MaxSize)
	}
	r, err := Open(bytes.NewReader(out.Bytes()), head.Header.Number)
	if err == nil {
		_, err = r.Check(view.Root())
	}
	if err != nil {
		return nil, fmt.Errorf("readers would refuse the checkpoint: %w", err)
	}
	return out.Bytes(), nil
}

// Reader reads one checkpoint.
type Reader struct {
	Head
	// Records is the stream of the state's tree. Use either this or Check.
	Records io.Reader

	packed counter
}

// counter counts the bytes that were read, and keeps the error of its source.
type counter struct {
	in  io.Reader
	n   int64
	err error
}

func (c *counter) Read(p []byte) (int, error) {
	n, err := c.in.Read(p)
	if c.n += int64(n); err != io.EOF {
		c.err = cmp.Or(c.err, err)
	}
	return n, err
}

// unpacked is content that may not outgrow its packed form.
type unpacked struct {
	counter
	packed *counter
}

func (u *unpacked) Read(p []byte) (int, error) {
	if u.n > expansion*u.packed.n+window {
		return 0, fmt.Errorf("%d bytes unpack to more than %d times as many", u.packed.n, expansion)
	}
	return u.counter.Read(p)
}

// Open reads the head of a checkpoint that is said to be of batch n. An error is that of in, or wraps [ErrFalse].
func Open(in io.Reader, n uint64) (*Reader, error) {
	r := &Reader{packed: counter{in: in}}
	return r, r.blame(r.readHead(n))
}

// blame returns the source's error if there was one, because the content may then be good.
func (r *Reader) blame(err error) error {
	if err == nil {
		return nil
	}
	return cmp.Or(r.packed.err, fmt.Errorf("%w: %w", ErrFalse, err))
}

func (r *Reader) readHead(n uint64) error {
	var raw [batch.HeaderSize]byte
	if _, err := io.ReadFull(&r.packed, raw[:len(magic)]); err != nil || string(raw[:len(magic)]) != magic {
		return fmt.Errorf("it begins with %q", raw[:len(magic)])
	}
	z, err := zstd.NewReader(&r.packed, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(window))
	if err != nil {
		return fmt.Errorf("decompress: %w", err)
	}
	r.Records = bufio.NewReader(&unpacked{counter{in: z}, &r.packed})
	if r.Spans, err = ReadSpans(r.Records); err != nil {
		return err
	}
	if k := len(r.Spans); k > 0 && r.Spans[k-1].Header.Number > n {
		return fmt.Errorf("it lists withdrawals of the later batch %d", r.Spans[k-1].Header.Number)
	}
	if n == 0 {
		return nil
	}
	if _, err = io.ReadFull(r.Records, raw[:]); err == nil {
		r.Header, err = batch.DecodeHeader(raw[:])
	}
	if err == nil && r.Header.Number != n {
		err = fmt.Errorf("it is of batch %d", r.Header.Number)
	}
	return err
}

// Check reads the records, and compares them with a root and with the spans. It returns how many withdrawals the state
// has. An error is as for [Open].
func (r *Reader) Check(root [32]byte) (withdrawals uint64, _ error) {
	records, spans := &hashing{in: r.Records}, r.Spans
	var ws []batch.Withdrawal // of the first span
	err := state.AscendWithdrawals(records, 0, func(w state.Withdrawal) bool {
		if withdrawals++; len(spans) == 0 || w.Index < spans[0].First {
			return true
		}
		if ws = append(ws, claimed(w)); len(ws) < int(spans[0].Count) {
			return true
		}
		if ws[0].Index != spans[0].First || batch.WithdrawalsRoot(ws) != spans[0].Header.WithdrawalsRoot {
			return false
		}
		ws, spans = ws[:0], spans[1:]
		return true
	})
	switch {
	case err != nil:
	case len(spans) > 0:
		err = fmt.Errorf("it names other withdrawals than batch %d has", spans[0].Header.Number)
	case records.root() != root:
		err = fmt.Errorf("its records have the root %x, and L1 holds %x", records.root(), root)
	}
	return withdrawals, r.blame(err)
}
