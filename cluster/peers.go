package cluster

import (
	"context"
	"net"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// peerServer serves the peer service for its node.
type peerServer struct {
	peerv1.UnimplementedPeerServiceServer
	node *Node
}

// PeerServer returns the node's implementation of the peer service, for simulated networks.
func (n *Node) PeerServer() peerv1.PeerServiceServer { return &peerServer{node: n} }

func dialTCP(id *identity, addr string) (peers.Conn, error) {
	conn, err := grpc.NewClient("passthrough:///"+addr,
		// Encryption, where there is any, is below the hello.
		grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, target string) (net.Conn, error) {
			return id.dial(ctx, kindGRPC, target)
		}),
		grpc.WithConnectParams(grpc.ConnectParams{
			Backoff:           backoff.Config{BaseDelay: 20 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 250 * time.Millisecond},
			MinConnectTimeout: time.Second,
		}),
	)
	if err != nil {
		return peers.Conn{}, err
	}
	return peers.Conn{PeerServiceClient: peerv1.NewPeerServiceClient(conn), Closer: conn}, nil
}

// dialPeer returns a client for a peer's service, without waiting for the connection.
func (n *Node) dialPeer(id, addr string) (peers.Conn, error) {
	if dial := n.cfg.Seams.DialPeer; dial != nil {
		client, err := dial(id, addr)
		return peers.Conn{PeerServiceClient: client}, err
	}
	return dialTCP(n.id, addr)
}
