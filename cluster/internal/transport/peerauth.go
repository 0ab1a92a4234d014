package transport

import (
	"context"
	"fmt"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// A call between replicas speaks only for the node that said hello on its
// connection. With TLS that node has proven its identity.

// Limits of the peer service, whose messages are small.
const (
	maxPeerMessage = 1 << 20
	maxPeerHeader  = 8 << 10
	maxPeerStreams = 256
)

// NewPeerServer returns a gRPC server for the peer service, which refuses calls in another node's name.
func NewPeerServer(service peerv1.PeerServiceServer) *grpc.Server {
	server := grpc.NewServer(
		grpc.Creds(helloCredentials{}),
		grpc.MaxRecvMsgSize(maxPeerMessage), grpc.MaxHeaderListSize(maxPeerHeader),
		grpc.MaxConcurrentStreams(maxPeerStreams),
		grpc.ConnectionTimeout(helloDeadline),
		grpc.KeepaliveParams(keepalive.ServerParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.UnaryInterceptor(checkCaller),
	)
	peerv1.RegisterPeerServiceServer(server, service)
	return server
}

// callerOf returns the node that a message of the peer service says it comes
// from. A message without a row here is refused.
func callerOf(req any) (node string, ok bool) {
	switch m := req.(type) {
	case *peerv1.ConfirmTermRequest:
		return m.GetNode(), true
	case *peerv1.ReadIndexRequest:
		return m.GetNode(), true
	case *peerv1.ReportRootRequest:
		return m.GetRoot().GetNode(), true
	case *peerv1.LeaderGoneRequest:
		return m.GetNode(), true
	case *peerv1.ExchangeRequest:
		return m.GetStatus().GetNode(), true
	case *peerv1.ExecuteRequest:
		return m.GetNode(), true
	case *peerv1.ProbeRequest:
		return m.GetNode(), true
	default:
		return "", false
	}
}

// checkCaller refuses a call that speaks for another node than the one at the
// other end of the connection. A node that this replica does not know may only exchange statuses.
func checkCaller(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (any, error) {
	from, ok := peer.FromContext(ctx)
	if !ok {
		return nil, status.Error(codes.Unauthenticated, "no connection")
	}
	said, ok := from.AuthInfo.(helloInfo)
	if !ok {
		return nil, status.Error(codes.Unauthenticated, "the connection has no hello")
	}
	claim, ok := callerOf(req)
	if !ok {
		return nil, status.Errorf(codes.Unimplemented, "%s does not name the node that calls", info.FullMethod)
	}
	if claim != said.node {
		return nil, status.Errorf(codes.PermissionDenied,
			"%v: node %q speaks for %q", mtls.ErrIdentity, said.node, claim)
	}
	if _, exchange := req.(*peerv1.ExchangeRequest); !exchange && !said.known() {
		return nil, status.Errorf(codes.PermissionDenied, "node %q is not a member", said.node)
	}
	return handler(ctx, req)
}

// helloInfo is the node that a connection's hello named.
type helloInfo struct {
	node  string
	known func() bool // whether this replica knows the node now
}

// AuthType implements credentials.AuthInfo.
func (helloInfo) AuthType() string { return "holdfast-hello" }

// helloCredentials pass the node that the hello named on to the calls of the
// connection. The hello, and TLS below it, are complete by then.
type helloCredentials struct{}

func (helloCredentials) ServerHandshake(c net.Conn) (net.Conn, credentials.AuthInfo, error) {
	named, ok := c.(*namedConn)
	if !ok {
		return nil, nil, fmt.Errorf("cluster: %w: a connection without a hello", mtls.ErrIdentity)
	}
	return c, named.hello, nil
}

func (helloCredentials) ClientHandshake(context.Context, string, net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return nil, nil, fmt.Errorf("cluster: %w: these credentials are a server's", mtls.ErrIdentity)
}

func (helloCredentials) Info() credentials.ProtocolInfo {
	return credentials.ProtocolInfo{SecurityProtocol: "hello"}
}

func (c helloCredentials) Clone() credentials.TransportCredentials { return c }

func (helloCredentials) OverrideServerName(string) error { return nil }
