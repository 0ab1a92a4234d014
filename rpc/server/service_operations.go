package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/reconcile"
)

// The last message of an operation is its result; the messages before it are progress.

// Operations are an operator's requests about the layers; *manager.Manager implements them. Synchronize runs on the leader
// only, and so does Reconcile unless it is a dry run.
type Operations interface {
	Synchronize(ctx context.Context, until manager.Head, progress manager.Progress) (cursor.Heads, error)
	Verify(ctx context.Context, progress manager.Progress) (consistency.Report, error)
	Reconcile(ctx context.Context, order reconcile.Order, dryRun bool, progress manager.Progress) (manager.Reconciled, error)
	Replay(ctx context.Context, order manager.ReplayOrder, progress manager.Progress) (manager.Replayed, error)
	RecoverStatus(ctx context.Context, progress manager.Progress) (manager.Recoverable, error)
	MayActivate(ctx context.Context, version uint32) error
	Status() []manager.DutyStatus
}

type operationsService struct {
	pb.UnimplementedOperationsServiceServer
	*Server
}

// requireOperations returns this replica's Operations, or refuses if it has none.
func (o *operationsService) requireOperations() (Operations, error) {
	if o.cfg.Operations == nil {
		return nil, fail(wire.ReasonRefused, "this replica has no layers other than its own state")
	}
	return o.cfg.Operations, nil
}

// progressSender sends an operation's progress. It ignores a failed send, because the stream's context then ends the operation.
func progressSender(send func(*pb.Progress) error) manager.Progress {
	return func(stage string, done, total uint64, text string) {
		_ = send(&pb.Progress{Stage: stage, Done: done, Total: total, Text: text})
	}
}

func (o *operationsService) Synchronize(
	req *pb.SynchronizeRequest, out grpc.ServerStreamingServer[pb.SynchronizeResponse],
) error {
	until, err := parseUntil(req.GetUntil())
	if err != nil {
		return err
	}
	op, err := o.requireOperations()
	if err != nil {
		return err
	}
	if !o.cfg.Cluster.IsLeader() {
		return relay(o.forwarder, pb.NewOperationsServiceClient, pb.OperationsServiceClient.Synchronize, req, out)
	}
	heads, err := op.Synchronize(out.Context(), until, progressSender(func(p *pb.Progress) error {
		return out.Send(&pb.SynchronizeResponse{Progress: p})
	}))
	if err != nil {
		return operationError(err)
	}
	return out.Send(&pb.SynchronizeResponse{Heads: headsProto(heads)})
}

func parseUntil(h pb.Head) (manager.Head, error) {
	switch h {
	case pb.Head_HEAD_UNSPECIFIED, pb.Head_HEAD_COMMITTED:
		return manager.HeadCommitted, nil
	case pb.Head_HEAD_SEALED:
		return manager.HeadSealed, nil
	case pb.Head_HEAD_EXECUTED:
		return manager.HeadExecuted, nil
	case pb.Head_HEAD_ATTESTED:
		return manager.HeadAttested, nil
	case pb.Head_HEAD_PUBLISHED:
		return manager.HeadPublished, nil
	case pb.Head_HEAD_PROVEN:
		return manager.HeadProven, nil
	case pb.Head_HEAD_FINALIZED:
		return manager.HeadFinalized, nil
	case pb.Head_HEAD_APPLIED:
		return "", &wire.FieldError{Field: "until", Problem: "is APPLIED, which every accepted transition has reached; must be SEALED or a later head"}
	default:
		return "", &wire.FieldError{Field: "until", Problem: "is unknown"}
	}
}

// operationError translates the errors of operations for the caller.
func operationError(err error) error {
	_, blocked := errors.AsType[*manager.BlockedError](err)
	_, silent := errors.AsType[*layer1.TransportError](err)
	switch {
	case silent:
		return fail(wire.ReasonUnavailableL1, "%v", err)
	case errors.Is(err, layer1.ErrNoEvent):
		return fail(wire.ReasonUnavailableL1, "%v; the endpoint's logs lag behind its state, or are pruned", err)
	case errors.Is(err, manager.ErrNotLeading):
		return fail(wire.ReasonNotLeader, "%v", err)
	case blocked, errors.Is(err, manager.ErrNotAnchoring), errors.Is(err, manager.ErrReconcileStopped), errors.Is(err, cursor.ErrReconciling),
		errors.Is(err, manager.ErrSuperseded), errors.Is(err, manager.ErrNoCore), errors.Is(err, cursor.ErrOutdatedConsent):
		return fail(wire.ReasonRefused, "%v", err)
	default:
		return err
	}
}

func (o *operationsService) Verify(_ *pb.VerifyRequest, out grpc.ServerStreamingServer[pb.VerifyResponse]) error {
	op, err := o.requireOperations()
	if err != nil {
		return err
	}
	report, err := op.Verify(out.Context(), progressSender(func(p *pb.Progress) error {
		return out.Send(&pb.VerifyResponse{Progress: p})
	}))
	if err != nil {
		return operationError(err)
	}
	result := &pb.VerifyResult{Consistent: !report.Worst().Finding.Stops(), Heads: headsProto(report.Heads), TookMs: report.Took.Milliseconds()}
	for _, v := range report.Verdicts {
		result.Verdicts = append(result.Verdicts, &pb.Verdict{
			Layers: v.Pair.String(), Batch: v.Batch, Kind: pb.VerdictKind(v.Finding), Detail: v.Detail,
			Cause: v.Cause.String(), Fatal: v.Cause.Fatal(),
		})
	}
	if m := o.cfg.Money; m != nil {
		money, solvent := solvencyProto(m.Solvency.Recount(out.Context()))
		result.Solvency, result.Consistent = money, result.GetConsistent() && solvent
	}
	return out.Send(&pb.VerifyResponse{Result: result})
}

func (o *operationsService) Reconcile(req *pb.ReconcileRequest, out grpc.ServerStreamingServer[pb.ReconcileResponse]) error {
	order, err := parseReconcileOrder(out.Context(), req)
	if err != nil {
		return err
	}
	op, err := o.requireOperations()
	if err != nil {
		return err
	}
	if !o.cfg.Cluster.IsLeader() {
		return relay(o.forwarder, pb.NewOperationsServiceClient, pb.OperationsServiceClient.Reconcile, req, out)
	}
	done, err := op.Reconcile(out.Context(), order, req.GetDryRun(), progressSender(func(p *pb.Progress) error {
		return out.Send(&pb.ReconcileResponse{Progress: p})
	}))
	if err != nil {
		return operationError(err)
	}
	return out.Send(&pb.ReconcileResponse{Result: reconciledProto(done)})
}

// parseReconcileOrder reads and checks an operator's command to reconcile.
func parseReconcileOrder(ctx context.Context, req *pb.ReconcileRequest) (reconcile.Order, error) {
	who := cmp.Or(callerOf(ctx).who, "operator")
	order := reconcile.Order{
		Who: who, Reason: req.GetReason(), AcceptForeign: req.GetAcceptForeign(), Reanchor: req.GetReanchor(), To: req.To,
		KeepDisputed: req.GetKeepDisputed(), Consent: req.GetConsent(),
	}
	choices := 0
	for _, chosen := range []bool{order.AcceptForeign, order.Reanchor, order.To != nil} {
		if chosen {
			choices++
		}
	}
	if choices > 1 {
		return order, &wire.FieldError{Field: "to", Problem: "at most one of accept_foreign, reanchor and to can be given"}
	}
	if n := len(order.Reason); n > command.MaxReason {
		return order, &wire.FieldError{Field: "reason", Problem: fmt.Sprintf("has %d bytes; must have at most %d", n, command.MaxReason)}
	}
	return order, checkLength("consent", order.Consent, 0, maxConsent)
}

func reconciledProto(r manager.Reconciled) *pb.ReconcileResult {
	d := r.Decision
	m := &pb.ReconcileResult{
		Verb: pb.ReconcileVerb(d.Verb) + 1, Finding: pb.VerdictKind(d.Finding), FirstBatch: d.First, Reason: d.Reason, Exit: d.Exit,
		Steps: d.Steps, Done: r.Record.Outcome == cursor.Done, Number: r.Record.Number,
		Remedies: remediesProto(d.Remedies), Payout: payoutProto(r.Payout), Rollback: r.Rollback,
	}
	if d.Verb == reconcile.Act {
		m.Action, m.ToBatch = d.Plan.Action.String(), d.Plan.To
		for _, h := range d.Plan.Adopts {
			m.Adopts = append(m.Adopts, hashBytes(h))
		}
	}
	if x := r.Difference; x != nil {
		m.Difference = &pb.StateDifference{Keys: x.Keys, Total: uint64(x.Total), More: x.More}
		for _, k := range x.Ranges {
			m.Difference.Ranges = append(m.Difference.Ranges, &pb.DifferingRange{Kind: k.Kind, First: k.First, Last: k.Last, Count: uint64(k.Count)})
		}
	}
	return m
}

func (o *operationsService) RecoverStatus(
	_ *pb.RecoverStatusRequest, out grpc.ServerStreamingServer[pb.RecoverStatusResponse],
) error {
	op, err := o.requireOperations()
	if err != nil {
		return err
	}
	found, err := op.RecoverStatus(out.Context(), progressSender(func(p *pb.Progress) error {
		return out.Send(&pb.RecoverStatusResponse{Progress: p})
	}))
	if err != nil {
		return operationError(err)
	}
	result := &pb.RecoverStatusResult{
		Finalized: found.Finalized, Committed: found.Committed, Checked: found.Checked, Missing: found.Missing, Alone: found.Alone,
		Start: cmp.Or(found.Start, "none"), Damaged: found.Damaged, UnprovableWithdrawals: found.Unprovable,
		RebuildNeeds: found.FromL1, ExpectedMs: found.Expected.Milliseconds(),
	}
	if r := found.Reconciliation; r != nil {
		result.Reconciliation, result.Outcome, result.Detail = r.Number, r.Outcome.String(), cmp.Or(r.Detail, r.Step)
	}
	return out.Send(&pb.RecoverStatusResponse{Result: result})
}
