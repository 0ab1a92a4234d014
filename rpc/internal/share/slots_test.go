package share

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/cluster"
)

const queueLimit = 16

// Callers take turns for the only slot, even if one of them has many reads waiting.
func TestReadsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewSlots(1, queueLimit)
		if err := p.Acquire(t.Context(), "busy"); err != nil {
			t.Fatal(err)
		}
		order := make(chan string, 6)
		ask := func(ctx context.Context, who string) {
			go func() {
				if p.Acquire(ctx, who) == nil {
					order <- who
					p.Release()
				}
			}()
			synctest.Wait()
		}
		for range 3 {
			ask(t.Context(), "busy")
		}
		gone, leave := context.WithCancel(t.Context())
		ask(gone, "gone")
		leave()
		synctest.Wait()
		ask(t.Context(), "a")
		ask(t.Context(), "b")
		p.Release()
		synctest.Wait()
		close(order)
		var got []string
		for who := range order {
			got = append(got, who)
		}
		want := []string{"busy", "a", "b", "busy", "busy"}
		if len(got) != len(want) {
			t.Fatalf("%v had the place, want %v", got, want)
		}
		for i := range want {
			if got[i] != want[i] {
				t.Fatalf("%v had the place, want %v", got, want)
			}
		}
		if p.free != 1 || p.waits != 0 || len(p.waiting) != 0 || len(p.turns) != 0 {
			t.Errorf("afterwards: %+v", p)
		}
	})
}

// Beyond the limit a read is refused at once, and may be tried again.
func TestWaitingReadsAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := NewSlots(0, queueLimit)
		ctx, cancel := context.WithCancel(t.Context())
		for range queueLimit {
			go func() { _ = p.Acquire(ctx, "busy") }()
		}
		synctest.Wait()
		if full, ok := errors.AsType[*cluster.OverloadError](p.Acquire(ctx, "busy")); !ok || full.RetryAfter <= 0 {
			t.Errorf("beyond the limit: %v", full)
		}
		go func() { _ = p.Acquire(ctx, "another") }()
		if synctest.Wait(); len(p.waiting["another"]) != 1 {
			t.Error("one caller keeps another out")
		}
		cancel()
		synctest.Wait()
		if p.waits != 0 {
			t.Errorf("%d reads wait after their callers have gone", p.waits)
		}
	})
}
