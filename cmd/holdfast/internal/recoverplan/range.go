package recoverplan

import (
	"context"
	"errors"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// Span reads the transitions of a period of time. out is the value of --out.
func (f *Flags) Span(ctx context.Context, a *app.App, fromMs, toMs int64, out string) (err error) {
	s, err := f.Open(ctx, a, true)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Close()) }()
	plan, err := recovery.PlanSpan(ctx, s.Config, fromMs, toMs, out)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	if f.Dry {
		failed := plan.Check(ctx)
		dry := plan.DryRun()
		if failed != nil && len(dry.Missing) == 0 {
			return exitcode.WrapRecovery(failed)
		}
		return errors.Join(a.PrintReport(dry, dry.Text), failed)
	}
	plan.Describe = DescribeExecuted
	r, err := plan.Run(ctx)
	if err != nil {
		return exitcode.WrapRecovery(err)
	}
	return a.PrintReport(r, r.Text)
}

// DescribeExecuted gives a transition and its receipt the form of the other commands' JSON.
func DescribeExecuted(h *batch.Header, t *command.Transition, r *state.Receipt) (any, error) {
	m, err := wire.TransitionProto(t)
	if err != nil {
		return nil, err
	}
	return map[string]any{
		"batch": h.Number, "first_time_ms": h.FirstTimeMs, "seal_time_ms": h.SealTimeMs, "sequence": r.Sequence,
		"transition": output.Document(m), "receipt": output.Document(wire.ReceiptProto(r, h.Number, 0)),
	}, nil
}
