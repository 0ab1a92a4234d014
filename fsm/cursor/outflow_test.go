package cursor_test

import (
	"bytes"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// No 24 hours exceed the limit, and a withdrawal is refused only if the last 25 hours would. Forced exits use none of it.
func TestNoDayExceedsTheWithdrawalLimit(t *testing.T) {
	const daily, hour = 100, int64(time.Hour / time.Millisecond)
	rapid.Check(t, func(t *rapid.T) {
		c, now := cursor.New(), int64(1_700_000_000_000)
		if err := c.Apply(cursor.WithdrawalLimited{Asset: 7, Daily: daily}, cursor.Context{TimeMs: now}); err != nil {
			t.Fatal(err)
		}
		paid := map[int64]uint64{}
		within := func(hours int64) (sum uint64) {
			for at, amount := range paid {
				if at >= now-hours*hour {
					sum += amount
				}
			}
			return sum
		}
		for range 80 {
			now += rapid.SampledFrom([]int64{0, 1, hour / 2, hour, 7 * hour, 24*hour - 1}).Draw(t, "pause")
			amount := rapid.Uint64Range(1, 60).Draw(t, "amount")
			switch {
			case rapid.Bool().Draw(t, "forced"):
				c.CountOutflow(7, amount, true, now)
			case c.MayWithdraw(7, amount, now):
				c.CountOutflow(7, amount, false, now)
				if paid[now] += amount; within(24) > daily {
					t.Fatalf("%d were withdrawn within 24 hours", within(24))
				}
			case within(25)+amount <= daily:
				t.Fatalf("%d were refused after %d within 25 hours", amount, within(25))
			}
		}
		decoded, err := cursor.Decode(c.Append(nil))
		if err != nil || !bytes.Equal(decoded.Append(nil), c.Append(nil)) || decoded.Outflows(now)[0] != c.Outflows(now)[0] {
			t.Fatalf("the limit does not survive its encoding: %v", err)
		}
		if err := c.Apply(cursor.WithdrawalLimited{Asset: 7, Unset: true}, cursor.Context{TimeMs: now}); err != nil ||
			!bytes.Equal(c.Append(nil), cursor.New().Append(nil)) {
			t.Fatalf("a cursor without limits has new bytes: %v", err)
		}
	})
}
