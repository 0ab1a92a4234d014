package cluster

import (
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

// dialPeer returns a client for a peer's service, without waiting for the connection.
func (n *Node) dialPeer(id, addr string) (peers.Conn, error) {
	if dial := n.cfg.Seams.DialPeer; dial != nil {
		client, err := dial(id, addr)
		return peers.Conn{PeerServiceClient: client}, err
	}
	conn, err := n.id.DialPeerService(addr)
	if err != nil {
		return peers.Conn{}, err
	}
	return peers.Conn{PeerServiceClient: peerv1.NewPeerServiceClient(conn), Closer: conn}, nil
}
