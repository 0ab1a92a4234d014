package book

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// fields reads the cells of a line, column by column. After an error it returns only zeros.
type fields struct {
	line   uint64
	row    []string
	layout *layout
	read   int // columns
	err    error
}

// record reads the line as a record of the kind that it names. For the last line, the record's Number is the number in
// that line.
func (f *fields) record(layouts []layout) (r Record) {
	t := &r.Transition
	for i := range layouts {
		if l := &layouts[i]; l.word < len(f.row) && strings.EqualFold(f.row[l.word], l.name) {
			f.layout = l
			break
		}
	}
	if f.layout == nil {
		f.fail(0, "%q is none of asset, market, account, balance, order, end", clip(f.row[0]))
		return r
	}
	if f.layout.hasSymbol() {
		r.Symbol = f.symbol()
	}
	if extra := f.layout.width; len(f.row) > extra {
		f.fail(extra, "%q follows the last column of %s: remove it, or put a number in quotes that has the separator within", clip(f.row[extra]), f.layout.name)
		return r
	}
	for cell, text := range f.row {
		if text != "" && !f.layout.reads(cell) {
			f.fail(cell, "%q is in a column without a name: remove it", clip(text))
			return r
		}
	}
	switch f.layout.name {
	case "asset":
		t.Kind = command.RegisterAsset
		t.Asset, t.Decimals = uint32(f.number(32)), uint8(f.number(8))
		t.Address, r.Supply = f.token(), f.number(64)
	case "market":
		t.Kind = command.CreateMarket
		t.Market, t.Asset, t.Quote = uint32(f.number(32)), uint32(f.number(32)), uint32(f.number(32))
		t.Tick, t.Lot = f.number(64), f.number(64)
		t.MakerFee, t.TakerFee = uint16(f.number(16)), uint16(f.number(16))
		t.Status = command.MarketStatus(f.oneOf(statuses()))
	case "account":
		t.Kind = command.ImportAccount
		t.Account, t.Address = f.number(64), f.address()
	case "balance":
		t.Kind = command.ImportBalance
		t.Account, t.Asset, t.Amount = f.number(64), uint32(f.number(32)), f.number(64)
	case "order":
		t.Kind = command.ImportOrder
		t.Market, t.Account = uint32(f.number(32)), f.number(64)
		t.Side = f.side()
		t.Price, t.Size, t.ClientID = f.number(64), f.number(64), f.number(64)
	case endKind:
		r.Number = f.number(64)
	}
	return r
}

// symbol reads the optional symbol. Without column names it is the cell after the last column, which it removes from
// the row. A cell there that begins like a number stays, because it may be the rest of a number with separators.
func (f *fields) symbol() string {
	if at := f.layout.symbol; at >= 0 && at < len(f.row) {
		return f.row[at]
	}
	last := f.layout.width
	if f.layout.named || len(f.row) != last+1 || strings.Trim(f.row[last], "0123456789.") == "" {
		return ""
	}
	text := f.row[last]
	if err := cursor.CheckSymbol(text); err != nil {
		f.fail(last, "symbol %q %v", clip(text), err)
	}
	f.row = f.row[:last]
	return text
}

// fail records the first error, at a cell that is counted from 0.
func (f *fields) fail(cell int, format string, args ...any) {
	if f.err == nil {
		f.err = &LineError{Line: f.line, Column: cell + 1, Reason: malformed(fmt.Sprintf(format, args...))}
	}
}

// next returns the next column's text and name, and the index of its cell.
func (f *fields) next() (text, name string, cell int) {
	name, cell = f.layout.kind.columns[f.read], f.layout.columns[f.read]
	f.read++
	if cell < len(f.row) {
		text = f.row[cell]
	}
	return text, name, cell
}

func (f *fields) number(bits int) uint64 {
	text, name, cell := f.next()
	n, err := textfile.Number(text, 0, bits)
	if err != nil {
		f.fail(cell, "%s %q %v", name, clip(text), err)
		return 0
	}
	return n
}

// skip passes the next column if its text is this word, in any letter case.
func (f *fields) skip(word string) bool {
	if text, _, _ := f.next(); strings.EqualFold(text, word) {
		return true
	}
	f.read--
	return false
}

// token reads a token's address, or eth for the zero address.
func (f *fields) token() command.Address {
	if f.skip("eth") {
		return command.Address{}
	}
	return f.address()
}

func (f *fields) side() command.Side {
	switch {
	case f.skip("buy"):
		return command.Bid
	case f.skip("sell"):
		return command.Ask
	}
	return command.Side(f.oneOf(sides()))
}

func (f *fields) address() command.Address {
	text, name, cell := f.next()
	a, err := ParseAddress(text)
	if err != nil {
		f.fail(cell, "%s %q %v", name, clip(text), err)
	}
	return a
}

// oneOf reads a name, and returns its index in names.
func (f *fields) oneOf(names []string) uint8 {
	text, name, cell := f.next()
	i := slices.IndexFunc(names, func(n string) bool { return columnName(n) == columnName(text) })
	if i < 0 {
		f.fail(cell, "%s %q is none of %s", name, clip(text), strings.Join(names, ", "))
		return 0
	}
	return uint8(i)
}

// clip shortens a text for a message.
func clip(text string) string {
	if runes := []rune(text); len(runes) > 60 {
		return string(runes[:60]) + "…"
	}
	return text
}
