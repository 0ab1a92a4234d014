package web

import (
	"bytes"
	"cmp"
	"net/http"
	"strconv"
)

// answerWriter tells a stream from a single answer, which the libraries write alike. It holds everything back until
// the first flush, which begins a stream. An answer that ends without one gets its Content-Length. The handler must
// call end.
type answerWriter struct {
	flushWriter

	code  int
	held  bytes.Buffer
	begun bool // the header is written
}

// WriteHeader implements http.ResponseWriter.
func (w *answerWriter) WriteHeader(code int) { w.code = cmp.Or(w.code, code) }

// Write implements io.Writer.
func (w *answerWriter) Write(b []byte) (int, error) {
	if w.begun {
		return w.flushWriter.Write(b)
	}
	return w.held.Write(b)
}

// Flush implements http.Flusher.
func (w *answerWriter) Flush() {
	if !w.begun {
		w.begin()
	}
	w.flushWriter.Flush()
}

func (w *answerWriter) end() {
	if !w.begun {
		w.Header().Set("Content-Length", strconv.Itoa(w.held.Len()))
		w.begin()
	}
}

func (w *answerWriter) begin() {
	w.flushWriter.WriteHeader(cmp.Or(w.code, http.StatusOK))
	_, _ = w.held.WriteTo(w.flushWriter) // a failed write ends the request's context
	w.held, w.begun = bytes.Buffer{}, true
}
