package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// Callers take turns for the only slot, even if one of them has many reads waiting.
func TestReadsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newSlots(1, MaxWaitingReads)
		if err := p.acquire(t.Context(), "busy"); err != nil {
			t.Fatal(err)
		}
		order := make(chan string, 6)
		ask := func(ctx context.Context, who string) {
			go func() {
				if p.acquire(ctx, who) == nil {
					order <- who
					p.release()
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
		p.release()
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
		p := newSlots(0, MaxWaitingReads)
		ctx, cancel := context.WithCancel(t.Context())
		for range MaxWaitingReads {
			go func() { _ = p.acquire(ctx, "busy") }()
		}
		synctest.Wait()
		if full, ok := errors.AsType[*cluster.OverloadError](p.acquire(ctx, "busy")); !ok || full.RetryAfter <= 0 {
			t.Errorf("beyond the limit: %v", full)
		}
		go func() { _ = p.acquire(ctx, "another") }()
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
