package web

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"connectrpc.com/connect"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// A REST path of a streaming method answers with server-sent events (HTML Standard, 9.2). The transcoder has no such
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
		return nil, connect.NewError(connect.CodeInvalidArgument, fmt.Errorf("the header Last-Event-ID is %q; must be the id of an event", r.Header.Get("Last-Event-ID")))
	}
	body := append(binary.BigEndian.AppendUint32([]byte{0}, uint32(len(text))), text...)
	out := r.Clone(r.Context())
	out.Method, out.Header = http.MethodPost, http.Header{"Content-Type": {connectStream + "json"}}
	out.URL.Path, out.URL.RawPath, out.URL.RawQuery = fmt.Sprintf("/%s/%s", method.Parent().FullName(), method.Name()), "", ""
	out.Body, out.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	return out, nil
}

// eventWriter turns a Connect stream of JSON into events.
type eventWriter struct {
	http.ResponseWriter
	pending bytes.Buffer // the beginning of an envelope
}

// WriteHeader implements http.ResponseWriter.
func (w *eventWriter) WriteHeader(code int) {
	h := w.Header()
	h.Del("Content-Length")
	h.Set("Content-Type", "text/event-stream")
	h.Set("Cache-Control", "no-store")
	h.Set("X-Accel-Buffering", "no") // nginx would hold events back
	w.ResponseWriter.WriteHeader(code)
}

// Write implements io.Writer.
func (w *eventWriter) Write(b []byte) (int, error) {
	w.pending.Write(b)
	for w.pending.Len() >= envelopeHead {
		size := envelopeHead + int(binary.BigEndian.Uint32(w.pending.Bytes()[1:]))
		if w.pending.Len() < size {
			break
		}
		envelope := w.pending.Next(size)
		if err := w.event(envelope[0], envelope[envelopeHead:]); err != nil {
			return 0, err
		}
	}
	return len(b), nil
}

// event writes one message, which is JSON in one line.
func (w *eventWriter) event(flags byte, message []byte) error {
	var parts struct{ Mark, Error json.RawMessage }
	err := json.Unmarshal(message, &parts)
	switch {
	case err != nil:
	case flags&endOfStream != 0:
		if parts.Error != nil { // not "error": EventSource has an event of that name for lost connections
			_, err = fmt.Fprintf(w.ResponseWriter, "event: failure\ndata: %s\n\n", parts.Error)
		}
	case parts.Mark != nil:
		_, err = fmt.Fprintf(w.ResponseWriter, "id: %s\ndata: %s\n\n", parts.Mark, message)
	default:
		_, err = fmt.Fprintf(w.ResponseWriter, "data: %s\n\n", message)
	}
	return err
}

// Unwrap is for http.ResponseController.
func (w *eventWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
