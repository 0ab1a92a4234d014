package duty

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"
)

const (
	// hangLimit is longer than any healthy step takes, unless its loop is Long.
	hangLimit         = time.Hour
	hangCheckInterval = time.Minute
)

// errHung is the cause with which the context of a step ends at hangLimit.
var errHung = errors.New("the step was cancelled after an hour")

// Watch cancels a step that hangs, which then fails and is retried. That ends any wait for another system, which would
// hang the next leader too. Only if the step ignores it, Watch hands leadership over, and tries again as long as the
// step hangs. The process then exits (cluster.ErrDutyWedged).
func (r *Runner) Watch(ctx context.Context, yield func(ctx context.Context, why string) error) {
	cancelled := map[string]time.Time{} // by loop: when the step began
	for {
		Pause(ctx, hangCheckInterval, nil)
		if ctx.Err() != nil {
			return
		}
		for _, s := range r.Statuses() {
			cancel, watched := r.cancels.Load(s.Name)
			if !watched || s.Step.IsZero() || time.Since(s.Step) < hangLimit {
				continue
			}
			if !cancelled[s.Name].Equal(s.Step) {
				cancelled[s.Name] = s.Step
				cancel.(context.CancelCauseFunc)(errHung)
				continue
			}
			why := fmt.Sprintf("a step of duty %s has not returned for %v", s.Name, time.Since(s.Step).Round(time.Second))
			if err := yield(ctx, why); err != nil && ctx.Err() == nil {
				r.log.ErrorContext(ctx, "duty hangs and no other replica can lead", slog.String("duty", s.Name), slog.Any("error", err))
			}
		}
	}
}
