package fsm

import (
	"bytes"
	"io"
	"math/rand/v2"
	"testing"
	"testing/iotest"
)

// The pipe's reader gets the written bytes, however they are divided, and a writer that is done does not wait.
func TestTwin(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	want := make([]byte, 1<<20)
	for i := range want {
		want[i] = byte(r.Uint32())
	}
	w := newPipe()
	read := make(chan error)
	go func() { read <- iotest.TestReader(w, want) }()
	for rest := want; len(rest) > 0; {
		n := 1 + r.IntN(min(len(rest), 64<<10))
		part := bytes.Clone(rest[:n])
		if _, err := w.Write(part); err != nil {
			t.Fatal(err)
		}
		clear(part) // the writer may reuse its buffer
		rest = rest[n:]
	}
	w.end()
	if err := <-read; err != nil {
		t.Fatal(err)
	}
	if n, err := w.Read(make([]byte, 1)); n != 0 || err != io.EOF { //nolint:errorlint // a reader's end is that very error
		t.Errorf("after the end: %d, %v", n, err)
	}
}
