package simulation

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A recovery follows its runbook. Afterwards the decisions are compared with those before, and the report's losses with
// the clients' receipts.

var recoveries = []incident{
	loseQuorum, loseQuorum, loseCluster, loseCluster, useCheckpoint, restoreBackup, restoreBackup, restoreBackup,
	loseClusterAndL1, loseClusterAndDecisions, startEmpty, restoreVolumes,
}

// decisionsArchived is how long a decision may take to reach an archive that works.
const decisionsArchived = 4 * time.Second

// loseQuorum leaves one disk. If that is the leader's, no acknowledged transition is lost.
func loseQuorum(s *simulation) {
	before, survivor := s.loseAll(), pick(s.schedule, s.replicas...)
	if survivor == before.leader {
		before.saved = before.records
	}
	s.recoverBy(before, "recover quorum --survivor "+s.place(survivor.current().left)+withConfig+s.takeOver())
}

func loseCluster(s *simulation) {
	before := s.loseAll()
	s.recoverBy(before, "recover l1"+s.evidence(before)+withConfig+s.takeOver())
}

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
	first, _ := s.runRecovery(line)
	s.must(checkLoss(first, before))
	if again := s.recoverBy(before, line); again.OldLineage != first.OldLineage && readMarks(first) && readMarks(again) {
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
		held := s.l1.state().committed
		return made.Batch-1 < uint64(len(held)) && fmt.Sprintf("%x", held[made.Batch-1].Hash()) == made.Header
	}
	if await(4*reportLimit, proven) && anchored() {
		s.recoverBy(s.loseAll(), "recover checkpoint "+made.Name+withConfig+s.takeOver())
	}
}

func restoreBackup(s *simulation) {
	if s.day.backup == "" {
		takeBackup(s)
	}
	backedUp := s.acked.all()[:s.day.backedUp]
	before := s.loseAll()
	before.saved = slices.DeleteFunc(backedUp, record.removed)
	s.recoverBy(before, "backup restore backup"+s.evidence(before)+withConfig+s.takeOver())
}

// loseClusterAndL1 recovers from the archive alone. That cluster only serves reads, until its remedy replaces it.
func loseClusterAndL1(s *simulation) {
	before := s.loseAll()
	cur := before.leader.current().machine.Cursor()
	newest, _ := cur.Batch(cur.Heads().Published)
	s.recoverBy(before, fmt.Sprintf("recover da --root 0x%x", newest.Root)+withConfig)
}

// loseClusterAndDecisions leaves nothing in the archive that has the decisions. The recovered cluster must wait for the
// operator, who has exported the settings.
func loseClusterAndDecisions(s *simulation) {
	if s.newest().Status().MinVersion < fsm.Version { // the recovery would raise it, as documented
		return
	}
	s.day.settings = s.path("settings.json")
	s.must(os.WriteFile(s.day.settings, s.insist("config export"), 0o600))
	before := s.loseAll()
	time.Sleep(longestArchiveHang)
	s.deleteObjects("decisions/", "checkpoints/")
	delete(before.decisions, onlyLeaseTrades)
	s.recoverBy(before, "recover l1"+withConfig+s.takeOver())
	s.expectHalt(cursor.HaltUnknownDecisions)
}

// startEmpty has replicas without data recover by themselves.
func startEmpty(s *simulation) {
	before, old := s.loseAll(), s.beginLineage(recovery.Report{})
	for _, r := range s.replicas {
		s.start(r, nil, func(c *config.Config) { c.Recovery.Automatic = true })
	}
	await(settleLimit, func() bool {
		for _, r := range s.replicas {
			s.first.recoveredUpTo(old, r.current().machine.Cursor().Heads().Applied)
		}
		return old.kept > 0
	})
	s.compareDecisions(before, "automatic")
}

// markInterval is how often a leader writes its high-water mark to a bucket.
const markInterval = 30 * time.Second

// restoreVolumes puts an older snapshot of each replica's volume back. Only the archive and L1 can tell, so they work
// meanwhile. The cluster must halt before it accepts anything.
func restoreVolumes(s *simulation) {
	older := map[*replica]volume.Image{}
	for _, r := range s.replicas {
		older[r] = r.current().snapshot()
	}
	copied := s.newest().Status()
	marked := func() bool { // a copy that is younger than the last mark looks current, as documented
		mark := s.leaderFirst()[0].current().manager.Keeper.RecoveryStatus().Mark
		return mark.Sequence > copied.Heads.Applied && mark.Index > copied.Index
	}
	if s.newest().Cursor().Halted(cursor.ScopeIntake) || !await(markInterval+reportLimit, marked) {
		return
	}
	s.loseAll()
	s.beginLineage(recovery.Report{Sequence: math.MaxUint64}).next.stale = true // the remedy decides what is lost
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

// evidence returns the flag that names the old leader's directory, in half of the cases.
func (s *simulation) evidence(before lostCluster) string {
	if s.schedule.chance(50) {
		return ""
	}
	return " --evidence " + s.place(before.leader.current().left)
}

// lostCluster is the truth about a cluster at its end.
type lostCluster struct {
	leader    *replica
	decisions map[string]string
	records   []record      // acknowledged, and not rolled back
	saved     []record      // those that the recovery's source has for certain
	mark      recovery.Mark // the last one that its leader wrote
	logged    uint64        // the last index of its longest log
	// rollbacks are those that any replica has applied, in any lineage. A leader on an older copy knows fewer.
	rollbacks []cursor.RollbackRecord
}

// afterUnseen returns the cluster after the rollbacks that were in a log, but not yet applied. A recovery from a
// survivor, or with evidence, applies them.
func (lost lostCluster) afterUnseen(recovered []cursor.RollbackRecord) lostCluster {
	unseen := slices.DeleteFunc(slices.Clone(recovered), func(back cursor.RollbackRecord) bool {
		return back.Index > lost.logged || slices.ContainsFunc(lost.rollbacks, func(seen cursor.RollbackRecord) bool {
			// A recovery may lower the index and the time of a rollback that it inherits.
			return seen.Number == back.Number && seen.AppliedTo == back.AppliedTo && seen.AppliedFrom == back.AppliedFrom
		})
	})
	removed := func(r record) bool {
		n := r.receipt.GetAcceptedSequence()
		return slices.ContainsFunc(unseen, func(back cursor.RollbackRecord) bool {
			return back.AppliedTo < n && n <= back.AppliedFrom
		})
	}
	lost.records = slices.DeleteFunc(slices.Clone(lost.records), removed)
	lost.saved = slices.DeleteFunc(slices.Clone(lost.saved), removed)
	return lost
}

// loseAll cuts the power of all replicas, once their decisions have had time to reach the archive.
func (s *simulation) loseAll() (lost lostCluster) {
	lost.decisions = decisionsOf(s.newest())
	wasHalted := s.newest().Cursor().Halted(cursor.ScopeAnchoring)
	s.unreliable.Store(false)
	time.Sleep(decisionsArchived)
	s.unreliable.Store(true)
	lost.leader = s.leaderFirst()[0]
	if m := lost.leader.current().manager; m != nil {
		lost.mark = m.Keeper.RecoveryStatus().Mark
	}
	s.crashAll()
	time.Sleep(probeLimit) // the last answers arrive
	cur := lost.leader.current().machine.Cursor()
	lost.rollbacks = cur.Rollbacks()
	for l := s.first; l != nil; l = l.next {
		lost.rollbacks = append(lost.rollbacks, l.rollbacks...)
	}
	for _, r := range s.replicas {
		index, _ := r.current().stores.end()
		lost.logged = max(lost.logged, index)
	}
	if wasHalted && cur.Halted(cursor.ScopeAnchoring) {
		for n, _ := cur.NextAnchor(cursor.Commit); n <= cur.Heads().Sealed; n++ {
			b, _ := cur.Batch(n)
			s.holdBack(b.HeaderHash, cursor.HaltOperator)
		}
	}
	s.l1.with(func() { s.l1.irrevocable = append(s.l1.irrevocable, s.l1.chain.Pending()...) })
	s.day.removeCauses() // the new cluster has other machines
	s.day.splitSeal.Store(0)
	s.day.meddled.Store(true)
	lost.records = slices.DeleteFunc(s.acked.all(), record.removed)
	return lost
}

const onlyLeaseTrades = "that only a lease trades"

// decisionsOf returns what only an operator may change, by its name.
func decisionsOf(m *fsm.Machine) map[string]string {
	at, cur := m.Status(), m.Cursor()
	d := map[string]string{
		"the minimum version": fmt.Sprint(at.MinVersion), "the program version": fmt.Sprint(at.ProgramVersion),
		"that the core must attest": fmt.Sprint(cur.CoreRequired()),
	}
	if at.Lease.State != fsm.LeaseFree {
		d[onlyLeaseTrades] = "true"
	}
	for _, setting := range cursor.Settings() {
		if value, given := cur.Setting(setting, 0); given {
			d[setting.Key()] = fmt.Sprint(value)
		}
	}
	for _, o := range cur.Outflows(at.ClockMs) {
		d[fmt.Sprint("the daily limit of asset ", o.Asset)] = fmt.Sprint(o.Daily)
	}
	return d
}

// runRecovery runs a command that recovers, and returns its report with the directory that it has made.
func (s *simulation) runRecovery(line string) (*recovery.Report, string) {
	dir, report := s.place(nil), new(recovery.Report)
	line = strings.Replace(line, "restore backup", "restore "+s.day.backup, 1)
	s.insist("%s --dir %s --accept-data-loss", line, dir) // the later --dir counts
	raw, err := os.ReadFile(filepath.Join(dir, "recovery.json"))
	s.must(cmp.Or(err, json.Unmarshal(raw, report)))
	return report, dir
}

// recoverBy runs a recovery, and starts each replica on a copy of the result.
func (s *simulation) recoverBy(before lostCluster, line string) *recovery.Report {
	report, dir := s.runRecovery(line)
	if s.checks.err() != nil {
		return report
	}
	s.trace.note("recovery", "up to transition %d of batch %d; lost: %s", report.Sequence, report.Batch, report.Lost.Text)
	s.beginLineage(*report)
	disk, behind := s.imageOf(dir), s.lag != nil && report.L1Block > 0
	if behind {
		defer s.outlastLag(time.Now())
	}
	for i, r := range s.replicas {
		if s.start(r, disk.Copied()); i == 0 {
			s.must(checkLoss(report, before.afterUnseen(r.current().machine.Cursor().Rollbacks())))
			s.must(s.checks.inherit(r.current().machine))
			if behind { // no replica leads yet
				s.l1.fallBehind(r.current().machine.Cursor())
			}
			if s.day.settings == "" { // now too, because a sequencer that takes the lease again would hide its loss
				s.must(before.keptBy(r.current().machine, report.Way))
			}
		}
	}
	s.compareDecisions(before, report.Way)
	return report
}

// beginLineage tells the checks and the clients that a new cluster begins, and returns the old one.
func (s *simulation) beginLineage(report recovery.Report) *lineage {
	old := s.lineage.Load()
	old.id = s.newest().Status().Lineage
	hadContract := slices.Contains(s.l1.state().takers, old.id) || old.id == s.first.id
	old.bypassed = !continues(report, old.id, hadContract, s.newest().Cursor().Epoch().Counter > 0)
	s.first.recoveredUpTo(old, report.Sequence)
	old.next = &lineage{number: old.number + 1}
	s.lineage.Store(old.next)
	return old
}

func (s *simulation) compareDecisions(before lostCluster, way string) {
	s.trace.reach("recovery", way)
	s.recovers()
	if s.day.settings != "" && s.newest().Cursor().HaltedFor(cursor.HaltUnknownDecisions) != 0 {
		s.insist("config apply %s", s.day.settings) // as the halt's remedy says
	}
	s.must(before.keptBy(s.newest(), way))
}

// keptBy checks that a recovered machine has the lost cluster's decisions.
func (lost lostCluster) keptBy(m *fsm.Machine, way string) error {
	after := decisionsOf(m)
	for _, name := range slices.Sorted(maps.Keys(lost.decisions)) {
		if was := lost.decisions[name]; after[name] != was {
			return fmt.Errorf("a recovery (%s) changes a decision, %s, from %q to %q", way, name, was, after[name])
		}
	}
	return nil
}

// checkLoss checks that a recovery keeps what its source has, and that its report counts each lost transition that its
// basis must know of. If the report counts for another lineage, it must say that it leaves the lost cluster out.
func checkLoss(report *recovery.Report, before lostCluster) error {
	for _, r := range before.saved {
		if n := r.receipt.GetAcceptedSequence(); n > report.Sequence {
			return fmt.Errorf("a recovery by %s ends at transition %d, although its source has %d",
				report.Way, report.Sequence, n)
		}
	}
	lost, id := report.Lost, hex.EncodeToString(before.mark.Lineage[:])
	admitted := refuses(report, "lineage "+id) || !readMarks(report)
	if lost.Basis != "none" && id != report.OldLineage && before.mark.TimeMs > lost.AsOfMs && !admitted {
		return fmt.Errorf("lineage %s is lost, and the report counts only for an earlier one: %+v", id, lost)
	}
	for _, r := range before.records {
		at := r.receipt.GetTimeMs()
		known := lost.Basis == "evidence" || lost.Basis == "mark" && at != 0 &&
			at < lost.AsOfMs-probeLimit.Milliseconds()
		if n := r.receipt.GetAcceptedSequence(); known && n > report.Sequence+lost.Transitions {
			return fmt.Errorf("transition %d is lost, and the report says: %+v", n, lost)
		}
	}
	return nil
}

func readMarks(report *recovery.Report) bool { return !refuses(report, "high-water marks") }

func refuses(report *recovery.Report, what string) bool {
	return slices.ContainsFunc(report.Refused, func(r recovery.Refusal) bool { return r.What == what })
}

// inherit learns a recovered machine's batches. Nobody may have seen the newest ones sealed.
func (c *checks) inherit(m *fsm.Machine) error {
	for _, info := range m.Unfinalized() {
		c.mu.Lock()
		c.batches[info.Batch] = info
		known := c.funds[info.HeaderHash] != nil
		c.mu.Unlock()
		if known {
			continue
		}
		sealed, err := m.Sealed(info.Batch)
		if err == nil {
			_, err = c.readFunds(sealed)
		}
		if err != nil {
			return fmt.Errorf("recovered batch %d: %w", info.Batch, err)
		}
	}
	return nil
}
