package server

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// tryBody sends a body of n bytes without a Content-Length.
func tryBody(t *testing.T, s *Server, method string, n int) string {
	t.Helper()
	r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, method, io.LimitReader(zeros{}, int64(n)))
	x, err := s.Begin(httptest.NewRecorder(), r)
	if err == nil {
		x.End()
	}
	return reason(err)
}

type zeros struct{}

func (zeros) Read(p []byte) (int, error) { clear(p); return len(p), nil }

// tryBodies makes one host hold n bytes, in bodies of the largest size.
func tryBodies(t *testing.T, s *Server, n int) string {
	t.Helper()
	const method = "/holdfast.v1.SequencerService/SubmitOne"
	for n > 0 {
		part := min(n, s.bodyLimit(method))
		r := httptest.NewRequestWithContext(t.Context(), http.MethodPost, method, bytes.NewReader(make([]byte, part)))
		x, err := s.Begin(httptest.NewRecorder(), r)
		if err != nil {
			return reason(err)
		}
		defer x.End()
		n -= part
	}
	return ""
}

// tryHTTPHeaders sends headers of n bytes. It reads the answer while it writes, because the server may close before their end.
func tryHTTPHeaders(t *testing.T, n int) (answer string) {
	t.Helper()
	const rest = 100 // of the request without its long header
	synctest.Test(t, func(t *testing.T) {
		site, l := HTTPServer(http.NotFoundHandler()), make(pipeListener, 1)
		go func() { _ = site.Serve(l) }()
		client, conn := net.Pipe()
		l <- conn
		go func() {
			_, _ = io.WriteString(client, "GET / HTTP/1.1\r\nHost: a\r\nLong: "+strings.Repeat("x", n-rest)+"\r\n\r\n")
		}()
		if resp, err := http.ReadResponse(bufio.NewReader(client), nil); err != nil {
			t.Error(err)
		} else {
			answer = answerIf("status 431", errorIf(resp.StatusCode == http.StatusRequestHeaderFieldsTooLarge))
			_ = resp.Body.Close()
		}
		_ = client.Close()
		close(l)
		_ = site.Close()
		time.Sleep(time.Second) // the server lingers after a refusal
	})
	return answer
}

// pipeListener accepts connections in memory, so that synctest's clock applies.
type pipeListener chan net.Conn

func (p pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-p; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (p pipeListener) Close() error   { return nil }
func (p pipeListener) Addr() net.Addr { return &net.TCPAddr{} }

const (
	answerBytes = 1 << 20
	everything  = 2 * answerBytes // more than the whole answer with its headers
)

// tryPatience sends a request, or a part of it, reads so many bytes of the answer, and does nothing for so many seconds.
func tryPatience(t *testing.T, s *Server, request string, readUpTo, seconds int) (answer string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		site := HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			x, err := s.Begin(w, r)
			if err != nil {
				w.Header().Set("Connection", "close")
				http.Error(w, err.Error(), http.StatusBadRequest)
				return
			}
			defer x.End()
			_, _ = x.Write(make([]byte, answerBytes))
		}))
		l := make(pipeListener, 1)
		go func() { _ = site.Serve(l) }()
		client, conn := net.Pipe()
		closed := &closeTracker{Conn: conn}
		l <- closed
		go func() {
			_, _ = io.WriteString(client, request)
			_, _ = io.CopyN(io.Discard, client, int64(readUpTo))
		}()
		time.Sleep(time.Duration(seconds)*time.Second - time.Millisecond)
		answer = answerIf("closed", errorIf(closed.yes.Load()))
		_ = client.Close()
		close(l)
		_ = site.Close()
		synctest.Wait()
	})
	return answer
}

// closeTracker notes whether its connection was closed.
type closeTracker struct {
	net.Conn
	yes atomic.Bool
}

func (c *closeTracker) Close() error { c.yes.Store(true); return c.Conn.Close() }

// fakeListener accepts n connections, from so many hosts in turn.
type fakeListener struct {
	net.Listener
	n, hosts int
	came     []*fakeConn
}

func (e *fakeListener) Accept() (net.Conn, error) {
	if len(e.came) == e.n {
		return nil, net.ErrClosed
	}
	c := &fakeConn{port: len(e.came), host: byte(len(e.came) % e.hosts)}
	e.came = append(e.came, c)
	return c, nil
}

func tryHTTPConnections(n, hosts int) string {
	e := &fakeListener{n: n, hosts: hosts}
	for l := LimitConnections(e); ; {
		if _, err := l.Accept(); errors.Is(err, net.ErrClosed) {
			return answerIf("closed", errorIf(e.came[n-1].closed.Load()))
		}
	}
}

// A connection that ends frees its place for another one, once.
func TestConnectionsMakeRoom(t *testing.T) {
	e := &fakeListener{n: CallerConnections + 3, hosts: 1}
	l := LimitConnections(e)
	var first net.Conn
	for range CallerConnections {
		c, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		first = c
	}
	_, _ = first.Close(), first.Close()
	if _, err := l.Accept(); err != nil {
		t.Error(err)
	}
	if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("one more: %v", err)
	}
}

// Unread answers count like bodies. Beyond the limit the server closes connections without waiting.
func TestUnreadAnswersOverHTTPAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const kept = CallerHeldBytes / (bodyCopies * answerBytes)
		s, answer := &Server{meter: newQuietMeter()}, make([]byte, answerBytes)
		site := HTTPServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if x, err := s.Begin(w, r); err == nil {
				defer x.End()
				_, _ = x.Write(answer)
			}
		}))
		l := make(pipeListener)
		go func() { _ = site.Serve(l) }()
		var open []*closeTracker
		for range 10 * kept {
			client, conn := net.Pipe()
			open = append(open, &closeTracker{Conn: conn})
			l <- open[len(open)-1]
			_, _ = io.WriteString(client, "GET / HTTP/1.1\r\nHost: a\r\n\r\n")
			synctest.Wait()
		}
		if open = slices.DeleteFunc(open, func(c *closeTracker) bool { return c.yes.Load() }); len(open) != kept {
			t.Errorf("%d connections are open, want %d", len(open), kept)
		}
		close(l)
		_ = site.Close()
	})
}
