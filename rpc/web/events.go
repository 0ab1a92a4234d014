package web

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect/v2"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// A REST path of a streaming method answers with server-sent events (HTML Standard, 9.2). The libraries have no such
// protocol, so the request becomes one for a Connect stream, and each envelope of the answer becomes an event.
//
// Every watch has a field "mark" in its messages, and resumes behind the field "after" of its request. An event's id is
// the mark, so a reader that reconnects with Last-Event-ID misses nothing.

// endOfStream is the flag of a Connect stream's last envelope.
const endOfStream = 2

// asStream returns the Connect request that a GET of a streaming method stands for.
func asStream(r *http.Request, method protoreflect.MethodDescriptor) (*http.Request, error) {
	request, err := requestOf(method.Input(), r.URL.Query())
	if err != nil {
		return nil, err
	}
	if id := r.Header.Get("Last-Event-ID"); id != "" {
		request["after"] = json.RawMessage(id)
		// A reader that reconnects repeats its URL. The mark replaces the other ways to say where Follow begins.
		delete(request, "fromSequence")
		delete(request, "fromTimeMs")
		delete(request, "snapshotBatch")
	}
	text, err := json.Marshal(request)
	if err != nil {
		return nil, connect.Errorf(connect.CodeInvalidArgument,
			"the header Last-Event-ID is %q; must be the id of an event", r.Header.Get("Last-Event-ID"))
	}
	body := envelope(text)
	out := r.Clone(r.Context())
	out.Method, out.Header = http.MethodPost, http.Header{"Content-Type": {connectStream + "json"}}
	out.URL.Path, out.URL.RawPath, out.URL.RawQuery = procedure(method), "", ""
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return out, nil
}

// keepaliveInterval is well below the time after which proxies close a silent response: 60 s in nginx, 30 s in some
// load balancers.
const keepaliveInterval = 15 * time.Second

// flushWriter is the writer of a streamed response.
type flushWriter interface {
	http.ResponseWriter
	http.Flusher
}

// eventWriter turns a Connect stream of JSON into events. The handler must call end before it returns.
type eventWriter struct {
	flushWriter

	mu        sync.Mutex   // guards the fields below, and the response's body
	pending   bytes.Buffer // the beginning of an envelope
	keepalive *time.Timer  // nil before the header and after the end
}

// WriteHeader implements http.ResponseWriter.
func (w *eventWriter) WriteHeader(code int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	h := w.Header()
	h.Del("Content-Length")
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	w.flushWriter.WriteHeader(code)
	w.keepalive = time.AfterFunc(keepaliveInterval, w.keepAlive)
}

// keepAlive sends a comment. No empty line follows it, because a simple reader may take each one for the end of an
// event.
func (w *eventWriter) keepAlive() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.keepalive == nil {
		return
	}
	if _, err := io.WriteString(w.flushWriter, ": keepalive\n"); err == nil {
		w.flushWriter.Flush()
		w.keepalive.Reset(keepaliveInterval)
	}
}

// end stops the comments.
func (w *eventWriter) end() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.keepalive != nil {
		w.keepalive.Stop()
		w.keepalive = nil
	}
}

// Flush implements http.Flusher.
func (w *eventWriter) Flush() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.flushWriter.Flush()
}

// Write implements io.Writer.
func (w *eventWriter) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.pending.Write(b)
	for {
		flags, message, ok := nextEnvelope(&w.pending)
		if !ok {
			return len(b), nil
		}
		if err := w.event(flags, message); err != nil {
			return 0, err
		}
	}
}

// event writes one message, which is JSON in one line.
func (w *eventWriter) event(flags byte, message []byte) error {
	var parts struct{ Mark, Error json.RawMessage }
	err := json.Unmarshal(message, &parts)
	switch {
	case err != nil:
	case flags&endOfStream != 0:
		if parts.Error != nil { // not "error": EventSource has an event of that name for lost connections
			_, err = fmt.Fprintf(w.flushWriter, "event: failure\ndata: %s\n\n", parts.Error)
		}
	case parts.Mark != nil:
		_, err = fmt.Fprintf(w.flushWriter, "id: %s\ndata: %s\n\n", parts.Mark, message)
	default:
		_, err = fmt.Fprintf(w.flushWriter, "data: %s\n\n", message)
	}
	return err
}
