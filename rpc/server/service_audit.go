package server

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/archive"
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

// Audit answers from the cursor, or with one block from the archive if the request asks for older entries too.
func (a *auditService) Audit(ctx context.Context, req *pb.AuditRequest) (*pb.AuditResponse, error) {
	cur := a.cfg.Machine.Cursor()
	entries, count, digest := cur.Audit()
	resp := &pb.AuditResponse{Count: count, Digest: hashBytes(digest)}
	if len(entries) > 0 {
		resp.Oldest = entries[0].Number
	}
	if req.GetArchived() {
		entries = slices.DeleteFunc(entries, func(e cursor.AuditEntry) bool { return e.Number <= req.GetAfter() })
		entries = entries[:min(len(entries), cursor.MaxAudit)]
	} else {
		entries = entries[max(0, len(entries)-cursor.MaxAudit):] // more might not fit into a response
	}
	if req.GetArchived() && a.cfg.History != nil && req.GetAfter() < max(resp.GetOldest(), 1)-1 {
		reading, cancel := context.WithTimeout(ctx, beforeDeadline(ctx, a.cfg.CallTimeout))
		defer cancel()
		older, err := archive.ReadAudit(reading, a.cfg.History, cur.Epoch().Lineage, req.GetAfter())
		if err != nil {
			return nil, fail(wire.ReasonRefused, "the audit trail before entry %d: %v", resp.GetOldest(), err)
		}
		if len(older) > 0 && older[0].Number < resp.GetOldest() {
			entries = older
		}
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
