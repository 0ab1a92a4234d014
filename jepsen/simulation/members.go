package simulation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// removal removes a running member, which is cut off meanwhile in half of the cases. It must learn that, and stop calling.
// Then the operator adds it again, and later demotes it.
func removal(s *simulation, leader *replica, followers []*replica) {
	ctx, cancel := context.WithTimeout(context.Background(), recoveryLimit)
	defer cancel()
	r, node := followers[0], leader.current().node
	if s.schedule.chance(50) {
		s.net.isolate(r)
	}
	_, err := node.Remove(ctx, r.id, 0, false)
	s.must(err)
	s.sleepRandom()
	s.heal()
	s.expectAlarm(r.current(), "was removed from the cluster")
	s.within(reportLimit, "silence", func() error {
		before := r.current().sent.Load()
		if time.Sleep(time.Second); r.current().sent.Load() > before {
			return fmt.Errorf("%s was removed and goes on calling", r.id)
		}
		return nil
	})
	_, err = node.AddNonvoter(ctx, r.id, r.addr, 0)
	s.must(err)
	_, err = node.Promote(ctx, r.id, 0, false, nil)
	if s.must(err); s.recovers() {
		s.demote(leader.current(), r)
	}
}

// demote takes a follower's vote at a bad moment. Either a transfer's TimeoutNow reaches the follower while it stores
// the entry or just after, or the leader's process dies when only that follower has the entry. The follower must ask
// for no vote. Then it is promoted again.
func (s *simulation) demote(leader *process, r *replica) {
	const storing = probeLimit / 2
	demoted := func() bool {
		return slices.ContainsFunc(r.current().node.Membership().Members, func(m cluster.Member) bool {
			return m.ID == r.id && !m.Voter
		})
	}
	takeVote := func() {
		r.current().stores.setFaults(func(a *diskFaults) { a.slowWrite = storing })
		go func() { _, _ = leader.node.Demote(leader.power, r.id, 0, true) }() // it fails if the leader is deposed
	}
	dies := s.schedule.chance(30)
	s.net.pass(func(from, to *replica, request any) bool {
		switch request.(type) {
		case *raft.TimeoutNowRequest:
			if from == leader.replica {
				takeVote()
				time.Sleep(pick(s.schedule, storing/2, 2*storing))
				s.trace.reach("path", "demotion during a transfer")
			}
		case *raft.RequestVoteRequest, *raft.RequestPreVoteRequest:
			if from == r && demoted() {
				s.checks.fail("%s campaigns without a vote", r.id)
			}
		}
		return !dies || from != leader.replica || to == r || isHeartbeat(request)
	})
	if dies {
		takeVote()
		if !await(time.Second, demoted) {
			s.checks.fail("%s does not learn of its demotion", r.id)
		}
		leader.crash()
		leader.silent.Store(false) // its host refuses connections, so the others do not wait for Raft's timers
	} else {
		_ = leader.transfer(r)
	}
	time.Sleep(time.Second)
	s.heal()
	s.within(recoveryLimit, "promotion", func() error {
		return s.atLeader(func(p *process) error {
			err := p.probeWrite() // only then is it settled whether the demotion took effect
			if err == nil {
				ctx, cancel := context.WithTimeout(p.power, election)
				defer cancel()
				_, err = p.node.Promote(ctx, r.id, 0, false, nil)
			}
			return err
		})
	})
}

// abandonChange makes a process the leader, cuts it off, and has it demote a replica. It returns when another leads.
func (s *simulation) abandonChange(p *process, demoted *replica) {
	s.makeLeader(p.replica)
	s.net.isolate(p.replica)
	ctx, cancel := context.WithTimeout(p.power, election)
	defer cancel()
	before := p.node.Membership().Index
	if _, err := p.node.Demote(ctx, demoted.id, 0, true); err != nil && p.node.Membership().Index > before {
		s.trace.reach("path", "abandoned change of members")
	}
	// Until then, its longer log could still win an election, and the demotion would take effect.
	s.within(recoveryLimit, "successor", func() error { return s.atLeader((*process).probeWrite) })
}
