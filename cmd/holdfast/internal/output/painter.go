package output

// Each picture replaces the one before it, line by line. Nothing scrolls, and nothing of the old picture stays.

import (
	"fmt"
	"io"
	"os"
	"strings"

	"golang.org/x/term"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// Painter repaints text on a terminal.
type Painter struct {
	W       io.Writer
	painted int // lines of the last picture
}

// Paint shows lines. It cuts each to the terminal's width, because a wrapped line would take two.
func (p *Painter) Paint(lines []string) {
	var b strings.Builder
	if p.painted > 0 {
		fmt.Fprintf(&b, "\x1b[%dA", p.painted)
	}
	width, height := terminalSize(p.W)
	for _, line := range lines[:min(len(lines), height-1)] {
		line = textfile.Printable(line)
		if r := []rune(line); len(r) > width {
			line = string(r[:width])
		}
		fmt.Fprintf(&b, "\x1b[2K%s\n", line)
	}
	b.WriteString("\x1b[J")
	p.painted = min(len(lines), height-1)
	_, _ = io.WriteString(Raw(p.W), b.String())
}

// terminalSize returns the size of the terminal, or the usual smallest size if w is none.
func terminalSize(w io.Writer) (width, height int) {
	if f, ok := Raw(w).(*os.File); ok {
		if width, height, err := term.GetSize(int(f.Fd())); err == nil && width > 0 && height > 1 {
			return width, height
		}
	}
	return 80, 24
}
