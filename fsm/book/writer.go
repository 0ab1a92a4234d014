package book

// A book has one written form: the same records give the same bytes.

import (
	"encoding/hex"
	"fmt"
	"io"
	"strconv"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Writer writes a book.
type Writer struct {
	out     io.Writer
	buf     []byte
	records uint64
	err     error
}

// NewWriter writes a book to out. The caller buffers out.
func NewWriter(out io.Writer) *Writer {
	w := &Writer{out: out}
	w.line(append(w.buf, title...))
	return w
}

// Write writes one record. Its number follows from its place. It refuses a transition that cannot be part of a book.
func (w *Writer) Write(r Record) error {
	if w.err != nil {
		return w.err
	}
	t := &r.Transition
	b := w.buf[:0]
	switch t.Kind {
	case command.RegisterAsset:
		b = appendNumbers(append(b, "asset"...), uint64(t.Asset), uint64(t.Decimals))
		b = appendNumbers(appendAddress(b, t.Address), r.Supply)
	case command.CreateMarket:
		b = appendNumbers(append(b, "market"...), uint64(t.Market), uint64(t.Asset), uint64(t.Quote), t.Tick, t.Lot, uint64(t.MakerFee), uint64(t.TakerFee))
		if names := statuses(); int(t.Status) < len(names) {
			b = append(append(b, ','), names[t.Status]...)
			break
		}
		return fmt.Errorf("%w: market %d has status %d", ErrMalformed, t.Market, t.Status)
	case command.ImportAccount:
		b = appendAddress(appendNumbers(append(b, "account"...), t.Account), t.Address)
	case command.ImportBalance:
		b = appendNumbers(append(b, "balance"...), t.Account, uint64(t.Asset), t.Amount)
	case command.ImportOrder:
		b = appendNumbers(append(b, "order"...), uint64(t.Market), t.Account)
		b = append(append(b, ','), t.Side.String()...)
		b = appendNumbers(b, t.Price, t.Size, t.ClientID)
	default:
		return fmt.Errorf("%w: %s is no record of a book", ErrMalformed, t.Kind)
	}
	if r.Symbol != "" {
		b = append(append(b, ','), r.Symbol...)
	}
	w.records++
	w.line(b)
	return w.err
}

// Close writes the last line. It does not flush the writer below.
func (w *Writer) Close() error {
	w.line(appendNumbers(append(w.buf[:0], "end"...), w.records))
	return w.err
}

func (w *Writer) line(b []byte) {
	w.buf = append(b, '\n')
	if w.err == nil {
		if _, err := w.out.Write(w.buf); err != nil {
			w.err = fmt.Errorf("book: %w", err)
		}
	}
}

func appendNumbers(b []byte, numbers ...uint64) []byte {
	for _, n := range numbers {
		b = strconv.AppendUint(append(b, ','), n, 10)
	}
	return b
}

func appendAddress(b []byte, a command.Address) []byte {
	return hex.AppendEncode(append(b, ",0x"...), a[:])
}
