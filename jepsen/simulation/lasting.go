package simulation

// Some runs end with a minority that nobody repairs. The majority must keep acknowledging writes, come back from a fault
// of its own, and make everything final.

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// defect breaks a replica for good. It reports whether that replica's heartbeats still pass.
type defect func(s *simulation, r *replica) (heartbeats bool)

var defects = []defect{deadHost, oneWayLinks, smallPackets, smallPackets, slowLinks, slowLogReads}

func deadHost(_ *simulation, r *replica) bool {
	r.current().crash()
	return false
}

// oneWayLinks loses one direction of a replica's packets, or blocks the connections that begin in one direction.
func oneWayLinks(s *simulation, r *replica) bool {
	in := s.schedule.chance(50)
	if s.schedule.chance(50) {
		s.net.cut(r, in, !in)
	} else {
		s.net.block(func(dialler, listener *replica) bool { return in && listener == r || !in && dialler == r })
	}
	return false
}

func smallPackets(s *simulation, r *replica) bool {
	s.limitLinks(r, capacity{packet: pick(s.schedule, 576, 1400)})
	return true
}

func slowLinks(s *simulation, r *replica) bool {
	s.limitLinks(r, capacity{rate: pick(s.schedule, 2, 8, 32) << 10})
	return true
}

func slowLogReads(s *simulation, r *replica) bool {
	r.current().stores.setFaults(func(a *diskFaults) { a.slowEntry = pick(s.schedule, time.Second/20, time.Second) })
	return true
}

// limitLinks limits what a replica sends to the others, what it receives, or both.
func (s *simulation) limitLinks(r *replica, c capacity) {
	out := s.schedule.chance(80)
	in := !out || s.schedule.chance(50)
	s.trace.note("fault", "the links of %s have %+v: in %t, out %t", r.id, c, in, out)
	for _, other := range s.replicas {
		if out {
			s.net.limit(r, other, c)
		}
		if in {
			s.net.limit(other, r, c)
		}
	}
}

// breakMinority gives the plan's defects to a minority, most often with the leader in it.
func (s *simulation) breakMinority() {
	cast := s.leaderFirst()
	if s.schedule.chance(25) {
		slices.Reverse(cast)
	}
	heartbeats := map[*replica]bool{}
	for i, d := range s.defects {
		s.trace.note("fault", "%s of %s, for good", nameOf(d), cast[i].id)
		heartbeats[cast[i]] = d(s, cast[i])
	}
	s.expectSteadyProgress(15*time.Second, heartbeats)

	r := pick(s.schedule, cast[len(s.defects):]...)
	s.trace.note("fault", "%s restarts, so the majority is lost meanwhile", r.id)
	powerCut(s, r)
	s.restart(r)
	if s.within(recoveryLimit, "write by the majority", func() error { return s.write(progressLimit) }) {
		s.expectSteadyProgress(5*time.Second, heartbeats)
	}
	s.trace.reach("path", "minority broken for good")
}

// expectSteadyProgress checks the time between two acknowledged writes. The manual allows one stall for each faulty
// replica that leads meanwhile and still sends heartbeats. It also lets a healthy replica catch up first, so one that
// installs a snapshot meanwhile adds progressLimit.
func (s *simulation) expectSteadyProgress(span time.Duration, heartbeats map[*replica]bool) {
	stall := cluster.Config{}.WithDefaults().StallLimit + progressLimit
	var written atomic.Bool
	led, catchUp := map[*replica]bool{}, time.Duration(0)
	for began, last := time.Now(), time.Now(); last.Sub(began) < span && s.checks.err() == nil; {
		go func() { written.CompareAndSwap(false, s.write(stall) == nil) }()
		asked := time.Now()
		for _, r := range s.replicas {
			switch sends, faulty := heartbeats[r]; {
			case r.current().isOff():
			case sends && r.current().node.Status().State == "Leader":
				led[r] = true
			case !faulty && r.current().member(r).Installing:
				catchUp = progressLimit
			}
		}
		if took := time.Since(asked); took > progressLimit {
			s.checks.fail("a replica's status takes %v, so it waits for the network", took)
		}
		time.Sleep(100 * time.Millisecond)
		if limit := max(progressLimit, time.Duration(len(led))*stall) + catchUp; written.Swap(false) {
			last, led, catchUp = time.Now(), map[*replica]bool{}, 0
		} else if time.Since(last) >= limit {
			s.checks.fail("a healthy majority acknowledges no write within %v", limit)
		}
	}
}

// write commits an entry at the leader.
func (s *simulation) write(limit time.Duration) error {
	return s.atLeader(func(p *process) error { return p.writeWithin(limit) })
}

// repairMinority waits until the majority alone has made everything final. The last checks then compare all replicas.
func (s *simulation) repairMinority(ctx context.Context) {
	for s.l1.queueing() || s.balanced() != nil {
		if !harness.Sleep(ctx, 100*time.Millisecond) {
			return
		}
	}
	s.trace.note("calm", "everything is final, and the minority is repaired")
	for _, r := range s.replicas {
		r.current().stores.setFaults(func(a *diskFaults) { a.slowEntry = 0 })
	}
	s.heal()
	s.recovers()
}
