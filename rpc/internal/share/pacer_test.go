package share

import (
	"testing"
	"testing/synctest"
	"time"
)

// Work waits until its share has covered the work before it, but never longer than LongestPause.
func TestPacerKeepsWorkWithinItsShare(t *testing.T) {
	for cost, want := range map[time.Duration]time.Duration{
		paceSlack / 4: 0, 10 * time.Millisecond: 40 * time.Millisecond, time.Hour: LongestPause,
	} {
		synctest.Test(t, func(t *testing.T) {
			p, start := NewPacer(NewSlots(1, 1), 0.25), time.Now()
			for range 2 {
				if err := p.Turn(t.Context(), "a", cost); err != nil {
					t.Fatal(err)
				}
			}
			if waited := time.Since(start); waited != want {
				t.Errorf("after work of %v the next waited %v, want %v", cost, waited, want)
			}
		})
	}
}
