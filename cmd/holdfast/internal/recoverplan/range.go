package recoverplan

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/exactjson"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// Span exports a period of history.
func (f *Flags) Span(ctx context.Context, a *app.App, span recovery.Span) (err error) {
	s, err := f.Open(ctx, a, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	span.Export.AppendLine = NewHistoryLines().Append
	plan, err := recovery.PlanSpan(ctx, s.Config, span)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	var report *recovery.SpanReport
	if f.Dry {
		if err = plan.Check(ctx); err == nil || len(plan.Report.Missing) > 0 || errors.Is(err, recovery.ErrIncomplete) {
			report = plan.DryRun()
		}
	} else {
		report, err = plan.Run(ctx)
	}
	if report == nil {
		return exitcode.WrapRecovery(err)
	}
	return errors.Join(a.PrintReport(report, report.Text), err)
}

// HistoryLines encodes the lines of history.jsonl, with transitions and receipts as in the other commands' JSON.
type HistoryLines struct{ transitions, receipts *output.DocumentEncoder }

// NewHistoryLines returns an encoder for one goroutine.
func NewHistoryLines() HistoryLines {
	return HistoryLines{
		transitions: output.NewDocumentEncoder("transition", (&pb.Transition{}).ProtoReflect().Descriptor()),
		receipts:    output.NewDocumentEncoder("receipt", (&pb.Receipt{}).ProtoReflect().Descriptor()),
	}
}

// Append appends the line of a transition, without its end.
func (l HistoryLines) Append(
	dst []byte, h *batch.Header, timeMs int64, t *command.Transition, r *state.Receipt,
) ([]byte, error) {
	m, err := wire.TransitionProto(t)
	if err != nil {
		return dst, err
	}
	dst = exactjson.AppendUint(append(dst, `{"batch":`...), h.Number, true)
	dst = exactjson.AppendInt(append(dst, `,"first_time_ms":`...), h.FirstTimeMs, true)
	dst = l.receipts.Append(append(dst, `,"receipt":`...), wire.ReceiptProto(r, h.Number, timeMs).ProtoReflect())
	dst = exactjson.AppendInt(append(dst, `,"seal_time_ms":`...), h.SealTimeMs, true)
	dst = exactjson.AppendUint(append(dst, `,"sequence":`...), r.Sequence, true)
	return append(l.transitions.Append(append(dst, `,"transition":`...), m.ProtoReflect()), '}'), nil
}
