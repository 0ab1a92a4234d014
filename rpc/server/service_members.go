package server

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Only the leader changes the membership, and only the leader hears from every
// member.

// Members is the membership of the cluster; *cluster.Node keeps it.
type Members interface {
	Membership() cluster.Membership
	AddNonvoter(ctx context.Context, id, addr string, seen uint64) (uint64, error)
	Promote(ctx context.Context, id string, seen uint64, force bool, progress func(cluster.CatchUp)) (uint64, error)
	Demote(ctx context.Context, id string, seen uint64, force bool) (uint64, error)
	Remove(ctx context.Context, id string, seen uint64, force bool) (uint64, error)
	Replace(ctx context.Context, r cluster.Replacement, progress func(cluster.CatchUp)) (uint64, error)
}

type membersService struct {
	pb.UnimplementedMembersServiceServer
	*Server
}

// memberError translates the errors of membership changes for the caller.
func memberError(err error) error {
	if errors.Is(err, cluster.ErrMembership) || errors.Is(err, cluster.ErrIncomplete) {
		return &RefusedError{Err: err}
	}
	return err
}

// ListMembers implements pb.MembersServiceServer.
func (m *membersService) ListMembers(ctx context.Context, req *pb.ListMembersRequest) (*pb.ListMembersResponse, error) {
	if leader, _ := m.cfg.Cluster.Leader(); !m.cfg.Cluster.IsLeader() && leader != "" && leader != m.cfg.NodeID {
		return forward(ctx, m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.ListMembers, req)
	}
	return membershipProto(m.cfg.Cluster.Membership()), nil
}

func membershipProto(seen cluster.Membership) *pb.ListMembersResponse {
	for i := range seen.Members { // the others may have a leader that cannot reach this replica
		if self := &seen.Members[i]; seen.Leader == "" && self.ID == seen.Observer && self.Healthy {
			self.Healthy, self.Problem = false, "hears from no leader"
		}
	}
	voters, healthy := seen.Voters()
	resp := &pb.ListMembersResponse{
		ConfigurationIndex: seen.Index, Leader: seen.Leader, Term: seen.Term, CommitIndex: seen.CommitIndex, Observer: seen.Observer,
		Voters: uint32(voters), HealthyVoters: uint32(healthy), FailureTolerance: uint32(seen.Tolerance()),
	}
	for i := range seen.Members {
		resp.Members = append(resp.Members, memberProto(&seen.Members[i]))
	}
	return resp
}

func memberProto(s *cluster.Member) *pb.Member {
	m := &pb.Member{
		Id: s.ID, Address: s.Addr, RpcAddress: s.RPCAddr, Voter: s.Voter, Leader: s.Leader, Healthy: s.Healthy, Problem: s.Problem,
		LastContactMs: -1, Term: s.Term, LastIndex: s.LastIndex, AppliedIndex: s.AppliedIndex, Lag: s.Lag,
		LastWriteUs: uint64(s.LastWrite / time.Microsecond), Installing: s.Installing, Version: s.Version,
		HttpAddress: s.HTTPAddr,
	}
	if s.Heard {
		m.LastContactMs = s.SinceContact.Milliseconds()
	}
	return m
}

// maxMemberName is the longest name that the handshake between replicas can carry, in bytes.
const maxMemberName = 255

func checkMemberName(id string) error { return checkLength("id", id, 1, maxMemberName) }

// memberNamePattern is the form that a replica's configuration demands of node.id.
var memberNamePattern = regexp.MustCompile(`^[a-z0-9]([a-z0-9.-]{0,61}[a-z0-9])?$`)

func checkNewMemberName(field, id string) error {
	if !memberNamePattern.MatchString(id) {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("is %q; must be 1 to 63 of a-z, 0-9, '-' and '.', beginning and ending with a letter or digit", id)}
	}
	return nil
}

func checkMemberAddress(field, addr string) error {
	if host, port, err := net.SplitHostPort(addr); err != nil || host == "" || port == "" || !isText(addr) {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("%q is not host:port", addr)}
	}
	return nil
}

// AddMember implements pb.MembersServiceServer.
func (m *membersService) AddMember(ctx context.Context, req *pb.AddMemberRequest) (*pb.AddMemberResponse, error) {
	if err := checkNewMemberName("id", req.GetId()); err != nil {
		return nil, err
	}
	if err := checkMemberAddress("address", req.GetAddress()); err != nil {
		return nil, err
	}
	if !m.cfg.Cluster.IsLeader() {
		return forward(ctx, m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.AddMember, req)
	}
	index, err := m.cfg.Cluster.AddNonvoter(ctx, req.GetId(), req.GetAddress(), req.GetConfigurationIndex())
	if err != nil {
		return nil, memberError(err)
	}
	return &pb.AddMemberResponse{ConfigurationIndex: index}, nil
}

// DemoteMember implements pb.MembersServiceServer.
func (m *membersService) DemoteMember(ctx context.Context, req *pb.DemoteMemberRequest) (*pb.DemoteMemberResponse, error) {
	if err := checkMemberName(req.GetId()); err != nil {
		return nil, err
	}
	if !m.cfg.Cluster.IsLeader() {
		return forward(ctx, m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.DemoteMember, req)
	}
	index, err := m.cfg.Cluster.Demote(ctx, req.GetId(), req.GetConfigurationIndex(), req.GetForce())
	if err != nil {
		return nil, memberError(err)
	}
	return &pb.DemoteMemberResponse{ConfigurationIndex: index}, nil
}

// RemoveMember implements pb.MembersServiceServer.
func (m *membersService) RemoveMember(ctx context.Context, req *pb.RemoveMemberRequest) (*pb.RemoveMemberResponse, error) {
	if err := checkMemberName(req.GetId()); err != nil {
		return nil, err
	}
	if !m.cfg.Cluster.IsLeader() {
		return forward(ctx, m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.RemoveMember, req)
	}
	index, err := m.cfg.Cluster.Remove(ctx, req.GetId(), req.GetConfigurationIndex(), req.GetForce())
	if err != nil {
		return nil, memberError(err)
	}
	return &pb.RemoveMemberResponse{ConfigurationIndex: index}, nil
}

// PromoteMember implements pb.MembersServiceServer.
func (m *membersService) PromoteMember(
	req *pb.PromoteMemberRequest, out grpc.ServerStreamingServer[pb.PromoteMemberResponse],
) error {
	if err := checkMemberName(req.GetId()); err != nil {
		return err
	}
	if !m.cfg.Cluster.IsLeader() {
		return relay(m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.PromoteMember, req, out)
	}
	index, err := m.cfg.Cluster.Promote(out.Context(), req.GetId(), req.GetConfigurationIndex(), req.GetForce(), catchUpSender(req.GetId(), func(c *pb.CatchUp) error {
		return out.Send(&pb.PromoteMemberResponse{Progress: c})
	}))
	if err != nil {
		return memberError(err)
	}
	return out.Send(&pb.PromoteMemberResponse{ConfigurationIndex: index})
}

// ReplaceMember implements pb.MembersServiceServer.
func (m *membersService) ReplaceMember(
	req *pb.ReplaceMemberRequest, out grpc.ServerStreamingServer[pb.ReplaceMemberResponse],
) error {
	if err := checkMemberName(req.GetId()); err != nil {
		return err
	}
	next := req.GetId()
	if req.GetNewId() != "" {
		next = req.GetNewId()
		if err := checkNewMemberName("new_id", next); err != nil {
			return err
		}
	}
	if next != req.GetId() || req.GetNewAddress() != "" {
		if err := checkMemberAddress("new_address", req.GetNewAddress()); err != nil {
			return err
		}
	}
	if !m.cfg.Cluster.IsLeader() {
		return relay(m.forwarder, pb.NewMembersServiceClient, pb.MembersServiceClient.ReplaceMember, req, out)
	}
	index, err := m.cfg.Cluster.Replace(out.Context(), cluster.Replacement{
		ID: req.GetId(), NewID: req.GetNewId(), NewAddr: req.GetNewAddress(), Seen: req.GetConfigurationIndex(), Force: req.GetForce(),
	}, catchUpSender(next, func(c *pb.CatchUp) error { return out.Send(&pb.ReplaceMemberResponse{Progress: c}) }))
	if err != nil {
		return memberError(err)
	}
	return out.Send(&pb.ReplaceMemberResponse{ConfigurationIndex: index})
}

// catchUpSender sends progress when it has changed. It ignores a failed send, because
// the stream's context then ends the operation.
func catchUpSender(id string, send func(*pb.CatchUp) error) func(cluster.CatchUp) {
	var told cluster.CatchUp
	first := true
	return func(c cluster.CatchUp) {
		if !first && c == told {
			return
		}
		told, first = c, false
		p := &pb.CatchUp{AppliedIndex: c.Applied, TargetIndex: c.Target, Installing: c.Installing}
		switch {
		case !c.Heard:
			p.Text = fmt.Sprintf("waiting to hear from %s: start it with an empty data directory and raft.join: true", id)
		case c.Installing:
			p.Text = id + " installs a snapshot"
		default:
			p.Text = fmt.Sprintf("%s has applied %d of %d", id, c.Applied, max(c.Target, c.Applied))
		}
		_ = send(p)
	}
}
