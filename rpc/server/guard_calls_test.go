package server

import (
	"context"
	"errors"
	"io"
	"net"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/test/bufconn"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// These tests run gRPC's own client and server, so they fail if a version of gRPC reads, queues or ends calls differently
// from what package meter assumes.

// callRig is a server with all its options, over connections in memory. Its service answers a number with that many bytes:
// once (One), or for each request (Each). Wait takes a request, Deaf takes none, and neither answers.
type callRig struct {
	*Server
	t        *testing.T
	listener *bufconn.Listener
}

func withCallRig(t *testing.T, test func(*callRig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"}), KeepaliveInterval: time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		r := &callRig{Server: s, t: t, listener: bufconn.Listen(64 << 10)}
		g := grpc.NewServer(s.Options()...)
		registrar{Server: g, to: s}.RegisterService(sizesService(), nil)
		go func() { _ = g.Serve(r.listener) }()
		go func() { _ = s.meter.Run(t.Context()) }()
		t.Cleanup(g.Stop)
		test(r)
	})
}

func sizesService() *grpc.ServiceDesc {
	blank := make(wire.Raw, 4<<20)
	answer := func(req *wire.Raw) *wire.Raw {
		n, _ := strconv.Atoi(string(*req))
		return new(blank[:n])
	}
	unary := func(name string, handler grpc.UnaryHandler) grpc.MethodDesc {
		return grpc.MethodDesc{MethodName: name, Handler: func(_ any, ctx context.Context, decode func(any) error, intercept grpc.UnaryServerInterceptor) (any, error) {
			req := new(wire.Raw)
			if err := decode(req); err != nil {
				return nil, err
			}
			return intercept(ctx, req, &grpc.UnaryServerInfo{FullMethod: name}, handler)
		}}
	}
	return &grpc.ServiceDesc{
		ServiceName: "sizes",
		Methods: []grpc.MethodDesc{
			unary("One", func(_ context.Context, req any) (any, error) { return answer(req.(*wire.Raw)), nil }),
			unary("Wait", func(ctx context.Context, _ any) (any, error) { <-ctx.Done(); return nil, ctx.Err() }),
		},
		Streams: []grpc.StreamDesc{
			{StreamName: "Deaf", ClientStreams: true, Handler: func(_ any, s grpc.ServerStream) error { <-s.Context().Done(); return nil }},
			{StreamName: "Each", ClientStreams: true, ServerStreams: true, Handler: func(_ any, s grpc.ServerStream) (err error) {
				for req := new(wire.Raw); err == nil && s.RecvMsg(req) == nil; {
					err = s.SendMsg(answer(req))
				}
				return err
			}},
		},
	}
}

// cutConn sends only the first bytes that are written to it.
type cutConn struct {
	net.Conn
	left int
}

func (c *cutConn) Write(b []byte) (int, error) {
	n := min(c.left, len(b))
	c.left -= n
	_, err := c.Conn.Write(b[:n])
	return len(b), err
}

const allBytes = 1 << 30

// dial returns a client that sends so many bytes, and does not connect a second time.
func (r *callRig) dial(sends int) *grpc.ClientConn {
	once := make(chan struct{}, 1)
	conn, err := grpc.NewClient("passthrough:///", grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithStaticStreamWindowSize(64<<10), grpc.WithDefaultCallOptions(grpc.ForceCodecV2(wire.NewCodec())),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			select {
			case once <- struct{}{}:
				c, err := r.listener.DialContext(ctx)
				return &cutConn{Conn: c, left: sends}, err
			default:
				return nil, net.ErrClosed
			}
		}))
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// open begins a call, sends the requests and reads nothing. It returns nil if the connection has ended.
func (r *callRig) open(conn *grpc.ClientConn, method string, requests ...wire.Raw) grpc.ClientStream {
	stream, err := conn.NewStream(r.t.Context(), &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, "/sizes/"+method)
	if err != nil {
		return nil
	}
	for _, req := range requests {
		_ = stream.SendMsg(&req)
	}
	if len(requests) > 0 && method != "Each" {
		_ = stream.CloseSend()
	}
	return stream
}

func (r *callRig) ask(conn *grpc.ClientConn) error {
	return conn.Invoke(r.t.Context(), "/sizes/One", new(wire.Raw("100")), new(wire.Raw))
}

func (r *callRig) wantUsage(calls, bytes int64) {
	r.t.Helper()
	synctest.Wait()
	if gotCalls, gotBytes := r.meter.Usage(); gotCalls != calls || gotBytes != bytes {
		r.t.Errorf("%d calls and %d bytes are counted, want %d and %d", gotCalls, gotBytes, calls, bytes)
	}
}

func wasClosed(conn *grpc.ClientConn) bool {
	synctest.Wait()
	return conn.GetState() != connectivity.Ready
}

// Calls that begin together are counted apart. Each way to end a call removes it from the budget.
func TestCallsAreCountedExactly(t *testing.T) {
	withCallRig(t, func(r *callRig) {
		conn := r.dial(allBytes)
		var wg sync.WaitGroup
		for i := range 50 {
			wg.Go(func() {
				size := wire.Raw(strconv.Itoa(i * 5000))
				idle, ended := r.open(conn, "Each", size, size), r.open(conn, "Each")
				if err := errors.Join(idle.RecvMsg(new(wire.Raw)), idle.RecvMsg(new(wire.Raw)), r.ask(conn), ended.CloseSend()); err != nil {
					t.Error(err)
				}
				if err := ended.RecvMsg(new(wire.Raw)); !errors.Is(err, io.EOF) {
					t.Error(err)
				}
				late, stop := context.WithTimeout(r.t.Context(), time.Second)
				defer stop()
				gone, leave := context.WithCancel(r.t.Context())
				time.AfterFunc(2*time.Second, leave)
				if conn.Invoke(late, "/sizes/Wait", &size, nil) == nil || conn.Invoke(gone, "/sizes/Wait", &size, nil) == nil ||
					conn.Invoke(r.t.Context(), "/sizes/None", &size, nil) == nil {
					t.Error("a call without an answer succeeded")
				}
			})
		}
		wg.Wait()
		time.Sleep(10 * time.Minute) // streams may idle
		r.wantUsage(50, 0)
		_ = conn.Close()
		r.wantUsage(0, 0)
	})
}

// A client that makes bytes pile up loses its connection at once, in each of four ways. Another connection of the same host
// continues.
func TestBytesInFlightAreBounded(t *testing.T) {
	for name, c := range map[string]struct {
		method  string
		request wire.Raw
		holds   int
	}{
		"unread answers of unary calls":   {"One", wire.Raw("4000000"), 4_000_000},
		"unread answers of streams":       {"Each", wire.Raw("4000000"), 4_000_000},
		"whole requests whose calls wait": {"Wait", make(wire.Raw, 4_000_000), 4_000_000},
		"requests that no handler takes":  {"Deaf", make(wire.Raw, 250_000), 250_000},
	} {
		t.Run(name, func(t *testing.T) {
			withCallRig(t, func(r *callRig) {
				hog, other := r.dial(allBytes), r.dial(allBytes)
				for _, closed := range []bool{false, true} {
					for range CallerHeldBytes / c.holds * 2 / 3 {
						r.open(hog, c.method, c.request)
						if len(c.request) > receiveWindow {
							time.Sleep(share.LongestPause) // for its turn
						}
					}
					if err := r.ask(other); err != nil || wasClosed(hog) != closed {
						t.Errorf("closed: %t, want %t; the other connection: %v", wasClosed(hog), closed, err)
					}
				}
				r.wantUsage(0, 0)
			})
		})
	}
}

// A call beyond the limit is refused with a reason. A new connection of the same host still has a few.
func TestCallsAreBounded(t *testing.T) {
	withCallRig(t, func(r *callRig) {
		var conn *grpc.ClientConn
		for i := range CallerCalls {
			if i%1000 == 0 {
				conn = r.dial(allBytes)
			}
			r.open(conn, "Deaf")
		}
		r.wantUsage(CallerCalls, 0)
		if got := reason(r.ask(conn)); got != "OVERLOADED" {
			t.Errorf("one more call: %q", got)
		}
		if err := r.ask(r.dial(allBytes)); err != nil {
			t.Errorf("a call on a new connection: %v", err)
		}
	})
}

// A stream keeps its connection if its request is incomplete only because the server reads no more.
func TestBackpressureIsNoFault(t *testing.T) {
	withCallRig(t, func(r *callRig) {
		conn := r.dial(allBytes)
		r.open(conn, "Deaf", make(wire.Raw, 2*receiveWindow))
		time.Sleep(10 * RequestPatience)
		r.wantUsage(1, receiveWindow)
	})
}

// stall is a call that its client neglects.
type stall struct {
	sends    int
	method   string
	requests []wire.Raw
}

// tryStalls leaves each call idle for so many seconds. All calls must have the same result.
func tryStalls(stalls ...stall) func(*testing.T, int) string {
	return func(t *testing.T, seconds int) (answer string) {
		t.Helper()
		withCallRig(t, func(r *callRig) {
			time.Sleep(time.Second / 2) // between two ticks
			for i, s := range stalls {
				conn := r.dial(s.sends)
				r.open(conn, s.method, s.requests...)
				time.Sleep(time.Duration(seconds) * time.Second)
				got := answerIf("closed", errorIf(wasClosed(conn)))
				if i > 0 && got != answer {
					t.Errorf("call %d after %d s: %q, the others %q", i, seconds, got, answer)
				}
				answer = got
			}
		})
		return answer
	}
}

func unfinishedRequests() []stall {
	long := []wire.Raw{make(wire.Raw, 50_000)}
	return []stall{{allBytes, "One", nil}, {20_000, "One", long}, {20_000, "Each", long}}
}

func unreadAnswers() []stall {
	large := []wire.Raw{wire.Raw("100000")}
	return []stall{{allBytes, "One", large}, {allBytes, "Each", large}}
}
