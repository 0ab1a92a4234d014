package book

// A book comes from a database or a spreadsheet. Each line has a single meaning, or is refused with an error that names
// it.

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Reader reads a book.
type Reader struct {
	in      io.Reader
	table   *textfile.Table
	row     []string
	layouts []layout
	records uint64
	done    bool
}

// layout says which cells, from 0, hold the parts of a kind's records.
type layout struct {
	kind
	word    int   // cell of the kind's name
	columns []int // cells of the kind's columns
	width   int   // a cell at or after this one is an error
	symbol  int   // cell of the symbol, if a line of column names has one; otherwise -1
	named   bool  // by a line of column names
}

// NewReader reads a book from in.
func NewReader(in io.Reader) *Reader {
	r := &Reader{in: in}
	for _, k := range kinds() {
		l := layout{kind: k, width: len(k.columns) + 1, symbol: -1}
		for i := range k.columns {
			l.columns = append(l.columns, i+1)
		}
		r.layouts = append(r.layouts, l)
	}
	return r
}

// Next returns the next record. After the last record of a complete book it returns io.EOF. For a malformed line the
// error is a *LineError that wraps ErrMalformed. An error of the underlying reader is wrapped.
func (r *Reader) Next() (Record, error) {
	if r.done {
		return Record{}, io.EOF
	}
	if r.table == nil {
		if err := r.begin(); err != nil {
			return Record{}, err
		}
	}
	for {
		err := r.read()
		if errors.Is(err, io.EOF) {
			return Record{}, r.errorf("the book ends before its last line: if nothing is missing, add the line end,%d", r.records)
		}
		if err != nil {
			return Record{}, err
		}
		if named, err := r.header(); err != nil {
			return Record{}, err
		} else if named {
			continue
		}
		f := fields{line: r.table.Line(), row: r.row}
		record := f.record(r.layouts)
		if f.err != nil {
			return Record{}, f.err
		}
		if f.layout.name == endKind {
			return Record{}, r.end(record.Number)
		}
		r.records++
		record.Number, record.Line = r.records, r.table.Line()
		return record, nil
	}
}

// end checks the number in the last line, and that nothing follows it.
func (r *Reader) end(records uint64) error {
	if records != r.records {
		return r.errorf("%d records stand above, the last line says %d: add the missing lines, or correct the number",
			r.records, records)
	}
	if err := r.read(); err == nil {
		return r.errorf("%q follows the last line, end,%d: remove it, or move it above", clip(strings.Join(r.row, ",")), records)
	} else if !errors.Is(err, io.EOF) {
		return err
	}
	r.done = true
	return io.EOF
}

func (r *Reader) errorf(format string, args ...any) error {
	line := uint64(1)
	if r.table != nil {
		line = r.table.Line()
	}
	return &LineError{Line: line, Reason: malformed(fmt.Sprintf(format, args...))}
}

var titleLine = regexp.MustCompile(`^holdfast +book +(\d+)$`)

// begin finds the title. A spreadsheet may have put lines above it.
func (r *Reader) begin() error {
	table, err := textfile.OpenTable(r.in, title, func(line string) (bool, error) {
		version := titleLine.FindStringSubmatch(line)
		switch {
		case version != nil && version[1] != "1":
			return false, r.errorf("this is version %s of the form, and this program reads version 1", version[1])
		case slices.ContainsFunc(kinds(), func(k kind) bool { return recordOf(line, k.name) }):
			return false, r.errorf("a record stands above the title: make %q the first line, and do not sort the lines", title)
		}
		return version != nil, nil
	})
	if err != nil {
		return r.wrapError(err)
	}
	r.table = table
	return r.read() // the title
}

// recordOf reports whether a line begins with a kind's name and a separator.
func recordOf(line, kind string) bool {
	rest, ok := strings.CutPrefix(line, kind)
	rest = strings.TrimLeft(rest, "\"' ")
	return ok && rest != "" && strings.ContainsRune(",;\t|", rune(rest[0]))
}

// read reads the next line that is not empty.
func (r *Reader) read() (err error) {
	r.row, err = r.table.Next()
	return r.wrapError(err)
}

// wrapError turns an error in the text into an error of the book.
func (r *Reader) wrapError(err error) error {
	if wrong, ok := errors.AsType[*textfile.LineError](err); ok {
		return &LineError{Line: wrong.Line, Reason: malformed(wrong.Problem)}
	}
	if _, ok := errors.AsType[*LineError](err); ok || err == nil || errors.Is(err, io.EOF) {
		return err
	}
	return fmt.Errorf("book: %w", err)
}

// header reads a line of column names, which set the columns of that kind for the lines after it.
// A line of column names has no digit, and every record has one.
func (r *Reader) header() (bool, error) {
	if slices.ContainsFunc(r.row, func(cell string) bool { return strings.ContainsAny(cell, "0123456789") }) {
		return false, nil
	}
	names := make([]string, len(r.row))
	for i, cell := range r.row {
		names[i] = columnName(cell)
	}
	for i := range r.layouts {
		l := layout{kind: r.layouts[i].kind, word: slices.Index(names, r.layouts[i].name), width: len(names)}
		if l.word < 0 {
			continue
		}
		l.symbol, l.named = slices.Index(names, "symbol"), true
		missing := ""
		for _, column := range l.kind.columns {
			at := slices.Index(names, columnName(column))
			if at < 0 {
				missing = column
				break
			}
			l.columns = append(l.columns, at)
		}
		switch {
		case missing == "":
			r.layouts[i] = l
			return true, r.checkAllRead(&l)
		case l.word == 0 && len(l.columns) > 0:
			return false, r.errorf("the column names of %s have no %q: add it", l.name, missing)
		}
	}
	return false, nil
}

// reads reports whether a cell, from 0, is part of the layout's records.
func (l *layout) reads(cell int) bool {
	return cell == l.word || slices.Contains(l.columns, cell) || cell == l.symbol && l.hasSymbol()
}

// checkAllRead refuses a named column that the layout does not read. A column such as FILLED or STATUS changes what its
// rows mean, and the root of an import is permanent.
func (r *Reader) checkAllRead(l *layout) error {
	for cell, name := range r.row {
		if name == "" || l.reads(cell) {
			continue
		}
		problem := fmt.Sprintf("is none of %s", strings.Join(l.kind.columns, ", "))
		if slices.ContainsFunc(r.row[:cell], func(other string) bool { return columnName(other) == columnName(name) }) {
			problem = "is given twice"
		}
		return &LineError{Line: r.table.Line(), Column: cell + 1, Reason: malformed(fmt.Sprintf(
			"the column %q of %s %s: work its meaning into the other columns, and remove it",
			clip(name), l.name, problem))}
	}
	return nil
}

var withoutSeparators = strings.NewReplacer(" ", "", "_", "", "-", "")

// columnName makes names comparable: MAKER FEE, maker_fee and MakerFee are the same.
func columnName(text string) string { return withoutSeparators.Replace(strings.ToLower(text)) }
