package duty

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// yieldRecorder is a cluster that hands over at the second request.
type yieldRecorder struct {
	asked []time.Duration // since began
	began time.Time
	hand  context.CancelFunc
}

func (y *yieldRecorder) Yield(context.Context, string) error {
	y.asked = append(y.asked, time.Since(y.began))
	if len(y.asked) < 2 {
		return errors.New("no other replica")
	}
	y.hand()
	return nil
}

// A leader with a step that ignores its context hands over, and tries again if it cannot. Steps that return are left
// alone, however slow they are.
func TestWedgedStepHandsOver(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		leading := ctx
		y := &yieldRecorder{began: time.Now(), hand: cancel}
		b := NewRunner(slog.New(slog.DiscardHandler))
		go b.Run(ctx, Loop{Name: "checkpoint", Step: func(ctx context.Context) (bool, error) {
			Pause(ctx, hangLimit*9/10, nil)
			return true, nil
		}})
		const healthy = 5 * hangLimit
		go b.Run(ctx, Loop{Name: "anchor", Step: func(ctx context.Context) (bool, error) {
			if time.Since(y.began) < healthy {
				Pause(ctx, time.Minute, nil)
				return true, nil
			}
			<-leading.Done() // it ignores its own context
			return false, nil
		}})
		b.Watch(ctx, y.Yield)
		if len(y.asked) != 2 || y.asked[0] < healthy+hangLimit || y.asked[0] > healthy+hangLimit+3*hangCheckInterval {
			t.Errorf("asked to hand over after %v, the step hangs from %v on", y.asked, healthy)
		}
	})
}

// A step that waits for another system is cancelled and retried, and the leader stays. A long loop is left alone.
func TestHungStepIsRetried(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 5*hangLimit/2)
		defer cancel()
		y := &yieldRecorder{began: time.Now(), hand: cancel}
		b := NewRunner(slog.New(slog.DiscardHandler))
		hang := func(ctx context.Context) (bool, error) { <-ctx.Done(); return false, ctx.Err() }
		go b.Run(ctx, Loop{Name: "checkpoint", Long: true, Step: hang})
		go b.Run(ctx, Loop{Name: "follow", Step: hang})
		b.Watch(ctx, y.Yield)
		s := b.Statuses()
		if len(y.asked) != 0 || s[0].Failures != 0 || s[1].Failures != 2 || !errors.Is(s[1].Err, errHung) {
			t.Errorf("asked to hand over after %v; %+v", y.asked, s)
		}
	})
}
