package simulation

import (
	"log/slog"
	"path"
	"reflect"
	"runtime"
	"slices"
	"time"
)

// A run has a few acts. Each begins rough, with random faults that follow each other whether the cluster has recovered or
// not. Then the run is calm, the cluster must recover, and one scene is played (scenes.go).

const (
	acts         = 3
	faultsPerAct = 2
)

// fault breaks something for a while. r is a replica that was drawn.
type fault func(s *simulation, r *replica)

// faults are drawn, each entry with the same probability.
var faults = []fault{
	powerCut, powerCutOfAll, isolation, slowSuccession, succession, stumblingLeader,
	outageOfL1, wornDisk, exceededQuota, recentCopy, clockJump,
}

// inflict plays all acts, and leaves the run calm.
func (s *simulation) inflict() {
	for act := range uint64(acts) {
		for range faultsPerAct {
			s.dice.rough.Store(true)
			time.Sleep(s.plot.upTo(500*time.Millisecond) + 100*time.Millisecond)
			s.summary.Faults++
			f, r := faults[s.plot.below(len(faults))], s.replicas[s.plot.below(len(s.replicas))]
			s.log.Info("fault", slog.String("name", nameOf(f)), slog.String("drawn", r.id))
			f(s, r)
			s.heal()
		}
		if !s.calms() {
			return
		}
		play, cast := scenes[((s.seed-1)*acts+act)%uint64(len(scenes))], s.cast()
		s.log.Info("scene", slog.String("name", nameOf(play)), slog.String("leader", cast[0].id), slog.String("follower", cast[1].id))
		play(s, cast[0], cast[1:])
		if s.heal(); !s.recovers() {
			return
		}
	}
}

// nameOf returns the name of a fault's or a scene's function.
func nameOf(function any) string {
	return path.Ext(runtime.FuncForPC(reflect.ValueOf(function).Pointer()).Name())[1:]
}

// heal mends the network and starts the processes that have ended.
func (s *simulation) heal() {
	s.net.pass(nil)
	for _, r := range s.replicas {
		s.net.rejoin(r)
	}
	s.revive()
}

// calms ends losses and stalls, and checks that the cluster recovers.
func (s *simulation) calms() bool {
	s.dice.rough.Store(false)
	time.Sleep(stallLimit)
	return s.recovers()
}

// cast returns the replicas, the leader first.
func (s *simulation) cast() []*replica {
	leader := s.leader()
	i := max(0, slices.IndexFunc(s.replicas, func(r *replica) bool { return r.now() == leader }))
	return slices.Concat(s.replicas[i:], s.replicas[:i])
}

func (s *simulation) awhile() { time.Sleep(s.plot.upTo(2 * time.Second)) }

func powerCut(s *simulation, r *replica) {
	r.now().crash()
	s.awhile()
}

// powerCutOfAll has the replicas come back one by one, so that a majority may go on before the others are there.
func powerCutOfAll(s *simulation, first *replica) {
	s.crashAll()
	i := slices.Index(s.replicas, first)
	for _, r := range slices.Concat(s.replicas[i:], s.replicas[:i]) {
		time.Sleep(s.plot.upTo(time.Second))
		s.restart(r)
	}
}

func isolation(s *simulation, r *replica) {
	s.net.cut(r, s.plot.chance(70), s.plot.chance(70))
	s.awhile()
}

func slowSuccession(s *simulation, _ *replica) {
	cast := s.cast()
	returningLeader(s, cast[0], cast[1:])
}

func succession(s *simulation, r *replica) { s.crown(r) }

// stumblingLeader stalls several of the leader's next steps, and has leadership move meanwhile in half of the cases.
func stumblingLeader(s *simulation, r *replica) {
	leader := s.cast()[0].now()
	defer leader.stumble.Store(0)
	for range 4 {
		leader.stumble.Store(int64(1 + s.plot.below(20)))
		time.Sleep(s.plot.upTo(300 * time.Millisecond))
	}
	if s.plot.chance(50) {
		s.crown(r)
	}
}

func outageOfL1(s *simulation, _ *replica) {
	s.summary.Outages++
	s.chain.outage(true)
	time.Sleep(s.plot.upTo(4 * time.Second))
	s.chain.outage(false)
}

// wornDisk fails a write to a replica's log, before or after it took effect.
func wornDisk(s *simulation, r *replica) {
	r.now().mount.afflict(func(a *ailments) {
		if a.failsLate = s.plot.chance(50); !a.failsLate {
			a.refuses = errIO
		}
	})
	s.awhile()
	r.now().crash()
}

// exceededQuota leaves no room for the log, although the file system reports some.
func exceededQuota(s *simulation, r *replica) {
	r.now().mount.afflict(func(a *ailments) { a.refuses = errNoRoom })
	s.awhile()
	r.now().mount.afflict(func(a *ailments) { a.refuses = nil })
}

// recentCopy brings a replica back with its disk as it was a moment ago. The others are there to tell it so, because nobody
// else can (cluster/memory.go). The next fault meets its refill.
func recentCopy(s *simulation, r *replica) {
	if !s.calms() {
		return
	}
	copied := r.now().mount.copy()
	s.awhile()
	r.now().crash()
	s.start(r, copied)
	time.Sleep(probeLimit)
}

// clockJump sets a clock anew, always that of the same replica: a majority's clocks are right.
func clockJump(s *simulation, _ *replica) {
	s.replicas[0].skew.Store(int64(s.plot.upTo(50*time.Hour) - 25*time.Hour))
}
