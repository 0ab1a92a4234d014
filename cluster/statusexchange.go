package cluster

import (
	"context"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// Replicas tell each other their status at a fixed interval (links.go), and whenever one needs a fresh answer. These
// exchanges also carry the votes and acks that the two have recorded of each other.

// ownStatus returns this replica's status.
func (n *Node) ownStatus() *peerv1.NodeStatus {
	position, end := n.machine.Position(), n.stores.End()
	s := &peerv1.NodeStatus{
		Node:           n.cfg.NodeID,
		Lineage:        position.Lineage[:],
		Term:           n.raft.CurrentTerm(),
		LastIndex:      n.raft.LastIndex(),
		LastTerm:       end.Term,
		CommitIndex:    n.raft.CommitIndex(),
		AppliedIndex:   n.machine.AppliedIndex(),
		Leader:         n.IsLeader(),
		LastWriteUs:    n.stores.Writes.LastUs.Load(),
		Audit:          n.audit.Load().proto(),
		RpcAddress:     n.self().RPCAddr,
		HttpAddress:    n.cfg.HTTPAddr,
		Installing:     n.stores.Config.Installing(),
		Starved:        n.mux != nil && n.mux.Trickles(),
		Version:        n.cfg.Seams.Version,
		DiskRefuses:    n.disk.Refuses(),
		SlowestWriteUs: uint64(n.diskWatch.SlowestWrite().Microseconds()),
		MemoryBytes:    n.cfg.MemoryBytes,
		WallClockMs:    n.clock.WallMs(),
	}
	n.gate.Describe(s)
	n.peers.Describe(s)
	return s
}

// receiveStatus passes on a peer's status. If the peer leads and its version is more than one away from this replica's,
// this replica's process exits.
func (n *Node) receiveStatus(s *peerv1.NodeStatus) {
	if s.GetUnproven() { // the process may be another one than the member's
		n.gate.NoteUnproven(s)
		return
	}
	n.gate.Observe(s)
	n.peers.Record(s, n.machine.AppliedIndex())
	if err := membership.CheckVersion(s.GetNode(), n.cfg.Seams.Version, s.GetVersion()); err != nil && s.GetLeader() {
		n.fatal(err)
	}
}

// exchangeStatus exchanges statuses with another replica, and the votes and acks that each has recorded of the other.
func (n *Node) exchangeStatus(ctx context.Context, id string, client *peers.Conn) (*peerv1.ExchangeResponse, error) {
	req := &peerv1.ExchangeRequest{Status: n.ownStatus(), Remembered: n.gate.Remembered(id), Callee: id}
	resp, err := client.Exchange(ctx, req)
	if err != nil {
		return nil, err //nolint:wrapcheck // its callers drop it or look at its code
	}
	n.learnMembers(resp.GetStatus())
	n.receiveStatus(resp.GetStatus())
	n.gate.VerifyAnswer(resp)
	return resp, nil
}

// Exchange serves the peer service.
func (s *peerServer) Exchange(ctx context.Context, req *peerv1.ExchangeRequest) (*peerv1.ExchangeResponse, error) {
	n, said := s.node, req.GetStatus()
	if said.GetNode() == n.cfg.NodeID {
		return n.gate.AnswerOwnName(said), nil
	}
	if callee := req.GetCallee(); callee != "" && callee != n.cfg.NodeID { // its record is about another replica
		return nil, status.Errorf(codes.FailedPrecondition, "this is %s, not %s", n.cfg.NodeID, callee)
	}
	n.learnMembers(said) // first, because the comparison releases votes that must wait for the new members
	n.gate.VerifyCall(req)
	before, _ := n.peers.Last(said.GetNode())
	n.receiveStatus(said)
	n.gate.Wake(before.Status, said)
	resp := &peerv1.ExchangeResponse{Remembered: n.gate.Remembered(said.GetNode())}
	standing := n.members.Standing(ctx, said.GetNode(), said.GetWaiting())
	resp.Invited, resp.Voter, resp.Removed = standing.Invited, standing.Voter, standing.Removed
	resp.Status = n.ownStatus() // taken last, so that its commit index covers the change that demoted the caller
	return resp, nil
}
