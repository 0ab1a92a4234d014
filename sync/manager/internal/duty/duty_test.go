package duty

import (
	"context"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"
)

// However long an outage lasts, a duty with a limit continues within that limit, and one
// that fails never runs without a pause.
func TestDutiesContinueSoonAfterTheLongestOutage(t *testing.T) {
	const poll = time.Second
	cases := []struct{ limit, outage, want time.Duration }{
		{poll, time.Hour, poll},
		{0, time.Hour, maxDelay},
		{10 * time.Millisecond, time.Minute, 10 * time.Millisecond},
	}
	for _, c := range cases {
		t.Run(c.limit.String(), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				b := NewRunner(slog.New(slog.DiscardHandler))
				ctx, cancel := context.WithCancel(t.Context())
				began, last := time.Now(), time.Now()
				returned := began.Add(c.outage)
				calls := 0
				b.Run(ctx, Loop{Name: "follow", Idle: poll, MaxBackoff: c.limit, Step: func(context.Context) (bool, error) {
					calls++
					if calls > 1 && !time.Now().After(last) {
						t.Fatal("a failing step ran again without a pause")
					}
					last = time.Now()
					if last.Before(returned) {
						return false, errors.New("no endpoint answered")
					}
					cancel()
					return false, nil
				}})
				if late := last.Sub(returned); late > c.want {
					t.Errorf("continued %v after the outage, want at most %v", late, c.want)
				}
			})
		})
	}
}
