package simulation

import (
	"path/filepath"
	"reflect"
	"runtime"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// A run has a few acts. Each begins with losses, stalls and random faults that follow each other whether the cluster has
// recovered or not (faults.go). Then the run is calm, the cluster must recover, and one scene is played (scenes.go).
// After one of the scenes the operator has a bad day (operator.go).

const acts = 3

// plan is what a seed decides in advance. It stays the same when the product changes.
type plan struct {
	deployment
	acts    [acts]act
	freezes bool // after the run has settled, the exchange ends by a freeze (freeze.go)
	// lag is how far all endpoints are behind when a recovered cluster starts (lagging.go); nil if they are not.
	lag lag
	// turmoil is the percentage of the bad day's commands during which a fault strikes.
	turmoil int
	partial scene    // of partialScenes; nil for none
	defects []defect // of the minority with which the run ends (lasting.go)
}

type act struct {
	faults    []fault
	scene     scene
	incidents []incident
}

func planOf(seed uint64) plan {
	p, d := plan{deployment: deploymentOf(seed)}, newRandom(seed<<32|2)
	for i := range uint64(acts) {
		p.acts[i].faults = []fault{pick(d, faults...), pick(d, faults...)}
		p.acts[i].scene = scenes[((seed-1)*acts+i)%uint64(len(scenes))]
	}
	bad := &p.acts[d.below(acts)]
	for range 1 + d.below(3) {
		bad.incidents = append(bad.incidents, pick(d, incidents...))
	}
	lost := d.chance(65)
	if lost {
		bad.incidents = append(bad.incidents, pick(d, recoveries...))
	}
	p.freezes = p.program >= state.Version2 && d.chance(10)
	if p.frugal && d.chance(30) { // no other deployment allows it, and it needs a cluster that is not halted
		bad.incidents = slices.Insert(bad.incidents, 0, lateReorg)
	} else if p.frugal && d.chance(40) {
		bad.incidents = slices.Insert(bad.incidents, 0, lateRevert)
	}
	if d.chance(30) {
		p.lag = pick(d, lags...)
	}
	if !lost && d.chance(15) {
		bad.incidents = append(bad.incidents, loseClusterTwice)
	} else if !lost && d.chance(15) {
		bad.incidents = append(bad.incidents, loseRecovery)
	}
	p.turmoil = pick(d, 10, 30, 60)
	if d.chance(50) {
		bad.incidents = slices.Insert(bad.incidents, 0, pick(d, openings...))
	}
	if !lost && d.chance(12) { // as one of the recoveries it seldom takes effect, because it needs a cluster that trades
		bad.incidents = []incident{restoreVolumes}
	}
	if d.chance(60) {
		p.partial = pick(d, partialScenes...)
	} else if d.chance(75) {
		for range p.replicaCount / 2 {
			p.defects = append(p.defects, pick(d, defects...))
		}
	}
	if !lost && d.chance(20) { // evidence matters only if the cluster trades until it is lost, and most incidents halt it
		bad.incidents = []incident{loseCluster}
	}
	return p
}

// names lists the faults, scenes and incidents in their order.
func (p plan) names() (names []string) {
	for _, a := range p.acts {
		for _, f := range a.faults {
			names = append(names, nameOf(f))
		}
		names = append(names, nameOf(a.scene))
		for _, i := range a.incidents {
			names = append(names, nameOf(i))
		}
	}
	if p.partial != nil {
		names = append(names, nameOf(p.partial))
	}
	for _, d := range p.defects {
		names = append(names, nameOf(d))
	}
	return names
}

// nameOf returns the name of a function.
func nameOf(function any) string {
	return filepath.Ext(runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name())[1:]
}

// injectFaults plays all acts, and leaves the run calm.
func (s *simulation) injectFaults() {
	if !simtime.Active() { // the other faults and the scenes depend on exact times
		s.summary.Faults++
		time.Sleep(5 * time.Second)
		powerCutOfAll(s, s.replicas[0])
		time.Sleep(5 * time.Second)
		return
	}
	s.unreliable.Store(true)
	defer s.unreliable.Store(false)
	for _, a := range s.acts {
		s.playAct(a)
	}
	if s.partial != nil {
		s.playAct(act{scene: s.partial})
	} else if len(s.defects) > 0 && s.stopFaults() {
		s.breakMinority()
	}
}

func (s *simulation) playAct(a act) {
	for _, f := range a.faults {
		if s.checks.err() != nil {
			return
		}
		s.summary.Faults++
		delay := s.schedule.upTo(500*time.Millisecond) + 100*time.Millisecond
		s.inject(f, pick(s.schedule, s.replicas...), delay)
	}
	if !s.stopFaults() {
		return
	}
	if s.limited && s.schedule.chance(30) {
		s.limitWithdrawals()
	}
	cast := s.leaderFirst()
	s.trace.note("scene", "%s, leader %s, first follower %s", nameOf(a.scene), cast[0].id, cast[1].id)
	a.scene(s, cast[0], cast[1:])
	if s.heal(); s.recovers() && len(a.incidents) > 0 {
		s.badDay(a.incidents)
	}
}
