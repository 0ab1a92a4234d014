package simulation

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// In these incidents a layer contradicts the cluster, or leaves its leader alone. The cluster must notice.

// rootsDiffer has each replica report another root of the next batch, as if the state machine were not deterministic.
// Only a recovery onto other machines ends that.
func rootsDiffer(s *simulation) {
	if !await(reportLimit, func() bool { return s.newest().Status().Open.Transitions > 0 }) {
		return
	}
	s.permitHalts(cursor.HaltDisputedRoots)
	at := s.newest().Position()
	next := at.Batch + 1
	if !s.day.splitSeal.CompareAndSwap(0, next) {
		return
	}
	s.day.splitAfter.Store(at.Index)
	if s.schedule.chance(50) { // the operator has noticed something, and the open batch is sealed after the halt
		haltByHand(s)
	}
	// A replica that gets a batch in a snapshot states no root of it, and counts as one that may still agree.
	silent := func(r *replica) bool { return r.lastSeal.Load() <= at.Index }
	if s.expectDispute(cursor.HaltDisputedRoots, func(c *cursor.Cursor) (uint64, bool) {
		stated := len(slices.DeleteFunc(slices.Clone(s.replicas), silent))
		return next, c.Heads().Sealed >= next && stated > (len(s.replicas)+1)/2
	}) {
		return
	}
	// An undecided batch waits. The roots stay different, so mend meets the halt at the next batch.
	if heads := s.newest().Cursor().Heads(); heads.Sealed < next {
		s.day.splitSeal.Store(0)
	} else if heads.Published >= next {
		s.checks.fail("batch %d is published, although no root of it has a majority", next)
	}
}

// oneRootDiffers gives one replica faulty memory. It must leave the cluster, and the operator replaces it.
func oneRootDiffers(s *simulation) {
	p := pick(s.schedule, s.replicas...).current()
	if s.day.splitSeal.Load() == 0 {
		s.replaceForWrongRoots(p)
	}
}

func (s *simulation) replaceForWrongRoots(p *process) {
	next := p.machine.Position().Batch + 1
	p.wrongRoots.Store(true)
	if await(reportLimit, func() bool { return p.machine.Position().Batch >= next }) {
		s.expectAlarm(p, "in the minority")
		s.trace.reach("path", "quarantine")
		p.pause(recoveryLimit)
	}
	s.replace(p.replica)
}

// misreport is cluster.Seams.MutateRoot. A split spares the earlier seals that a restart replays: before a rollback,
// they may have had the same numbers.
func (p *process) misreport(r *cluster.Root) {
	from, after := p.sim.day.splitSeal.Load(), p.sim.day.splitAfter.Load()
	if from != 0 && r.Batch >= from && r.Index > after || p.wrongRoots.Load() {
		r.Root[0] ^= p.replica.id[0]
	}
}

func executorsDiffer(s *simulation) {
	s.permitHalts(cursor.HaltExecution)
	s.day.wrongExecutor.Store(true)
	s.expectDispute(cursor.HaltExecution, func(c *cursor.Cursor) (uint64, bool) {
		b, _ := c.Batch(c.Heads().Executed + 1)
		return b.Number, len(b.Mismatches) > 1
	})
}

func coreDiffers(s *simulation) {
	if s.leased {
		s.permitHalts(cursor.HaltCoreDispute)
		s.day.wrongCore.Store(true)
		s.expectDispute(cursor.HaltCoreDispute, func(c *cursor.Cursor) (uint64, bool) {
			v, disputed := c.Dispute()
			return v.Batch, disputed
		})
	}
}

// expectDispute reports whether a batch comes to be disputed, which an earlier incident can prevent. The cluster must
// then show a halt of that kind, which no other may hide.
func (s *simulation) expectDispute(kind cursor.HaltKind, disputed func(*cursor.Cursor) (uint64, bool)) bool {
	var number uint64
	if !await(reportLimit, func() (ok bool) { number, ok = disputed(s.newest().Cursor()); return ok }) {
		return false
	}
	return s.within(reportLimit, "report", func() error {
		cur := s.newest().Cursor()
		b, exists := cur.Batch(number)
		if !exists {
			return nil
		}
		if cur.HaltedFor(kind)&cursor.ScopeAnchoring == 0 {
			return fmt.Errorf("batch %d is disputed, and no halt says %s: %+v", number, kind, cur.Halts())
		}
		s.current().Disputed()
		if next, _ := cur.NextAnchor(cursor.Commit); number >= next {
			s.holdBack(b.HeaderHash, kind)
		}
		return nil
	})
}

// leaderLosesL1 cuts the leader alone off from L1. It must hand over to a replica that can anchor.
func leaderLosesL1(s *simulation) {
	leader := s.leaderFirst()[0].current()
	leader.lacksL1.Store(true)
	defer leader.lacksL1.Store(false)
	s.within(settleLimit, "handover", func() error {
		if leader.node.IsLeader() {
			return fmt.Errorf("%s cannot reach L1, and still leads", leader.replica.id)
		}
		return nil
	})
}
