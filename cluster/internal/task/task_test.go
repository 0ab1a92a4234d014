package task

import (
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitReturnsAfterTheLastGoroutine(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g, began := NewGroup(t.Context()), time.Now()
		g.Go(func() { <-g.Done(); time.Sleep(time.Minute) })
		g.Cancel()
		idle, late := g.Wait(), make(chan error, 1)
		g.Go(func() { late <- g.Context().Err() })
		if <-late == nil {
			t.Error("a goroutine that starts after Wait has a live context")
		}
		if <-idle; time.Since(began) != time.Minute {
			t.Errorf("Wait returned after %v", time.Since(began))
		}
	})
}

func TestOfferDropsTheOldest(t *testing.T) {
	q := make(chan int, 2)
	for i := range 5 {
		Offer(q, i)
	}
	if a, b := <-q, <-q; a != 3 || b != 4 {
		t.Errorf("the queue holds %d and %d", a, b)
	}
}
