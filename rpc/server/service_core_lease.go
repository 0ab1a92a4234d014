package server

import (
	"cmp"
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The state machine alone decides who holds the lease (fsm/lease.go). Its commands go to Raft beside the submissions,
// so a halt of intake or an overload does not delay them.

// Terms of a lease whose request names none.
const (
	defaultLeaseMs = 2000
	defaultGraceMs = 10_000
)

func (c *coreService) Lead(ctx context.Context, req *pb.LeadRequest) (*pb.LeadResponse, error) {
	terms, err := leaseTerms(req)
	if err = cmp.Or(checkNonce(req.GetNonce()), err, checkRefusal(req.GetRefuseUsedIdsMs())); err != nil {
		return nil, err
	}
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewCoreServiceClient, pb.CoreServiceClient.Lead, req)
	}
	lead := command.Lead{
		ExpectedEpoch: req.GetExpectedEpoch(), TakeOver: req.GetTakeOver(), Nonce: [16]byte(req.GetNonce()),
		Owner: terms.Holder, Terms: terms, RefuseUsedMs: req.GetRefuseUsedIdsMs(), TimeMs: c.cfg.Cluster.TimeMs(),
	}
	if from := callerOf(ctx); from.proven {
		lead.Owner = from.who
	}
	r, err := propose(ctx, c.cfg.Cluster, command.TypeLead, lead.Append(nil))
	if err != nil {
		return nil, err
	}
	start := &r.Lease.Start
	return &pb.LeadResponse{
		Lease: leaseProto(r.Lease), Session: r.Lease.Session,
		MaxInFlight: c.cfg.Machine.Status().Limits.SessionInFlight,
		Mark:        streamMark(r.Lineage, start), Checksums: wire.Checksums(start.Checksums), Leader: c.cfg.NodeID,
	}, nil
}

// leaseTerms checks the terms of a request, and fills in the defaults. The log must get no others: they would not
// decode.
func leaseTerms(req *pb.LeadRequest) (command.LeaseTerms, error) {
	t := command.LeaseTerms{
		Holder: req.GetHolder(), Switch: command.DeadMansSwitch(req.GetDeadMansSwitch()), Protocol: command.Protocol2,
		DurationMs: cmp.Or(req.GetDurationMs(), defaultLeaseMs), GraceMs: cmp.Or(req.GetGraceMs(), defaultGraceMs),
	}
	if req.GetMode() == pb.CoreMode_CORE_MODE_CHECKED {
		t.Mode = command.Checked
	}
	return t, cmp.Or(
		checkCoreName("holder", t.Holder),
		checkRange("mode", req.GetMode(), 0, pb.CoreMode_CORE_MODE_CHECKED),
		checkRange("duration_ms", t.DurationMs, command.MinLeaseMs, command.MaxLeaseMs),
		checkRange("dead_mans_switch", req.GetDeadMansSwitch(), 0, pb.DeadMansSwitch_DEAD_MANS_SWITCH_CANCEL_ALL),
		checkRange("grace_ms", t.GraceMs, 0, command.MaxGraceMs),
		checkProtocol(req.GetProtocol()),
	)
}

// checkProtocol refuses a holder that implements only the first protocol, under which anybody's exit request ends a
// lease in checked mode.
func checkProtocol(newest uint32) error {
	if newest < command.Protocol2 {
		return &wire.FieldError{Field: "protocol", Problem: fmt.Sprintf("is %d; must be 2, with which a holder in "+
			"checked mode applies the stream's policy and calls Credit for exit requests", newest)}
	}
	return nil
}

func checkRange[T ~int32 | ~int64](field string, v, least, most T) error {
	if v < least || v > most {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("is %d; must be %d to %d", v, least, most)}
	}
	return nil
}

func (c *coreService) Renew(ctx context.Context, req *pb.RenewRequest) (*pb.RenewResponse, error) {
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewCoreServiceClient, pb.CoreServiceClient.Renew, req)
	}
	change := command.LeaseChange{Action: command.LeaseRenew, Session: req.GetSession()}
	if _, err := c.changeOwnLease(ctx, change); err != nil {
		return nil, err
	}
	return &pb.RenewResponse{Leader: c.cfg.NodeID}, nil
}

func (c *coreService) Resign(ctx context.Context, req *pb.ResignRequest) (*pb.ResignResponse, error) {
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewCoreServiceClient, pb.CoreServiceClient.Resign, req)
	}
	change := command.LeaseChange{Action: command.LeaseResign, Session: req.GetSession()}
	if _, err := c.changeOwnLease(ctx, change); err != nil {
		return nil, err
	}
	return &pb.ResignResponse{Leader: c.cfg.NodeID}, nil
}

// changeOwnLease proposes an action of a lease's holder.
func (c *coreService) changeOwnLease(ctx context.Context, change command.LeaseChange) (*fsm.Result, error) {
	if _, owner := session.Split(change.Session); owner == 0 {
		return nil, &wire.FieldError{Field: "session", Problem: "must be the value that Lead returned"}
	}
	if err := c.checkOwner(ctx, change.Session); err != nil {
		return nil, err
	}
	change.TimeMs = c.cfg.Cluster.TimeMs()
	return propose(ctx, c.cfg.Cluster, command.TypeLeaseChange, change.Append(nil))
}

func (c *coreService) Release(ctx context.Context, req *pb.ReleaseRequest) (*pb.ReleaseResponse, error) {
	if err := checkLength("reason", req.GetReason(), 1, maxHaltReason); err != nil {
		return nil, err
	}
	if !c.cfg.Cluster.IsLeader() {
		return forward(ctx, c.forwarder, pb.NewCoreServiceClient, pb.CoreServiceClient.Release, req)
	}
	change := command.LeaseChange{Action: command.LeaseRelease, TimeMs: c.cfg.Cluster.TimeMs()}
	r, err := propose(ctx, c.cfg.Cluster, command.TypeLeaseChange, change.Append(nil))
	if err != nil {
		return nil, err
	}
	return &pb.ReleaseResponse{Lease: leaseProto(r.Lease), Leader: c.cfg.NodeID}, nil
}

func (c *coreService) GetLease(ctx context.Context, req *pb.GetLeaseRequest) (*pb.GetLeaseResponse, error) {
	var resp *pb.GetLeaseResponse
	err := c.reader.readOpen(ctx, req.GetRead(), func(r *fsm.Reader) error {
		status, end := r.Status(), r.StreamEnd()
		resp = &pb.GetLeaseResponse{
			Lease: leaseProto(&status.Lease), Mark: streamMark(status.Lineage, &end),
			Checksums: wire.Checksums(end.Checksums), Position: positionProto(status.Position),
		}
		return nil
	})
	return resp, err
}

func leaseProto(l *fsm.Lease) *pb.Lease {
	m := &pb.Lease{
		Epoch: l.Epoch, State: pb.LeaseState(l.State + 1), Holder: l.Holder, DurationMs: l.DurationMs,
		DeadMansSwitch: pb.DeadMansSwitch(l.Switch), GraceMs: l.GraceMs,
		EndCause: string(l.Cause), EndDetail: l.Detail, SinceMs: l.SinceMs, Protocol: uint32(l.Protocol),
	}
	if l.Epoch > 0 {
		m.Mode = pb.CoreMode(l.Mode + 1)
	}
	return m
}

func streamMark(lineage [16]byte, end *fsm.StreamEnd) *pb.StreamMark {
	return &pb.StreamMark{Lineage: lineage[:], Rollbacks: end.Rollbacks, Sequence: end.Sequence, Batch: end.Batch}
}
