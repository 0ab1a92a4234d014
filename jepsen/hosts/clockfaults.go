//go:build linux

package main

import (
	"context"
	"time"
)

// jumps are the errors that a bad time server, a wrong time zone or an empty battery cause in a clock.
var jumps = []time.Duration{10 * time.Second, -10 * time.Second, time.Hour, -time.Hour, 25 * time.Hour, -25 * time.Hour}

func clockFaults() []fault {
	return []fault{{name: "clock", begin: func(_ context.Context, r *run) (activeFault, error) {
		h := r.victim()
		jump, before := jumps[r.random.IntN(len(jumps))], r.logEnds()
		heal := func(context.Context) error { return h.setClock(0) }
		return activeFault{h.id + " by " + jump.String(), heal, r.reportedInLogs(before, "clock")}, h.setClock(jump)
	}}}
}
