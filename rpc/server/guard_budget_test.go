package server

import (
	"log/slog"
	"net"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
)

// fakeConn is a connection from a port of its own.
type fakeConn struct {
	net.Conn
	port   int
	host   byte
	closed atomic.Bool
}

func (f *fakeConn) RemoteAddr() net.Addr {
	return &net.TCPAddr{IP: net.IPv4(127, 0, 0, f.host), Port: f.port}
}
func (f *fakeConn) Close() error { f.closed.Store(true); return nil }

func newQuietConnections() *connections { return newConnections(slog.New(slog.DiscardHandler)) }

// tryConnections opens n connections, of so many callers in turn.
func tryConnections(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) string {
		all := newQuietConnections()
		return answerIf("closed", repeatUntilError(n, func() error {
			conn := &fakeConn{port: len(all.open)}
			_, err := all.add(conn, conn, strconv.Itoa(conn.port%callers))
			return err
		}))
	}
}

// tryCalls opens n calls, of so many callers in turn.
func tryCalls(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) string {
		b := newQuietConnections().budget
		return reason(repeatUntilError(n, func() error {
			h := b.join(strconv.Itoa(int(b.calls.Load())%callers), "", nil)
			defer h.count(1, 0)
			return h.roomForCall()
		}))
	}
}

// tryHeld has so many callers hold n bytes together.
func tryHeld(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) (answer string) {
		b := newQuietConnections().budget
		for i := 0; n > 0; i, n = i+1, n-1<<20 {
			b.join(strconv.Itoa(i%callers), "", func() { answer = "closed" }).count(0, int64(min(n, 1<<20)))
		}
		return answer
	}
}

// The budget evicts the holder with the most bytes for the longest time, not the one that brings the last byte.
func TestWhichHolderIsClosed(t *testing.T) {
	type holds struct {
		who, name     string
		mb, thenWaits int
	}
	for name, c := range map[string]struct {
		steps  []holds
		closed []string
	}{
		"within the limits":  {[]holds{{"a", "one", 128, 0}, {"b", "two", 128, 0}}, nil},
		"the largest":        {[]holds{{"a", "hog", 127, 0}, {"a", "writer", 2, 0}}, []string{"hog"}},
		"the one that stood": {[]holds{{"a", "stalled", 30, 10}, {"a", "writer", 100, 0}}, []string{"stalled"}},
		"as many as needed":  {[]holds{{"a", "one", 41, 0}, {"a", "two", 40, 10}, {"a", "writer", 100, 0}}, []string{"one", "two"}},
		"the largest caller": {[]holds{{"a", "one", 63, 0}, {"a", "two", 64, 0}, {"b", "other", 100, 0}, {"c", "writer", 30, 0}}, []string{"two"}},
	} {
		b := newQuietConnections().budget
		var closed []string
		var holders []*holder
		for _, step := range c.steps {
			h := b.join(step.who, "", func() { closed = append(closed, step.name) })
			holders = append(holders, h)
			h.count(1, int64(step.mb)<<20)
			for range step.thenWaits {
				b.tick()
			}
		}
		if !slices.Equal(closed, c.closed) {
			t.Errorf("%s: %v closed, want %v", name, closed, c.closed)
		}
		for _, h := range holders {
			h.leave()
			h.count(-1, 100) // frames that were under way
		}
		if b.bytes.Load() != 0 || b.calls.Load() != 0 || len(b.callers) != 0 {
			t.Errorf("%s: %d bytes, %d calls and %d callers are left", name, b.bytes.Load(), b.calls.Load(), len(b.callers))
		}
	}
}
