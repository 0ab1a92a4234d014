package server

import (
	"context"
	"errors"
	"io"
	"math"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A call is forwarded at most once.

// forwardedKey marks a call that a follower passed on; its value is the follower's name.
const forwardedKey = "holdfast-forwarded-by"

// forwarder keeps connections to the leaders that it has forwarded calls to. Each identity has its own, because a
// connection has a limit of calls, and the leader closes one whose answers are not read.
type forwarder struct {
	nodeID      string
	cluster     Cluster
	maxBytes    int
	credentials *mtls.Store // nil for plaintext

	mu     sync.Mutex // guards conns
	conns  map[route]*grpc.ClientConn
	closed bool
}

// route is a replica, its address, and the identity whose calls go there.
type route struct{ id, addr, who string }

func newForwarder(cfg *Config) *forwarder {
	return &forwarder{
		nodeID: cfg.NodeID, cluster: cfg.Cluster, maxBytes: cfg.MaxMessageBytes, credentials: cfg.Credentials,
		conns: map[route]*grpc.ClientConn{},
	}
}

func (f *forwarder) conn(at route) (*grpc.ClientConn, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.closed {
		return nil, cluster.ErrClosed
	}
	if c := f.conns[at]; c != nil {
		return c, nil
	}
	transport := insecure.NewCredentials()
	if f.credentials != nil {
		transport = f.credentials.ClientCredentials(mtls.IsNode(at.id))
	}
	c, err := grpc.NewClient("passthrough:///"+at.addr,
		grpc.WithTransportCredentials(transport),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 20 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(math.MaxInt32), grpc.MaxCallSendMsgSize(f.maxBytes)),
		grpc.WithInitialWindowSize(receiveWindow), grpc.WithInitialConnWindowSize(wire.ConnWindow),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 10 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second},
			MinConnectTimeout: handshakeLimit, // as long as the leader itself allows
		}))
	if err != nil {
		return nil, err
	}
	f.conns[at] = c
	return c, nil
}

func (f *forwarder) close() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.closed = true
	var errs []error
	for _, c := range f.conns {
		errs = append(errs, c.Close())
	}
	f.conns = nil
	return errors.Join(errs...)
}

// toLeader returns the connection to the leader, and a context for the forwarded call. It fails with NOT_LEADER if no leader
// is known, or if another replica has already forwarded the call.
func (f *forwarder) toLeader(ctx context.Context) (context.Context, *grpc.ClientConn, error) {
	if len(metadata.ValueFromIncomingContext(ctx, forwardedKey)) > 0 {
		id, addr := f.cluster.Leader()
		return nil, nil, &cluster.NotLeaderError{LeaderID: id, LeaderRPC: addr}
	}
	conn, err := f.leaderConn(callerOf(ctx).who)
	if err != nil {
		return nil, nil, err
	}
	if ctx, err = f.outgoing(ctx); err != nil {
		return nil, nil, err
	}
	return ctx, conn, nil
}

const (
	// leaderCheck is how often a forwarded submission that is still open looks who leads.
	leaderCheck = 20 * time.Millisecond
	// formerLeaderGrace is how long a leader that was replaced, but still runs, may take to answer.
	formerLeaderGrace = 50 * time.Millisecond
)

// whileLeads returns a context for forwarded submissions, which ends shortly after another replica leads. A former leader
// that has lost power never answers, and its connection fails only after 25 seconds. The caller learns that the outcome is
// unknown; a session or a key makes it safe to repeat the submission.
func (f *forwarder) whileLeads(ctx context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	first, _ := f.cluster.Leader()
	slow := time.AfterFunc(formerLeaderGrace, func() {
		defer cancel()
		for replaced := false; !replaced; {
			now, _ := f.cluster.Leader()
			pause := leaderCheck
			if replaced = now != "" && now != first; replaced {
				pause = formerLeaderGrace
			}
			select {
			case <-ctx.Done():
				return
			case <-time.After(pause):
			}
		}
	})
	return ctx, func() { slow.Stop(); cancel() }
}

// leaderConn returns an identity's connection to the leader, if another replica leads.
func (f *forwarder) leaderConn(who string) (*grpc.ClientConn, error) {
	id, addr := f.cluster.Leader()
	if addr == "" || id == f.nodeID {
		return nil, &cluster.NotLeaderError{LeaderID: id, LeaderRPC: addr}
	}
	return f.conn(route{id, addr, who})
}

// outgoing adds the caller's identity to a call that is passed on.
func (f *forwarder) outgoing(ctx context.Context) (context.Context, error) {
	pairs := appendCallerSpan(ctx, []string{forwardedKey, f.nodeID})
	if f.credentials != nil {
		c := callerOf(ctx)
		if !c.proven {
			return nil, errors.New("pass a call on: the caller's identity is unknown")
		}
		pairs = append(pairs, forwardedIdentityKey, c.who)
		for _, u := range c.units {
			pairs = append(pairs, forwardedUnitKey, u)
		}
	}
	return metadata.AppendToOutgoingContext(ctx, pairs...), nil
}

// clientMethod is a method of a service, as the expression pb.AdminServiceClient.Halt gives it.
type clientMethod[S, Q, A any] = func(service S, ctx context.Context, req Q, opts ...grpc.CallOption) (A, error)

// forward passes a call on to the leader.
func forward[S, Q, A any](
	ctx context.Context, f *forwarder, service func(grpc.ClientConnInterface) S, call clientMethod[S, Q, *A], req Q,
) (*A, error) {
	ctx, conn, err := f.toLeader(ctx)
	if err != nil {
		return nil, err
	}
	resp, err := call(service(conn), ctx, req)
	return resp, forwardError(err)
}

// relay is forward for a method that answers with a stream.
func relay[S, Q, A any](
	f *forwarder, service func(grpc.ClientConnInterface) S, call clientMethod[S, Q, grpc.ServerStreamingClient[A]],
	req Q, out grpc.ServerStreamingServer[A],
) error {
	ctx, conn, err := f.toLeader(out.Context())
	if err != nil {
		return err
	}
	stream, err := call(service(conn), ctx, req)
	for err == nil {
		var m *A
		if m, err = stream.Recv(); err == nil {
			err = out.Send(m)
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return forwardError(err)
}

// forwardError translates the error of a forwarded call. Unless the leader itself gave
// the error, it is unknown whether the write was taken.
func forwardError(err error) error {
	if err == nil || wire.ErrorDetails(err).Reason != "" {
		return err
	}
	switch status.Code(err) {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Canceled, codes.Unknown, codes.Internal:
		return &cluster.UnknownOutcomeError{Cause: err}
	default:
		return err
	}
}
