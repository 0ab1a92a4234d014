package textfile

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"strings"
)

// MaxLine is the longest line of a table, in bytes, with its empty cells and quoted line breaks. The table must begin within
// the first MaxLine bytes of the file.
const MaxLine = 1 << 20

const separators = ",;\t|"

// LineError says what is wrong with one line of a table, and what to do.
type LineError struct {
	Line    uint64 // from 1
	Problem string
}

func (e *LineError) Error() string { return fmt.Sprintf("line %d: %s", e.Line, e.Problem) }

var errLongLine = fmt.Errorf("is longer than %d bytes: look for a line end that is missing, or for a quote without its partner", MaxLine)

// Table reads the rows of a text file that a database or a spreadsheet has saved. Cells may be separated by commas,
// semicolons, tabs or pipes, and may be quoted. There may be blank rows, and other lines above the table. Only one goroutine
// may use it.
type Table struct {
	rows   *csv.Reader
	source lineLimiter
	above  uint64 // lines above the first one that rows reads
	line   uint64
}

// lineLimiter fails a read that takes more bytes than a line may have.
type lineLimiter struct {
	in    io.Reader
	left  int
	lines uint64 // that were read completely
}

func (a *lineLimiter) Read(p []byte) (int, error) {
	if a.left <= 0 {
		return 0, errLongLine
	}
	n, err := a.in.Read(p[:min(len(p), a.left)])
	a.left -= n
	a.lines += uint64(bytes.Count(p[:n], []byte("\n")))
	return n, err
}

// OpenTable reads a table that begins with a line like first. It calls begins with each line until begins returns true. The
// line is in lower case and without the separators and quotes around it. OpenTable returns an error of begins unchanged. If
// no line matches, the error is a *LineError.
func OpenTable(in io.Reader, first string, begins func(line string) (bool, error)) (*Table, error) {
	buffered := bufio.NewReaderSize(newReader(in), MaxLine)
	head, err := buffered.Peek(MaxLine)
	if line := notTextAt(head, err); line > 0 {
		return nil, &LineError{Line: line, Problem: ErrNotText.Error()}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	if len(head) == 0 {
		return nil, &LineError{Line: 1, Problem: "the file is empty: export it again"}
	}
	if !bytes.Contains(head, []byte("\n")) && bytes.Contains(head, []byte("\r")) {
		return nil, &LineError{Line: 1, Problem: "lines end with a carriage return alone: save the file as CSV UTF-8"}
	}
	t := &Table{}
	rest := string(head)
	for {
		line, more, whole := strings.Cut(rest, "\n")
		found, refused := begins(strings.ToLower(strings.Trim(Trim(line), separators+"\"' ")))
		if refused != nil {
			return nil, refused
		}
		if found {
			break
		}
		if !whole && len(head) == MaxLine {
			return nil, &LineError{Line: t.above + 1, Problem: errLongLine.Error()}
		}
		if !whole {
			return nil, &LineError{Line: 1, Problem: fmt.Sprintf("want the first line %q: add it above the table", first)}
		}
		rest = more
		t.above++
	}
	if _, err = buffered.Discard(len(head) - len(rest)); err != nil {
		return nil, err
	}
	t.source.in = buffered
	t.rows = csv.NewReader(&t.source)
	t.rows.Comma, t.rows.FieldsPerRecord, t.rows.ReuseRecord = separator(rest), -1, true
	t.rows.TrimLeadingSpace = t.rows.Comma != '\t'
	return t, nil
}

// separator returns the first separator after a word.
func separator(text string) rune {
	text = strings.TrimLeft(text, separators+"\n\"' ")
	if i := strings.IndexAny(text, separators); i >= 0 {
		return rune(text[i])
	}
	return ','
}

// Line returns the line in the file at which the last row begins, from 1; 0 before the first row.
func (t *Table) Line() uint64 { return t.line }

// Next returns the next row that is not empty. It removes white space around cells, and empty cells at the end of the row.
// The row is valid until the next call. After the last row it returns io.EOF. For a malformed line the error is a
// *LineError.
func (t *Table) Next() ([]string, error) {
	for {
		t.source.left = MaxLine
		row, err := t.rows.Read()
		if wrong, ok := errors.AsType[*csv.ParseError](err); ok {
			return nil, &LineError{Line: t.above + uint64(wrong.StartLine), Problem: "a cell has a quote that does not enclose it: " +
				"write each cell without quotes, or put the whole cell in quotes and double those within"}
		}
		if notTextAt(nil, err) > 0 {
			return nil, &LineError{Line: t.above + t.source.lines + 1, Problem: ErrNotText.Error()}
		}
		if errors.Is(err, errLongLine) {
			return nil, &LineError{Line: max(t.line, t.above) + 1, Problem: err.Error()}
		}
		if err != nil {
			return nil, err
		}
		line, _ := t.rows.FieldPos(0)
		t.line = t.above + uint64(line)
		for i, cell := range row {
			row[i] = Trim(cell)
		}
		if len(row) == 1 && strings.ContainsAny(row[0], separators) { // a spreadsheet took the line for one cell
			row = strings.Split(row[0], string(separator(row[0])))
		}
		for len(row) > 0 && row[len(row)-1] == "" {
			row = row[:len(row)-1]
		}
		if len(row) > 0 {
			return row, nil
		}
	}
}
