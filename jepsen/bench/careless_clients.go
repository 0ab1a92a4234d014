package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// carelessLifetime is how long a careless client stays at most. The timeouts of a replica are shorter.
const carelessLifetime = time.Minute

// Outcomes of a client for which the replica named no reason.
var (
	errLeft         = errors.New("left by itself")
	errDisconnected = errors.New("connection closed by the replica")
)

// carelessKinds are the ways to be careless. A new client of a kind starts at the interval every, at each replica in turn.
// The error of run is the client's outcome.
var carelessKinds = []struct {
	name  string
	every time.Duration
	run   func(ctx context.Context, at devnet.Endpoint) error
}{
	{"answers that nobody reads", 20 * time.Second, connected(unreadAnswers)},
	{"half a request", 2 * time.Second, func(ctx context.Context, at devnet.Endpoint) error { return halfRequest(ctx, at, 256<<10) }},
	{"half a request over HTTP", 2 * time.Second, halfHTTP},
	{"watcher that reads slowly", 2 * time.Second, connected(slowWatcher)},
	{"watcher that does not read", 2 * time.Second, connected(idleWatcher)},
	{"list that is too long", time.Second, connected(longList)},
	{"connection for nothing", 500 * time.Millisecond, unusedConnection},
	{"session for nothing", time.Second, connected(unusedSession)},
	{"ten large proofs at once", 10 * time.Second, connected(manyProofs)},
	{"proofs that nobody reads", 10 * time.Second, connected(func(ctx context.Context, conn *grpc.ClientConn) error { return unreadProofs(ctx, conn, 10) })},
	{"session of two programs", 2 * time.Second, sharedSession},
}

// CarelessKinds returns the names of the kinds of clients, which are the keys of CarelessReport.Clients.
func CarelessKinds() (names []string) {
	for _, kind := range carelessKinds {
		names = append(names, kind.name)
	}
	return names
}

// carelessClients starts clients until ctx ends, and counts how they ended.
func carelessClients(ctx context.Context, replicas []devnet.Endpoint) map[string]map[string]int {
	var (
		wg   sync.WaitGroup
		mu   sync.Mutex // guards ends
		ends = map[string]map[string]int{}
	)
	for _, kind := range carelessKinds {
		ends[kind.name] = map[string]int{}
		wg.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				wg.Go(func() {
					lifetime, leave := context.WithTimeout(ctx, carelessLifetime)
					defer leave()
					end := outcomeOf(kind.run(lifetime, replicas[n%len(replicas)]))
					if ctx.Err() == nil {
						mu.Lock()
						defer mu.Unlock()
						ends[kind.name][end]++
					}
				})
				harness.Sleep(ctx, kind.every)
			}
		})
	}
	wg.Wait()
	return ends
}

// outcomeOf names the outcome of a client.
func outcomeOf(err error) string {
	if reason := wire.ErrorDetails(err).Reason; reason != "" {
		return string(reason)
	}
	switch {
	case err == nil:
		return "answered"
	case errors.Is(err, client.ErrSessionLost):
		return client.ErrSessionLost.Error()
	case errors.Is(err, errLeft), errors.Is(err, errDisconnected):
		return err.Error()
	}
	return status.Code(err).String()
}

// dialPlain returns a connection with gRPC's default windows, as clients in other languages have.
func dialPlain(at devnet.Endpoint, options ...grpc.DialOption) (*grpc.ClientConn, error) {
	return grpc.NewClient("passthrough:///"+at.RPC, append(options, grpc.WithTransportCredentials(insecure.NewCredentials()))...)
}

// connected runs a client on a connection of its own.
func connected(run func(ctx context.Context, conn *grpc.ClientConn) error) func(context.Context, devnet.Endpoint) error {
	return func(ctx context.Context, at devnet.Endpoint) error {
		conn, err := dialPlain(at)
		if err != nil {
			return err
		}
		defer func() { _ = conn.Close() }()
		return run(ctx, conn)
	}
}

// awaitDisconnect waits until the replica closes the connection.
func awaitDisconnect(ctx context.Context, conn *grpc.ClientConn) error {
	if conn.WaitForStateChange(ctx, connectivity.Ready) {
		return errDisconnected
	}
	return errLeft
}

func openSession(ctx context.Context, conn grpc.ClientConnInterface) (uint64, error) {
	nonce := fmt.Appendf(nil, "%016x", time.Now().UnixNano())
	resp, err := pb.NewSequencerServiceClient(conn).OpenSession(ctx, &pb.OpenSessionRequest{Nonce: nonce, Owner: "careless"})
	return resp.GetReference(), err
}

// unreadAnswers submits, and reads no answer, until the replica takes no more.
func unreadAnswers(ctx context.Context, conn *grpc.ClientConn) error {
	session, err := openSession(ctx, conn)
	if err != nil {
		return err
	}
	stream, err := pb.NewSequencerServiceClient(conn).Submit(ctx)
	if err != nil {
		return err
	}
	cancel := &pb.Transition{Kind: &pb.Transition_Cancel{Cancel: &pb.Cancel{Account: 1, OrderId: 1}}}
	for sequence := uint64(0); ; {
		req := &pb.SubmitRequest{Session: session}
		for range wire.MaxGroup {
			sequence++
			req.Submissions = append(req.Submissions, &pb.Submission{Sequence: sequence, Transition: cancel})
		}
		if err = stream.Send(req); err != nil {
			break
		}
	}
	if ctx.Err() != nil {
		return errLeft
	}
	return errDisconnected
}

// truncatedConn is a connection that sends the first bytes only.
type truncatedConn struct {
	net.Conn

	left int
}

func (m *truncatedConn) Write(b []byte) (int, error) {
	n := min(m.left, len(b))
	m.left -= n
	if _, err := m.Conn.Write(b[:n]); err != nil {
		return 0, err
	}
	return len(b), nil
}

// halfRequest sends only the first bytes of a request.
func halfRequest(ctx context.Context, at devnet.Endpoint, sent int) error {
	conn, err := dialPlain(at, grpc.WithContextDialer(func(ctx context.Context, address string) (net.Conn, error) {
		c, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return &truncatedConn{Conn: c, left: sent}, err
	}))
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	return conn.Invoke(ctx, pb.SequencerService_SubmitOne_FullMethodName, new(make(wire.Raw, sent)), &wire.Raw{}, grpc.ForceCodecV2(wire.NewCodec()))
}

func halfHTTP(ctx context.Context, at devnet.Endpoint) error {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", at.HTTP)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	defer func() { _ = conn.Close() }()
	const size = 64 << 10
	if _, err = fmt.Fprintf(conn, "POST %s HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n%*s",
		pb.SequencerService_SubmitOne_FullMethodName, size, size/2, "{"); err == nil {
		_, err = io.Copy(io.Discard, conn)
	}
	if ctx.Err() != nil {
		return errLeft
	}
	return errors.Join(errDisconnected, err)
}

func slowWatcher(ctx context.Context, conn *grpc.ClientConn) error {
	watch, err := pb.NewSequencerServiceClient(conn).WatchFills(ctx, &pb.WatchFillsRequest{})
	for err == nil {
		if _, err = watch.Recv(); err == nil {
			harness.Sleep(ctx, time.Second)
		}
	}
	if ctx.Err() != nil {
		return errLeft
	}
	return err
}

func idleWatcher(ctx context.Context, conn *grpc.ClientConn) error {
	if _, err := pb.NewSequencerServiceClient(conn).WatchBook(ctx, &pb.WatchBookRequest{Market: 1}); err != nil {
		return err
	}
	return awaitDisconnect(ctx, conn)
}

func longList(ctx context.Context, conn *grpc.ClientConn) error {
	_, err := pb.NewVerifyServiceClient(conn).Prove(ctx, &pb.ProveRequest{Keys: make([]*pb.RecordKey, 30_000)})
	return err
}

func unusedConnection(ctx context.Context, at devnet.Endpoint) error {
	for _, address := range []string{at.RPC, at.HTTP} {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return err
		}
		_ = conn.Close()
	}
	return errLeft
}

func unusedSession(ctx context.Context, conn *grpc.ClientConn) error {
	_, err := openSession(ctx, conn)
	return err
}

func manyProofs(ctx context.Context, conn *grpc.ClientConn) error {
	ends := make([]error, 10)
	var all sync.WaitGroup
	for i := range ends {
		all.Go(func() { _, ends[i] = pb.NewVerifyServiceClient(conn).Prove(ctx, largeProof()) })
	}
	all.Wait()
	return errors.Join(ends...)
}

// sharedSession has two programs go on with one saved session.
func sharedSession(ctx context.Context, at devnet.Endpoint) error {
	c, err := client.New(client.Config{Endpoints: []string{at.RPC}})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	first, err := c.OpenSession(ctx, "careless")
	if err != nil {
		return err
	}
	cancel := command.Transition{Kind: command.Cancel, Account: 1, Order: 1}
	for _, s := range []*client.Session{first, c.ResumeSession(first.State()), first} {
		if _, err = s.Submit(ctx, cancel); err != nil {
			return err
		}
	}
	return nil
}
