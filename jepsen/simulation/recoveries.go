package simulation

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// A recovery follows its runbook. loss.go checks what it keeps.

var recoveries = []incident{
	loseAnything, loseAnything, loseAnything, loseAnything, loseAnything, loseAnything, loseAnything, startEmpty,
	loseQuorum, loseQuorum, loseCluster, useCheckpoint, restoreBackup, restoreBackup,
	loseClusterAndL1, loseClusterAndDecisions, loseAnything, restoreVolumes, restoreWithoutDecisions, loseClusterAndKey,
}

// loseQuorum leaves one disk. If that is the leader's, no acknowledged transition is lost.
func loseQuorum(s *simulation) {
	before := s.loseAll()
	before.survivor = pick(s.schedule, s.replicas...).current()
	s.recoverBy(before, "recover quorum --survivor "+oldDirectory+withConfig+s.takeOver())
}

func loseCluster(s *simulation) { s.loseAndRecover("recover l1") }

// loseClusterTwice loses the recovered cluster too, before the guardian has handed the contract to it.
func loseClusterTwice(s *simulation) {
	if s.recoverBy(s.loseAll(), "recover l1"+withConfig); s.checks.err() == nil {
		loseCluster(s)
	}
}

// loseRecovery loses the result of a recovery that has taken the contract over. The next recovery must still find the
// cluster that ran last, which in a restore is newer than the backup's.
func loseRecovery(s *simulation) {
	line := pick(s.schedule, "recover l1", "backup restore backup")
	if line != "recover l1" {
		takeBackup(s)
		if s.recoverBy(s.loseAll(), "recover l1"+withConfig+asGuardian); s.checks.err() != nil {
			return
		}
	}
	line += withConfig + asGuardian
	before := s.loseAll()
	first := s.runRecovery(before, line)
	if again := s.recoverBy(before, line); again.OldLineage != first.OldLineage && first.marksRead && again.marksRead {
		s.must(fmt.Errorf("a repeated recovery continues lineage %s, not %s", again.OldLineage, first.OldLineage))
	}
}

// useCheckpoint recovers from a checkpoint that the operator names, if L1 comes to anchor it.
func useCheckpoint(s *simulation) {
	var answer struct {
		Checkpoint struct {
			Name   string `json:"name"`
			Batch  uint64 `json:"batch"`
			Header string `json:"header_hash"`
		} `json:"checkpoint"`
	}
	s.must(json.Unmarshal(s.insist("backup checkpoint create -o json"), &answer))
	made := answer.Checkpoint
	proven := func() bool { return s.newest().Cursor().Heads().Proven > made.Batch }
	anchored := func() bool { // a rollback may have replaced its batch
		held := s.l1.state().Committed
		return made.Batch-1 < uint64(len(held)) && fmt.Sprintf("%x", held[made.Batch-1].Hash()) == made.Header
	}
	if await(4*reportLimit, proven) && anchored() {
		s.recoverBy(s.loseAll(), "recover checkpoint "+made.Name+withConfig+s.takeOver())
	}
}

// restoreBackup sometimes halts the cluster just after the backup. The archive then ends with the batch that is open in
// the backup, and is the only source of that batch's end.
func restoreBackup(s *simulation) {
	if s.day.backup == "" {
		takeBackup(s)
		if s.schedule.chance(60) {
			s.haltScope("all")
			time.Sleep(2 * time.Second) // the batch is sealed and archived
		}
	}
	s.loseAndRecover("backup restore backup")
}

// loseClusterAndL1 recovers from the archive alone. That cluster only serves reads, until its remedy replaces it.
func loseClusterAndL1(s *simulation) {
	before := s.loseAll()
	cur := before.survivor.machine.Cursor()
	newest, _ := cur.Batch(cur.Heads().Published)
	before.named = newest.HeaderHash
	s.permitHalts(cursor.HaltRecoveredWithoutL1)
	s.recoverBy(before, fmt.Sprintf("recover da --root 0x%x", newest.Root)+withConfig)
}

// loseClusterAndDecisions leaves nothing in the archive that has the decisions.
func loseClusterAndDecisions(s *simulation) {
	if !s.day.pruned { // then the checkpoints stand in for payloads
		s.loseDecisions(pick(s.schedule, "recover", "recover l1"), func() {
			s.deleteObjects("decisions/", "checkpoints/", "recovered/")
		})
	}
}

// restoreWithoutDecisions leaves a backup that has every transition, but not the last decision.
func restoreWithoutDecisions(s *simulation) {
	s.haltScope("intake")
	takeBackup(s)
	changeSetting(s)
	s.loseDecisions("backup restore backup", func() { s.deleteObjects("decisions/", "marks/") })
}

// loseClusterAndKey has the owner replace the submitter, who has signed the decisions, before the recovery.
func loseClusterAndKey(s *simulation) {
	if !s.day.rotated.Load() {
		s.loseDecisions(pick(s.schedule, "recover", "recover l1"), s.nameNewSubmitter)
	}
}

// loseDecisions loses the cluster, and then the record of its decisions. The operator has exported the settings.
func (s *simulation) loseDecisions(line string, destroy func()) {
	if s.minVersion < fsm.Version { // the recovery would change it, as documented
		return
	}
	s.day.settings = s.path("settings.json")
	s.must(os.WriteFile(s.day.settings, s.insist("config export"), 0o600))
	before := s.loseAll()
	time.Sleep(longestArchiveHang)
	destroy()
	s.ledger.PermitNewDay()
	before.decisions = s.decisions.onlyExported()
	s.recoverBy(before, line+withConfig+s.takeOver())
}

// startEmpty has replicas without data recover by themselves.
func startEmpty(s *simulation) {
	before := s.loseAll()
	sources := s.sourcesOf(before, "recover"+withConfig)
	s.l1.takeShown()
	s.replaceLineage(s.ledger.NewCluster())
	s.day.automatic = true
	for _, r := range s.replicas {
		s.start(r, nil)
	}
	if !await(settleLimit, func() bool { return s.current().Index() > 0 }) {
		s.checks.fail("empty replicas do not recover")
		return
	}
	sources.L1 = s.l1.takeShown()
	s.current().Recovered(sources)
	s.compareDecisions(before, "automatic")
}

// markInterval is how often a leader writes its high-water mark to a bucket.
const markInterval = 30 * time.Second

// restoreVolumes puts an older snapshot of each replica's volume back. Only the archive and L1 can tell, so they work
// meanwhile. The cluster must halt before it accepts anything.
func restoreVolumes(s *simulation) {
	if s.schedule.chance(50) { // then L1 cannot tell
		s.haltScope("anchoring")
	}
	older := map[*replica]volume.Image{}
	var applied, logged uint64
	for _, r := range s.replicas {
		p := r.current()
		older[r], applied = p.snapshot(), max(applied, p.machine.AppliedIndex())
		logged = max(logged, p.stores.mayEnd())
	}
	copied := s.newest().Status()
	marked := func() bool { // a copy that is younger than the last mark looks current, as documented
		if copied.Index < logged { // the copies will apply the rest of their logs too
			copied = s.newest().Status()
			return false
		}
		mark := s.lastMark()
		return mark.Sequence > copied.Heads.Applied && mark.Index > copied.Index
	}
	if s.newest().Cursor().Halted(cursor.ScopeIntake) || !await(markInterval+reportLimit, marked) {
		return
	}
	s.loseAll()
	s.permitHalts(cursor.HaltOlderCopy)
	s.replaceLineage(s.current().Copy(applied))
	defer s.unreliable.Store(s.unreliable.Swap(false))
	for _, r := range s.replicas {
		s.start(r, older[r])
	}
	s.within(recoveryLimit, "report", func() error {
		if !s.newest().Cursor().Halted(cursor.ScopeIntake) {
			return errors.New("all replicas are older copies, and intake is not halted")
		}
		return nil
	})
}

// takeOver returns the flag with which a recovery hands the contract over. Sometimes the guardian is not at hand.
func (s *simulation) takeOver() string { return pick(s.schedule, "", asGuardian, asGuardian) }

// loseAndRecover loses the cluster. The operator may have a directory as evidence: the leader's, or that of a replica
// which failed before the last election.
func (s *simulation) loseAndRecover(line string) {
	var failed *process
	if s.schedule.chance(60) || !s.leased { // without a lease, clients use keys, which only the evidence has
		line += " --evidence " + oldDirectory
		if s.schedule.chance(40) {
			failed = s.failBeforeMark()
		}
	}
	lost := s.loseAll()
	lost.survivor = cmp.Or(failed, lost.survivor)
	s.recoverBy(lost, line+withConfig+s.takeOver())
}

// failBeforeMark cuts the power of a follower, and waits for a high-water mark that knows more than its disk. Anchoring
// is halted, or L1 would soon know more than both.
func (s *simulation) failBeforeMark() *process {
	s.haltScope("anchoring")
	cast := s.leaderFirst()
	failed := cast[1].current()
	powerCut(s, cast[1])
	time.Sleep(2 * time.Second)
	s.makeLeader(cast[2]) // a new leader writes its mark at once
	await(reportLimit, func() bool { return s.lastMark().Sequence > failed.machine.Status().Heads.Applied })
	return failed
}

// lastMark returns the high-water mark that the leader has written last.
func (s *simulation) lastMark() archive.Mark {
	return s.leaderFirst()[0].current().manager.Keeper.RecoveryStatus().Mark
}
