package server

import (
	"log/slog"
	"net"
	"strconv"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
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

func newQuietMeter() *meter.Meter { return meter.New(slog.New(slog.DiscardHandler)) }

// tryConnections opens n connections, of so many callers in turn.
func tryConnections(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) string {
		metered, port := newQuietMeter().Credentials(insecure.NewCredentials()), 0
		return answerIf("closed", repeatUntilError(n, func() error {
			port++
			_, _, err := metered.ServerHandshake(&fakeConn{port: port, host: byte(port % callers)})
			return err
		}))
	}
}

// tryCalls opens n calls, of so many callers in turn.
func tryCalls(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) string {
		m := newQuietMeter()
		return reason(repeatUntilError(n, func() error {
			calls, _ := m.Usage()
			h := m.Join(strconv.Itoa(int(calls)%callers), "", nil)
			defer h.Count(1, 0)
			return h.CheckCalls()
		}))
	}
}

// tryHeld has so many callers hold n bytes together.
func tryHeld(callers int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) (answer string) {
		m := newQuietMeter()
		for i := 0; n > 0; i, n = i+1, n-1<<20 {
			m.Join(strconv.Itoa(i%callers), "", func() { answer = "closed" }).Count(0, int64(min(n, 1<<20)))
		}
		return answer
	}
}
