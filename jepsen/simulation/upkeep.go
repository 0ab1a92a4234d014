package simulation

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// These incidents are routine work. They change what a later recovery or a late claim finds.

// prunePayloads removes all payloads that the archive may do without.
func prunePayloads(s *simulation) {
	if s.watched && s.primary == inArchive { // a watcher that is behind has no other source
		return
	}
	for range 2 {
		s.insist("backup checkpoint create")
		awaitDepth(2)
	}
	sealed := s.newest().Position().Batch
	if await(recoveryLimit, func() bool { return s.l1.finalState().Verified >= sealed }) {
		needed := s.archivedWithWithdrawals()
		_, err := s.command("batch da prune --older-than 1s --accept-data-loss" + withConfig)
		kept := s.archivedWithWithdrawals()
		if i := slices.IndexFunc(needed, func(n uint64) bool { return !slices.Contains(kept, n) }); i >= 0 {
			s.checks.fail("rule 5: batch %d is pruned, although claims need it", needed[i])
		}
		if s.day.pruned = true; err == nil { // a rollback may have spoilt a checkpoint
			s.trace.reach("path", "payloads pruned")
		}
	}
}

// archivedWithWithdrawals returns the numbers of the finalized batches that have withdrawals and are in the archive.
func (s *simulation) archivedWithWithdrawals() (numbers []uint64) {
	l1 := s.l1.finalState()
	for _, h := range l1.Committed[:l1.Verified] {
		if _, there := s.archive.Load(da.ObjectName(h.Hash())); there && h.WithdrawalsRoot != batch.WithdrawalsRoot(nil) {
			numbers = append(numbers, h.Number)
		}
	}
	return numbers
}

func publishCheckpoint(s *simulation) {
	final := func() bool { return s.newest().Cursor().Heads().Finalized > 0 }
	if s.program >= state.Version2 && await(recoveryLimit, final) {
		s.insist("backup checkpoint publish" + withConfig + asGuardian) // any account may pay
		s.trace.reach("path", "checkpoint published")
	}
}

// rotateSubmitter gives the cluster a new key for its commits.
func rotateSubmitter(s *simulation) {
	s.nameNewSubmitter()
	for _, r := range s.replicas {
		s.restart(r)
		s.recovers()
	}
}

func (s *simulation) nameNewSubmitter() {
	s.day.meddled.Store(true)
	s.insist("contract roles --submitter 0x%x --key-file %s", newSubmitter.Address(), s.keyFile(owner))
	s.awaitFinal()
	s.day.rotated.Store(true)
	s.trace.reach("path", "submitter replaced")
}

// submitter returns the account that the replicas are configured to commit with.
func (s *simulation) submitter() account {
	if s.day.rotated.Load() {
		return newSubmitter
	}
	return firstSubmitter
}

// inspections are commands that must succeed on a cluster that has settled.
var inspections = []string{
	"status", "verify layers", "verify consistency", "verify recoverable", "batch synchronize --until finalized",
	"batch anchor list", "cluster audit", "cluster sessions list", "cluster core status", "cluster leader transfer",
	"account balances 1", "market show 1", "market trades", "market candles 1", "config diff",
	"cluster upgrade status", "proof queue",
}

// inspect runs a few of them.
func (s *simulation) inspect() {
	for range 3 {
		s.insist("%s", pick(s.schedule, inspections...))
	}
	s.recovers()
}
