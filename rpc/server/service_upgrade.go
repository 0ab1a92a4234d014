package server

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// An activation stops every member whose program is older. So the leader proposes it only if it knows the version of every
// member, and each is new enough.

type upgradeService struct {
	pb.UnimplementedUpgradeServiceServer
	*Server
}

// Versions implements pb.UpgradeServiceServer.
func (u *upgradeService) Versions(context.Context, *pb.VersionsRequest) (*pb.VersionsResponse, error) {
	s := u.cfg.Machine.Status()
	resp := &pb.VersionsResponse{
		Id: u.cfg.NodeID, Version: fsm.Version, Programs: zkvm.Versions(), MinimumVersion: s.MinVersion,
		ProgramVersion: s.ProgramVersion, OpenBatch: s.Open.Number,
	}
	for _, a := range s.Activations {
		resp.Activations = append(resp.Activations, activationProto(a))
	}
	return resp, nil
}

func activationProto(a command.Activate) *pb.Activation {
	return &pb.Activation{ProgramVersion: a.ProgramVersion, AtBatch: a.AtBatch, MinimumVersion: a.MinVersion}
}

// Activate implements pb.UpgradeServiceServer.
func (u *upgradeService) Activate(ctx context.Context, req *pb.ActivateRequest) (*pb.ActivateResponse, error) {
	if !u.cfg.Cluster.IsLeader() {
		return forward(ctx, u.forwarder, pb.NewUpgradeServiceClient, pb.UpgradeServiceClient.Activate, req)
	}
	s := u.cfg.Machine.Status()
	if err := cmp.Or(checkNotLower("program_version", req.GetProgramVersion(), s.ProgramVersion),
		checkNotLower("minimum_version", req.GetMinimumVersion(), s.MinVersion)); err != nil {
		return nil, err
	}
	at := cmp.Or(req.GetAtBatch(), s.Open.Number+1)
	if req.GetAtBatch() == 0 && req.GetProgramVersion() > s.ProgramVersion && s.Open.Transitions == 0 {
		at = s.Open.Number // an idle cluster would otherwise never reach the new version
	}
	a := s.Activation(cmp.Or(req.GetMinimumVersion(), fsm.Version), at, u.cfg.Cluster.TimeMs())
	if req.GetProgramVersion() != 0 { // otherwise the scheduled program version stays
		a.ProgramVersion, a.AtBatch = req.GetProgramVersion(), at
	}
	if err := checkMemberVersions(u.cfg.Cluster.Membership(), a.MinVersion); err != nil {
		return nil, err
	}
	if req.GetProgramVersion() != 0 && a.ProgramVersion != s.ProgramVersion {
		if err := u.mayExecute(ctx, a); err != nil {
			return nil, err
		}
	}
	for {
		_, err := propose(ctx, u.cfg.Cluster, command.TypeActivate, a.Append(nil))
		if err == nil {
			return &pb.ActivateResponse{Activation: activationProto(a)}, nil
		}
		// The caller named no batch, and the one that was chosen has begun meanwhile: take the next one.
		next := u.cfg.Machine.Status().Open.Number + 1
		if req.GetAtBatch() != 0 || next <= a.AtBatch || reasonOf(err) != wire.ReasonRefused {
			return nil, err
		}
		a.AtBatch = next
	}
}

// checkNotLower refuses a named version below the one in use. 0 names none.
func checkNotLower(field string, named, inUse uint32) error {
	if named == 0 || named >= inUse {
		return nil
	}
	return &wire.FieldError{Field: field, Problem: fmt.Sprintf(
		"is %d, but the cluster has %d already, and versions never fall; leave it out", named, inUse)}
}

// mayExecute checks that a new program version can come into use. The leader's program must contain it, so the minimum
// version must be the leader's own, and L1 must verify it. For program 2 any minimum version is enough, because
// every build of fsm.BaseVersion contains it.
func (u *upgradeService) mayExecute(ctx context.Context, a command.Activate) error {
	if a.MinVersion != fsm.Version && a.ProgramVersion > 2 {
		return &wire.FieldError{Field: "minimum_version", Problem: fmt.Sprintf("is %d; with a new program version it must be the leader's own, %d: older programs cannot execute it", a.MinVersion, fsm.Version)}
	}
	op, err := (&operationsService{Server: u.Server}).requireOperations()
	if err != nil {
		return err
	}
	if err = op.MayActivate(ctx, a.ProgramVersion); err != nil {
		return refused(err)
	}
	return nil
}

// checkMemberVersions refuses a minimum version unless every member is known to have reached it.
func checkMemberVersions(m cluster.Membership, minimum uint32) error {
	var behind []string
	for i := range m.Members {
		switch s := &m.Members[i]; {
		case !s.Healthy:
			behind = append(behind, s.ID+" ("+s.Problem+")")
		case s.Version < minimum:
			behind = append(behind, fmt.Sprintf("%s (version %d)", s.ID, s.Version))
		}
	}
	if len(behind) > 0 {
		return fail(wire.ReasonRefused, "a minimum version of %d would stop members that are older or not heard of: %s; upgrade them first, or remove them from the cluster",
			minimum, strings.Join(behind, ", "))
	}
	return nil
}
