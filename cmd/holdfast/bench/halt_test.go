package bench

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// A load ends when intake stays halted and nothing is acknowledged. It goes on after a short halt, and while acknowledgements
// still arrive.
func TestAwaitHalt(t *testing.T) {
	for name, c := range map[string]struct {
		checks       []bool // whether intake is halted at each check
		acknowledges int    // number of checks that see new acknowledgements
		want         time.Duration
	}{
		"halted":               {[]bool{true, true, true}, 0, haltChecks * haltPoll},
		"not halted":           {nil, 0, 0},
		"halted for a moment":  {[]bool{true, true, false, true, true}, 0, 0},
		"halted later":         {[]bool{false, false, true, true, true}, 0, (2 + haltChecks) * haltPoll},
		"acknowledged at last": {[]bool{true, true, true}, 4, (4 + haltChecks) * haltPoll},
		"always acknowledged":  {[]bool{true, true, true}, 1000, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
				defer cancel()
				began, acknowledged := time.Now(), 0
				got := awaitHalt(ctx, func() uint64 {
					if acknowledged <= c.acknowledges {
						acknowledged++
					}
					return uint64(acknowledged)
				}, func(context.Context) error {
					if len(c.checks) == 0 {
						return nil
					}
					halted := c.checks[0]
					c.checks = c.checks[1:]
					if halted {
						return errors.New("intake halted")
					}
					return nil
				})
				if took := time.Since(began); (got != nil) != (c.want > 0) || got != nil && took != c.want {
					t.Errorf("%v after %v, want an end after %v", got, took, c.want)
				}
			})
		})
	}
}
