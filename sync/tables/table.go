package tables

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"math/bits"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// kind is the type of a column.
type kind uint8

const (
	number kind = iota + 1 // unsigned, of 64 bits
	serial                 // a number that is close to that of the row before
	moment
	word   // one of a few texts
	digest // bytes, as text that begins with 0x
	amount
	truth
)

// kinds has their names in a layout.
var kinds = map[string]kind{
	"number": number, "serial": serial, "time": moment, "word": word, "hex": digest, "amount": amount, "bool": truth,
}

type column struct {
	name     string
	kind     kind
	nullable bool
}

// layout is a table's name and its columns, each written as name:kind, with a question mark if it may be null.
type layout struct{ name, columns string }

func (l layout) parse() (all []column) {
	for text := range strings.FieldsSeq(l.columns) {
		bare, nullable := strings.CutSuffix(text, "?")
		name, of, _ := strings.Cut(bare, ":")
		all = append(all, column{name, kinds[of], nullable})
	}
	return all
}

// sink is a file that takes the values of rows, column by column. It keeps its first error until close.
type sink interface {
	null(column int)
	number(column int, v uint64)
	time(column int, ms int64)
	text(column int, s string)
	amount(column int, v decimal)
	bool(column int, v bool)
	endRow()
	failed() error
	close() error
}

// decimal is hi<<64 | lo units of 10^-scale.
type decimal struct {
	hi, lo   uint64
	negative bool
}

const scale = state.MaxDecimals

var powersOfTen = func() (p [scale + 1]uint64) {
	for i, v := 0, uint64(1); i <= scale; i, v = i+1, v*10 {
		p[i] = v
	}
	return p
}()

// table writes rows to its files. Each method adds the value of the next column, and end completes the row.
type table struct {
	name    string
	columns []column
	sinks   []sink
	next    int
}

// misfit is the panic of a value that does not fit the next column.
type misfit struct{ *table }

func (m misfit) Error() string {
	return "tables: a wrong value for " + m.name + "." + m.columns[m.next].name
}

// take returns the next column, which must be of one of two kinds.
func (t *table) take(a, b kind) int {
	if have := t.columns[t.next].kind; have != a && have != b {
		panic(misfit{t})
	}
	t.next++
	return t.next - 1
}

func (t *table) null() *table {
	if !t.columns[t.next].nullable {
		panic(misfit{t})
	}
	for _, s := range t.sinks {
		s.null(t.next)
	}
	t.next++
	return t
}

func (t *table) number(v uint64) *table {
	i := t.take(number, serial)
	for _, s := range t.sinks {
		s.number(i, v)
	}
	return t
}

// id adds a number for which 0 means none.
func (t *table) id(v uint64) *table {
	if v == 0 {
		return t.null()
	}
	return t.number(v)
}

// time adds a time for which 0 means unknown.
func (t *table) time(ms int64) *table {
	if ms == 0 && t.columns[t.next].nullable {
		return t.null()
	}
	i := t.take(moment, moment)
	for _, s := range t.sinks {
		s.time(i, ms)
	}
	return t
}

// text adds a text, or null for an empty one.
func (t *table) text(v string) *table {
	if v == "" {
		return t.null()
	}
	i := t.take(word, digest)
	for _, s := range t.sinks {
		s.text(i, v)
	}
	return t
}

// hex has the prefix also so that a spreadsheet does not take the digits for a number.
func (t *table) hex(b []byte) *table { return t.text("0x" + hex.EncodeToString(b)) }

func (t *table) bool(v bool) *table {
	i := t.take(truth, truth)
	for _, s := range t.sinks {
		s.bool(i, v)
	}
	return t
}

// amount adds units of an asset. It is null if the asset is not registered, and so has no decimals.
func (t *table) amount(units uint64, of *asset) *table { return t.signed(units, of, false) }

func (t *table) signed(units uint64, of *asset, negative bool) *table {
	if !of.registered {
		return t.null()
	}
	hi, lo := bits.Mul64(units, powersOfTen[scale-of.decimals])
	return t.decimal(decimal{hi, lo, negative})
}

// ether adds an amount of wei, or null for one that no fee can be.
func (t *table) ether(wei *big.Int) *table {
	if wei == nil || wei.Sign() < 0 || wei.BitLen() > 120 {
		return t.null()
	}
	hi := new(big.Int).Rsh(wei, 64)
	return t.decimal(decimal{hi: hi.Uint64(), lo: new(big.Int).Sub(wei, new(big.Int).Lsh(hi, 64)).Uint64()})
}

func (t *table) decimal(v decimal) *table {
	i := t.take(amount, amount)
	for _, s := range t.sinks {
		s.amount(i, v)
	}
	return t
}

func (t *table) end() {
	if t.next != len(t.columns) {
		panic(fmt.Sprintf("tables: a row of %s has %d of %d values", t.name, t.next, len(t.columns)))
	}
	for _, s := range t.sinks {
		s.endRow()
	}
	t.next = 0
}

func (t *table) failed() (err error) {
	for _, s := range t.sinks {
		err = errors.Join(err, s.failed())
	}
	return err
}

func (t *table) close() (err error) {
	for _, s := range t.sinks {
		err = errors.Join(err, s.close())
	}
	return err
}
