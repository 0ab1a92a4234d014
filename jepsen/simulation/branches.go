package simulation

import (
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
)

// In these incidents the cluster sees a branch of L1 that contradicts what it has acted on. No quorum of endpoints helps,
// because all of them serve that branch. The cluster must halt.

// anotherChain has the endpoints serve a new chain with the same id for a while, as after the reset of a test network.
func anotherChain(s *simulation) {
	other := chain.New()
	s.l1.with(func() { outgrow(other, s.l1.chain) })
	if s.mislead(other, cursor.HaltAnotherChain) {
		s.trace.reach("halt", cursor.HaltAnotherChain.String()) // it ends without the operator
	}
}

// forgedFinality has the endpoints serve a branch without the finalized block.
func forgedFinality(s *simulation) {
	var other *chain.Chain
	s.l1.with(func() {
		final := s.newest().Cursor().Follow().Finalized.Number
		other = s.l1.chain.Fork(s.l1.chain.Head().Number - final + 1)
		outgrow(other, s.l1.chain)
	})
	s.permitHalts(cursor.HaltL1Differs) // it accompanies that halt, and comes first if anchoring is halted already
	s.mislead(other, cursor.HaltFinalityReorg)
}

// forgedFreeze has the endpoints serve a branch on which the contract is frozen. When the branch is gone, the cluster
// must stay halted until the operator has looked.
func forgedFreeze(s *simulation) {
	if s.program < state.Version2 {
		return
	}
	var other *chain.Chain
	s.l1.with(func() {
		l, all := s.l1, func(*chain.Tx) bool { return true }
		other = l.chain.Fork(1) // so that it finalizes no block that a reorg can still remove
		index := uint64(len(l.states[other.Head()].Queue))
		other.Impersonate(stranger, &l.address, holdfast2.PackRequestExit(1, 1))
		l.record(other.Mine(all))
		other.Ahead = pastDeadline
		other.Impersonate(stranger, &l.address, holdfast2.PackFreeze(index))
		l.finalAtLeast = other.Head().Number + 1 - chain.FinalityDepth
		l.record(other.Mine(all))
		l.switches(l.chain.Head(), l.chain.Head().Ancestor(1))
		l.switches(other.Head(), l.chain.Head().Ancestor(1))
	})
	s.permitHalts(cursor.HaltThawed)
	if s.mislead(other, cursor.HaltFrozen) {
		s.expectHalt(cursor.HaltThawed)
	}
}

// outgrow mines empty blocks until a branch is longer than the real chain.
func outgrow(branch, canonical *chain.Chain) {
	for branch.Head().Number <= canonical.Head().Number {
		branch.Mine(nil)
	}
}

// mislead has all endpoints serve another chain until the cluster shows a halt of a kind. It reports whether that halt
// came. If it does not, another one must have stopped anchoring.
func (s *simulation) mislead(other *chain.Chain, kind cursor.HaltKind) bool {
	s.permitHalts(kind)
	s.day.meddled.Store(true)
	s.day.otherChain.Store(other)
	defer s.day.otherChain.Store(nil)
	shown := func() bool { return s.newest().Cursor().HaltedFor(kind) != 0 }
	return await(2*reportLimit, shown) || !s.newest().Cursor().Halted(cursor.ScopeAnchoring) && s.expectHalt(kind)
}

// versionsKept is how many batches it takes until a replica releases every second version of the state.
const versionsKept = 32

// awaitReleased waits until the replicas have released the version of a batch with an odd number, unless intake halts.
func (s *simulation) awaitReleased(batch uint64) {
	await(settleLimit, func() bool {
		return s.newest().Position().Batch > batch+versionsKept || s.newest().Cursor().Halted(cursor.ScopeIntake)
	})
}

// lateReorg has L1 miss slots and then stall, until the replicas have released the state from before the newest
// deposits. Then a reorg takes those deposits out, and no rollback can follow it. The operator deals with this at once,
// because it is rare, and the loss of the cluster would end its halt without a remedy.
func lateReorg(s *simulation) {
	halted := func() bool { return s.newest().Cursor().Halted(cursor.ScopeIntake | cursor.ScopeAnchoring) }
	if s.frugal && !halted() && s.reorgLate() && await(reportLimit, halted) {
		s.mend()
	}
}

// reorgLate reports whether it found the moment for the reorg.
func (s *simulation) reorgLate() bool {
	l := s.l1
	l.with(func() { l.stopped = true })
	defer l.with(func() { l.stopped = false })
	for range 2 * chain.FinalityDepth {
		l.with(l.extend)
		time.Sleep(3 * blockTime)
		if depth, before := s.irreversibleCredit(); depth > 0 {
			s.awaitReleased(before)
			l.with(func() { l.reorganize(depth) })
			return true
		}
	}
	return false
}

// irreversibleCredit returns the depth of a reorg after which the cluster would have to roll back to a batch whose
// payload is released, and whose version will be. The depth is 0 if there is none.
func (s *simulation) irreversibleCredit() (depth, batch uint64) {
	cur := s.newest().Cursor()
	s.l1.mu.Lock()
	defer s.l1.mu.Unlock()
	for depth = 1; depth < chain.FinalityDepth; depth++ {
		batch = cur.ConsumedWithin(uint64(len(s.l1.states[s.l1.chain.Head().Ancestor(depth)].Queue)))
		if h := cur.Heads(); batch%2 == 1 && h.Finalized < batch && batch <= h.Committed && batch < h.Sealed {
			return depth, batch
		}
	}
	return 0, 0
}
