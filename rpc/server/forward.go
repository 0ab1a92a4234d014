package server

import (
	"context"
	"errors"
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
	maxBytes    int
	credentials *mtls.Store // nil for plaintext

	mu     sync.Mutex // guards conns
	conns  map[route]*grpc.ClientConn
	closed bool
}

// route is a replica, its address, and the identity whose calls go there.
type route struct{ id, addr, who string }

func newForwarder(maxBytes int, own *mtls.Store) *forwarder {
	return &forwarder{maxBytes: maxBytes, credentials: own, conns: map[route]*grpc.ClientConn{}}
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

// passOn returns the connection to the leader, and a context for the caller's call
// there. It fails with NOT_LEADER if no leader is known, or if another replica has
// already passed the call on.
func (s *Server) passOn(ctx context.Context) (context.Context, *grpc.ClientConn, error) {
	if len(metadata.ValueFromIncomingContext(ctx, forwardedKey)) > 0 {
		id, addr := s.cfg.Cluster.Leader()
		return nil, nil, &cluster.NotLeaderError{LeaderID: id, LeaderRPC: addr}
	}
	conn, err := s.leaderConn(callerOf(ctx).who)
	if err != nil {
		return nil, nil, err
	}
	if ctx, err = s.outgoing(ctx); err != nil {
		return nil, nil, err
	}
	return ctx, conn, nil
}

// leaderConn returns an identity's connection to the leader, if another replica leads.
func (s *Server) leaderConn(who string) (*grpc.ClientConn, error) {
	id, addr := s.cfg.Cluster.Leader()
	if addr == "" || id == s.cfg.NodeID {
		return nil, &cluster.NotLeaderError{LeaderID: id, LeaderRPC: addr}
	}
	return s.peers.conn(route{id, addr, who})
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
