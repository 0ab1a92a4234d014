package output

import (
	"io"
	"os"

	"golang.org/x/term"

	"github.com/holdfast-rollup/holdfast/fsm/textfile"
)

// NewPrinter returns a printer whose streams escape every control character but line feeds and tabs. So a user's text
// cannot command a terminal, however a command prints it.
func NewPrinter(stdout, stderr io.Writer) *Printer {
	return &Printer{Stdout: escaped{stdout}, Stderr: escaped{stderr}}
}

// escaped is a stream of a printer. Each Write must hold whole characters.
type escaped struct{ raw io.Writer }

func (e escaped) Write(b []byte) (int, error) {
	if _, err := io.WriteString(e.raw, textfile.PrintableLines(string(b))); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Raw returns a stream without its escaping, for cursor movements, child processes, and bytes that a program reads.
func Raw(w io.Writer) io.Writer {
	if e, ok := w.(escaped); ok {
		return e.raw
	}
	return w
}

// IsTerminal reports whether w is a terminal.
func IsTerminal(w io.Writer) bool {
	f, ok := Raw(w).(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}
