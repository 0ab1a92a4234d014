package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// halts returns the halts as text and as values. Every view of halts shows one of the two.
func (a *adminService) halts() (texts []string, values []*pb.ActiveHalt) {
	cur := a.cfg.Machine.Cursor()
	for _, h := range remedy.Causes(cur) {
		value := haltProto(cur, h)
		value.TakesCancels = h.Scope == command.ScopeIntake && a.cfg.Machine.Status().TakesCancels
		texts, values = append(texts, haltText(&h)), append(values, value)
	}
	return texts, values
}

func haltProto(cur *cursor.Cursor, h cursor.HaltRecord) *pb.ActiveHalt {
	return &pb.ActiveHalt{
		Scope: pb.HaltScope(h.Scope), Cause: h.Kind.String(), Reason: h.Reason, Batch: h.Batch,
		Disputed: cur.Disputes(h), Remedies: remediesProto(remedy.Of(cur, h)), Exit: remedy.Exit(cur, h),
	}
}

func remediesProto(remedies []remedy.Remedy) (out []*pb.Remedy) {
	for _, r := range remedies {
		out = append(out, &pb.Remedy{Text: r.Text, Commands: r.Commands, Recovers: r.Recovers})
	}
	return out
}

func haltText(h *cursor.HaltRecord) string {
	return scopeName(h.Scope) + " halted: " + h.Reason + "; exit: " + h.Exit
}

// maxHaltReason is the most bytes that an operator may give as a reason.
const maxHaltReason = 512

func (a *adminService) Halt(ctx context.Context, req *pb.HaltRequest) (*pb.HaltResponse, error) {
	scope, err := parseScope(req.GetScope(), req.GetReason(), maxHaltReason)
	if err != nil {
		return nil, err
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.Halt, req)
	}
	halt := cursor.OperatorHalt(scope, req.GetReason(), a.cfg.Cluster.TimeMs())
	r, err := propose(ctx, a.cfg.Cluster, command.TypeCursor, cursor.Append(nil, halt))
	if err != nil {
		return nil, err
	}
	made := func(h cursor.HaltRecord) bool { return h.Scope == scope && h.Index == r.Index }
	texts, _ := a.halts()
	return &pb.HaltResponse{
		Halted: slices.ContainsFunc(a.cfg.Machine.Cursor().Halts(), made), Position: positionProto(r.Position),
		Halts: texts,
	}, nil
}

func (a *adminService) Resume(ctx context.Context, req *pb.ResumeRequest) (*pb.ResumeResponse, error) {
	scope, err := parseScope(req.GetScope(), req.GetReason(), command.MaxReason)
	if err != nil {
		return nil, err
	}
	// The cause is filled in before the request is forwarded, because a leader of 0.5.0 ends every halt without one.
	req.Cause = cmp.Or(req.GetCause(), cursor.HaltOperator.String())
	causes, err := parseCauses(req.GetCause())
	if err = cmp.Or(err, checkLength("consent", req.GetConsent(), 0, maxConsent)); err != nil {
		return nil, err
	}
	if !a.cfg.Cluster.IsLeader() {
		return forward(ctx, a.forwarder, pb.NewAdminServiceClient, pb.AdminServiceClient.Resume, req)
	}
	// The answer lists the halts that this replica knows, so it must know all that were committed before the call.
	if _, err = a.cfg.Cluster.ReadBarrier(ctx); err != nil {
		return nil, err
	}
	cur := a.cfg.Machine.Cursor()
	ending, err := remedy.HaltsToEnd(cur, scope, causes)
	if err != nil {
		return nil, refused(err)
	}
	resp := &pb.ResumeResponse{Position: positionProto(a.cfg.Machine.Position())}
	if len(ending) > 0 {
		if err = a.endHalts(ctx, cur, ending, req, resp); err != nil {
			return nil, err
		}
	}
	resp.Halts, _ = a.halts()
	return resp, nil
}

// endHalts ends the halts, unless that needs a consent which the request lacks, and fills in the answer.
func (a *adminService) endHalts(
	ctx context.Context, cur *cursor.Cursor, ending []cursor.HaltRecord, req *pb.ResumeRequest, resp *pb.ResumeResponse,
) error {
	events, payout, err := a.resumeEvents(cur, ending, req)
	if resp.Payout = payoutProto(payout); err != nil || len(events) == 0 {
		return err
	}
	for _, event := range events {
		r, err := a.cfg.Cluster.Propose(ctx, command.TypeCursor, cursor.Append(nil, event))
		if err != nil {
			return err
		}
		if resp.Position = positionProto(r.Position); errors.Is(r.Err, cursor.ErrNothingHalted) {
			resp.Payout = nil
			return nil
		}
		if r.Err != nil {
			return refused(r.Err)
		}
	}
	resp.Resumed = true
	for _, h := range ending {
		resp.Ended = append(resp.Ended, haltProto(cur, h))
	}
	return nil
}

// parseCauses reads the causes of a Resume call, which commas separate.
func parseCauses(text string) (causes []cursor.HaltKind, _ error) {
	kinds := cursor.HaltKinds()
	for name := range strings.SplitSeq(text, ",") {
		at := slices.IndexFunc(kinds, func(k cursor.HaltKind) bool { return k.String() == name })
		if at < 0 {
			return nil, &wire.FieldError{Field: "cause", Problem: fmt.Sprintf("must be one of %v", kinds)}
		}
		causes = append(causes, kinds[at])
	}
	return causes, nil
}

// parseScope checks the scope and the reason of a Halt or Resume call.
func parseScope(s pb.HaltScope, reason string, most int) (scope command.Scope, err error) {
	switch s {
	case pb.HaltScope_HALT_SCOPE_INTAKE:
		scope = command.ScopeIntake
	case pb.HaltScope_HALT_SCOPE_ANCHORING:
		scope = command.ScopeAnchoring
	case pb.HaltScope_HALT_SCOPE_UNSPECIFIED:
		return 0, &wire.FieldError{Field: "scope", Problem: "must be given"}
	default:
		return 0, &wire.FieldError{Field: "scope", Problem: "is unknown"}
	}
	return scope, checkLength("reason", reason, 1, most)
}

func scopeName(s command.Scope) string {
	switch s {
	case command.ScopeIntake:
		return "intake"
	case command.ScopeAnchoring:
		return "anchoring"
	default:
		return "intake and anchoring"
	}
}
