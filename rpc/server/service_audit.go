package server

import (
	"cmp"
	"context"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// auditService serves the audit trail.
type auditService struct {
	pb.UnimplementedAuditServiceServer
	*Server
}

// RecordAction records a call that another replica received.
func (a *auditService) RecordAction(ctx context.Context, req *pb.RecordActionRequest) (*pb.RecordActionResponse, error) {
	if err := cmp.Or(
		checkLength("who", req.GetWho(), 1, cursor.MaxWho),
		checkLength("method", req.GetMethod(), 1, cursor.MaxMethod),
		checkLength("subject", req.GetSubject(), 0, cursor.MaxSubject),
	); err != nil {
		return nil, err
	}
	action := cursor.OperatorAction{Who: req.GetWho(), Method: req.GetMethod(), Subject: req.GetSubject()}
	index, err := a.trail.recordHere(ctx, action)
	if err != nil {
		return nil, err
	}
	return &pb.RecordActionResponse{Index: index}, nil
}

// RecordOutcome records how a call ended.
func (a *auditService) RecordOutcome(ctx context.Context, req *pb.RecordOutcomeRequest) (*pb.RecordOutcomeResponse, error) {
	if err := a.trail.recordOutcomeHere(ctx, req); err != nil {
		return nil, err
	}
	return &pb.RecordOutcomeResponse{}, nil
}

func (a *auditService) Audit(_ context.Context, req *pb.AuditRequest) (*pb.AuditResponse, error) {
	entries, count, digest := a.cfg.Machine.Cursor().Audit()
	resp := &pb.AuditResponse{Count: count, Digest: hashBytes(digest)}
	if len(entries) > 0 {
		resp.Oldest = entries[0].Number
	}
	for i := range entries {
		e := &entries[i]
		if e.Number <= req.GetAfter() {
			continue
		}
		if limit := req.GetLimit(); limit > 0 && len(resp.GetEntries()) >= int(limit) {
			break
		}
		resp.Entries = append(resp.Entries, &pb.AuditEntry{
			Number: e.Number, Index: e.Index, TimeMs: e.TimeMs, Kind: e.Kind.String(), Batch: e.Batch, Subject: e.Subject, Detail: e.Detail,
		})
	}
	return resp, nil
}
