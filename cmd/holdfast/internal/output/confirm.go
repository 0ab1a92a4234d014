package output

import (
	"bufio"
	"context"
	"io"
	"os"
	"strings"
)

// Interactive reports whether a person can read a question and answer it on in.
func (p *Printer) Interactive(in io.Reader) bool {
	file, ok := in.(*os.File)
	return ok && IsTerminal(file) && IsTerminal(p.Stdout) && IsTerminal(p.Stderr)
}

// Confirm asks a question, and reports whether the answer is yes.
func (p *Printer) Confirm(ctx context.Context, in io.Reader, question string) bool {
	p.Progress("%s [y/N]", question)
	answer := make(chan string, 1)
	go func() { // a read of the terminal cannot be interrupted, so nobody waits for it
		line, _ := bufio.NewReader(in).ReadString('\n')
		answer <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case line := <-answer:
		return line == "y" || line == "yes"
	case <-ctx.Done():
		return false
	}
}
