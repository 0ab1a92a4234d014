package simulation

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// failpoint is called between any two steps of a duty. The duty may stall there, and the process may lose its power.
func (p *process) failpoint(ctx context.Context, place string) error {
	if at := p.crashAt.Load(); at != nil && strings.HasSuffix(place, *at) && !p.isOff() {
		p.sim.count(failpointCrash)
		p.powerOff()
	}
	p.step()
	p.observe(ctx)
	return nil
}

// crashPlaces are the failpoints at which a leader dies in the middle of an anchor's life, or of a batch's.
var crashPlaces = []string{
	"intent" + manager.Unrecorded, "intent" + manager.Recorded, string(anchoring.StepFenced), string(anchoring.StepSent),
	"included" + manager.Unrecorded, "published" + manager.Unrecorded, "executed" + manager.Unrecorded,
	"cut" + manager.Recorded,
}

// crashAtFailpoint cuts the leader's power when a duty reaches a failpoint.
func crashAtFailpoint(s *simulation, _ *replica) {
	leader := s.leaderFirst()[0].current()
	leader.crashAt.Store(&crashPlaces[s.schedule.below(len(crashPlaces))])
	await(2*time.Second, leader.isOff)
	leader.crashAt.Store(nil)
}

// deposedLeader has a leader learn that L1 has dropped an anchor only after its successor has taken over. The leader is
// cut off, and Raft waits for its disk, so it has not stepped down. It must not send the anchor again.
func deposedLeader(s *simulation, _ *replica) {
	if !s.stopFaults() {
		return
	}
	cast := s.leaderFirst()
	leader, asked, answer := cast[0].current(), make(chan struct{}, 1), make(chan struct{})
	hold := func() {
		leader.holdLookup.Store(nil)
		asked <- struct{}{}
		<-answer
	}
	s.l1.drop(true)
	defer s.l1.drop(false)
	leader.holdLookup.Store(&hold)
	if await(2*time.Second, func() bool { return len(asked) > 0 }) {
		s.net.isolate(leader.replica)
		leader.stores.setFaults(func(a *diskFaults) { a.slowWrite = 2 * time.Second })
		_ = leader.probeWrite()
		await(l1Timeout, anyLeads(cast[1:]))
	}
	leader.holdLookup.Store(nil)
	close(answer)
	time.Sleep(probeLimit)
}
