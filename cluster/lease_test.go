package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Each case changes the state at given milliseconds of a term, and lists the commands of the first 13 seconds.
func TestLeaseTimers(t *testing.T) {
	type world struct {
		fsm.Status
		creditable uint64
		suspend    time.Duration
	}
	type changes map[int64]func(*world)
	suspend := func(w *world) { w.suspend = 6500 * time.Millisecond }
	end := func(w *world) { w.Lease.State, w.Lease.Switch = fsm.LeaseEnded, command.SwitchCancelAll }
	deposit := func(w *world) { w.Lease.DurationMs, w.creditable = 60_000, w.creditable+1 }
	halt := func(w *world) { w.IntakeHalted = true }
	const expire, credit, trip = command.LeaseExpire, command.LeaseCredit, command.LeaseSwitch
	at := func(ms int64, action command.LeaseAction, reference, seen uint64) string {
		return fmt.Sprintf("%d ms: action %d on %d, seen %d", ms, action, reference, seen)
	}
	for _, c := range []struct {
		what    string
		changes changes
		want    []string
	}{
		{"a new term, then a failed expiry", nil, []string{at(6010, expire, 7, 1), at(12020, expire, 7, 1)}},
		{"a renewal", changes{4000: func(w *world) { w.Lease.Renewed = 2 }}, []string{at(10010, expire, 7, 2)}},
		{"a suspended leader", changes{20: suspend}, []string{at(12530, expire, 7, 1)}},
		{"a free lease", changes{20: func(w *world) { end(w); w.Lease.State = fsm.LeaseFree }}, nil},
		{"the grace time", changes{1000: end}, []string{at(9000, trip, 7, 0)}},
		{"a switch during a halt", changes{1000: end, 2000: halt}, nil},
		{
			"a switch that another leader began",
			changes{0: func(w *world) { end(w); w.Lease.SwitchPhase = fsm.SwitchRunning }},
			[]string{at(0, trip, 7, 0)},
		},
		{
			"a deposit that two leases ignore",
			changes{0: deposit, 3000: deposit, 5000: func(w *world) { w.Lease.Session = 8 }},
			[]string{at(10000, credit, 8, 1)},
		},
		{"a deposit in time", changes{0: deposit, 9000: func(w *world) { deposit(w); w.Deposits = 1 }}, nil},
		{"a deposit during a halt", changes{0: deposit, 9000: halt}, nil},
	} {
		w := &world{}
		w.Lease = fsm.Lease{
			State: fsm.LeaseHeld, Session: 7, Renewed: 1,
			DurationMs: 6010, GraceMs: 8000,
		}
		var timers leaseTimers
		var got []string
		for began, now := time.Unix(1, 0), time.Unix(1, 0); now.Sub(began) < 13*time.Second; {
			ms := now.Sub(began).Milliseconds()
			if change := c.changes[ms]; change != nil {
				change(w)
				delete(c.changes, ms)
			}
			now, w.suspend = now.Add(w.suspend), 0
			change, wait := timers.look(&w.Status, w.creditable, now)
			if now = now.Add(wait); wait == 0 {
				got = append(got, at(ms, change.Action, change.Session, change.Seen))
				w.Lease.SwitchPhase = fsm.SwitchDone
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", c.what, got, c.want)
		}
	}
}
