package server

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Package web serves the same services over HTTP. Its requests count towards the same budget as gRPC's calls.

// textFactor is how many bytes of JSON a request may have for each byte of its limit in encoded form.
const textFactor = 2

// bodyLimit returns the longest body of a request, in bytes. path is the method's full name, or any other path.
func (s *Server) bodyLimit(path string) int {
	if s.rules[path].large {
		return textFactor * s.cfg.MaxMessageBytes
	}
	return textFactor * SmallRequest
}

// bodyCopies is how often a message is in memory while package web converts it: as text, decoded, and encoded again.
const bodyCopies = 4

// Exchange is one request of the API over HTTP. It is the writer of the answer, and gives the caller AnswerPatience to read
// each part.
type Exchange struct {
	http.ResponseWriter
	// Body is the whole body of the request.
	Body []byte

	control *http.ResponseController
	holder  *meter.Holder

	mu   sync.Mutex // guards over, and the setting of deadlines
	over bool       // the deadlines are final: the exchange was aborted, or its connection may serve the next request
}

// Begin reads the whole body of a request before any of it is decoded, within RequestPatience. Request and answer count
// as their caller's memory. Call End after every Begin that returned no error.
func (s *Server) Begin(w http.ResponseWriter, r *http.Request) (*Exchange, error) {
	x := &Exchange{ResponseWriter: w, control: http.NewResponseController(w)}
	x.holder = s.meter.Join(callerByHTTP(r), r.RemoteAddr, x.abort)
	err := x.holder.CheckCalls()
	if err == nil {
		x.holder.Count(1, 0)
		err = x.readBody(r, s.bodyLimit(r.URL.Path))
	}
	if err != nil {
		x.End()
		return nil, statusError(err)
	}
	return x, nil
}

func (x *Exchange) readBody(r *http.Request, most int) (err error) {
	x.deadline(x.control.SetReadDeadline, time.Now().Add(RequestPatience))
	tooLarge := &wire.FieldError{Field: "(request)", Problem: fmt.Sprintf("has more than %d bytes, which is what this method takes over HTTP", most)}
	if r.ContentLength > int64(most) {
		return tooLarge
	}
	switch x.Body, err = io.ReadAll(io.LimitReader(heldReader{from: r.Body, holder: x.holder}, int64(most)+1)); {
	case errors.As(err, new(*cluster.OverloadError)):
		return err
	case err != nil:
		return &wire.FieldError{Field: "(request)", Problem: fmt.Sprintf("did not arrive whole: %v", err)}
	case len(x.Body) > most:
		return tooLarge
	}
	x.deadline(x.control.SetReadDeadline, time.Time{}) // later reads only detect the end of the connection
	return nil
}

// heldReader counts a body while it is read.
type heldReader struct {
	from   io.Reader
	holder *meter.Holder
}

func (r heldReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	if refused := r.holder.Reserve(int64(bodyCopies * n)); refused != nil {
		return n, refused
	}
	return n, err
}

// WriteHeader tells the caller of a stream at once that the stream has begun. The HTTP server would wait for the first
// message, and nginx until its buffer is full.
func (x *Exchange) WriteHeader(code int) {
	if x.Header().Get("Content-Length") != "" {
		x.ResponseWriter.WriteHeader(code)
		return
	}
	x.Header().Set("X-Accel-Buffering", "no")
	x.ResponseWriter.WriteHeader(code)
	x.Flush()
}

// Write implements io.Writer.
func (x *Exchange) Write(b []byte) (int, error) {
	held := int64(min(bodyCopies*len(b), meter.LargestAnswer))
	x.holder.Count(0, held)
	defer x.holder.Count(0, -held)
	x.deadline(x.control.SetWriteDeadline, time.Now().Add(AnswerPatience))
	return x.ResponseWriter.Write(b)
}

// Flush implements http.Flusher.
func (x *Exchange) Flush() {
	x.deadline(x.control.SetWriteDeadline, time.Now().Add(AnswerPatience))
	_ = x.control.Flush()
}

// End stops counting the exchange. The handler must call it before it returns.
func (x *Exchange) End() {
	x.holder.Leave()
	x.deadline(x.control.SetWriteDeadline, time.Now().Add(AnswerPatience)) // for the end of the answer
	x.mu.Lock()
	defer x.mu.Unlock()
	x.over = true
}

func (x *Exchange) deadline(set func(time.Time) error, at time.Time) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if !x.over {
		_ = set(at)
	}
}

// abort makes every read and write of the exchange fail.
func (x *Exchange) abort() {
	x.mu.Lock()
	defer x.mu.Unlock()
	if past := time.Unix(1, 0); !x.over {
		_, _ = x.control.SetReadDeadline(past), x.control.SetWriteDeadline(past)
	}
	x.over = true
}

// callerByHTTP names a caller as gRPC's connections do: by its identity, or without one by its host.
func callerByHTTP(r *http.Request) string {
	if p, ok := r.Context().Value(httpPeerKey{}).(mtls.Peer); ok {
		return p.String()
	}
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	if err != nil {
		return r.RemoteAddr
	}
	return host
}
