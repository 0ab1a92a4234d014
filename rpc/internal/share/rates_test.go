package share

import (
	"strconv"
	"testing"
	"testing/synctest"
	"time"
)

// A message beyond the rate is refused or delayed, and many other identities do not make the server forget that.
func TestRatesRememberABusyIdentity(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		rates := NewRates(10, 0, 100)
		if n := rates.Of("busy").TakeUpTo(25); n != 10 {
			t.Errorf("%d messages passed at once, want 10", n)
		}
		for i := range 2 * maxIdentities {
			rates.Of(strconv.Itoa(i))
		}
		if len(rates.of) > maxIdentities {
			t.Errorf("%d identities are remembered", len(rates.of))
		}
		busy, start := rates.Of("busy"), time.Now()
		if busy.Take(t.Context(), "busy", 1) == nil {
			t.Error("the eleventh message passed")
		}
		if err := busy.Wait(t.Context(), "busy", 1); err != nil || time.Since(start) != time.Second/10 {
			t.Errorf("waited %v: %v", time.Since(start), err)
		}
	})
}
