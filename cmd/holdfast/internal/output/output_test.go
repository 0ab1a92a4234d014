package output

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"testing"
)

// Text from elsewhere stays in its cell: it cannot end a line or a cell, or clear the screen.
func TestCellsStayCells(t *testing.T) {
	var out bytes.Buffer
	a := &Printer{Stdout: &out}
	if err := a.Print(nil, func(w io.Writer) { Row(w, 1, "operator", "x\n2\toperator\tforged") }); err != nil {
		t.Fatal(err)
	}
	if lines := strings.Count(out.String(), "\n"); lines != 1 {
		t.Errorf("one row is %d lines:\n%s", lines, out.String())
	}
	out.Reset()
	(&Painter{W: &out}).Paint([]string{"a\x1b[2Jb"})
	if strings.Contains(out.String(), "\x1b[2Jb") {
		t.Errorf("the painted line clears the screen: %q", out.String())
	}
}

// A picture replaces the previous one: the painter moves up by its lines, cuts long lines, and clears the rest of the
// screen.
func TestPainter(t *testing.T) {
	var out bytes.Buffer
	p := Painter{W: NewPrinter(&out, nil).Stdout}
	p.Paint([]string{"one", strings.Repeat("é", 100)})
	if got := out.String(); strings.Contains(got, "A\x1b") || strings.Count(got, "é") != 80 {
		t.Errorf("first picture %q", got)
	}
	out.Reset()
	p.Paint(slices.Repeat([]string{"x"}, 50))
	if got := out.String(); !strings.HasPrefix(got, "\x1b[2A") || strings.Count(got, "\n") != 23 || !strings.HasSuffix(got, "\x1b[J") {
		t.Errorf("second picture %q", got)
	}
	out.Reset()
	if p.Paint(nil); out.String() != "\x1b[23A\x1b[J" {
		t.Errorf("an empty picture %q", out.String())
	}
}
