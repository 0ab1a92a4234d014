package cluster

import (
	"context"
	"errors"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// peerServer is the node's side of the peer service. It passes each call to the part that serves it.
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
	conn, err := n.id.DialPeerService(id, addr)
	if err != nil {
		return peers.Conn{}, err
	}
	return peers.Conn{PeerServiceClient: peerv1.NewPeerServiceClient(conn), Closer: conn}, nil
}

// ConfirmTerm serves the peer service. A replica that may have lost a vote does not report its term.
func (s *peerServer) ConfirmTerm(_ context.Context, q *peerv1.ConfirmTermRequest) (*peerv1.ConfirmTermResponse, error) {
	if err := errors.Join(s.node.gate.Compare(q.GetNode(), time.Time{}), s.node.gate.MayConfirm()); err != nil {
		return nil, status.Error(codes.FailedPrecondition, err.Error())
	}
	return &peerv1.ConfirmTermResponse{Term: s.node.raft.CurrentTerm()}, nil
}

// ReadIndex serves the peer service.
func (s *peerServer) ReadIndex(ctx context.Context, _ *peerv1.ReadIndexRequest) (*peerv1.ReadIndexResponse, error) {
	r, err := s.node.reads.Confirm(ctx)
	if err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return &peerv1.ReadIndexResponse{Index: r.Commit, Term: r.Term}, nil
}

// LeaderGone serves the peer service.
func (s *peerServer) LeaderGone(ctx context.Context, q *peerv1.LeaderGoneRequest) (*peerv1.LeaderGoneResponse, error) {
	return s.node.failover.LeaderGone(ctx, q), nil
}

// ReportRoot serves the peer service.
func (s *peerServer) ReportRoot(_ context.Context, req *peerv1.ReportRootRequest) (*peerv1.ReportRootResponse, error) {
	return s.node.roots.Report(req)
}
