package duty

import (
	"context"
	"fmt"
	"log/slog"
	"time"
)

const (
	// hangLimit is longer than any healthy step takes. The longest one writes a checkpoint of a large state.
	hangLimit         = time.Hour
	hangCheckInterval = time.Minute
)

// Watch hands leadership over when a step hangs, and tries again as long as it hangs. The handover ends the step's
// context. If the step ignores that, the process exits (cluster.ErrDutyWedged).
func (r *Runner) Watch(ctx context.Context, yield func(ctx context.Context, why string) error) {
	for {
		Pause(ctx, hangCheckInterval, nil)
		if ctx.Err() != nil {
			return
		}
		for _, s := range r.Statuses() {
			if s.Step.IsZero() || time.Since(s.Step) < hangLimit {
				continue
			}
			why := fmt.Sprintf("a step of duty %s has not returned for %v", s.Name, time.Since(s.Step).Round(time.Second))
			if err := yield(ctx, why); err != nil && ctx.Err() == nil {
				r.log.ErrorContext(ctx, "duty hangs and no other replica can lead", slog.String("duty", s.Name), slog.Any("error", err))
			}
		}
	}
}
