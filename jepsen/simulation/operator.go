package simulation

import (
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/chain"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
)

// Once in a run the operator has a bad day. A few incidents are drawn, and none is resolved before the next. Often the
// cluster is lost as well. Orders, deposits, exits and proofs continue meanwhile, and L1 and the archive stay unreliable.
// Only then does the operator end the halts (remedies.go).

// incident is something that an operator does, or has to deal with. It does nothing where the deployment rules it out.
type incident func(s *simulation)

var incidents = []incident{
	changeSetting, changeSetting, activateVersion, replaceMember, takeBackup, leaderLosesL1, oneRootDiffers,
	haltByHand, haltByHand, haltByProgram, guardianReverts, guardianReverts, rootsDiffer, executorsDiffer, coreDiffers,
	anotherChain, forgedFinality, forgedFreeze, lateReorg, archiveLosesBatch, archiveLosesRecords,
}

// openings are incidents that need a cluster without a halt, and leave it without one.
var openings = []incident{
	removedBatchLands, revertUndone, foreignCommit, foreignCommit, prunePayloads, publishCheckpoint, rotateSubmitter,
	revertBetweenPolls, theftIsReplayedWithout,
}

// maintenance is the reason of the operator's own halts.
const maintenance = "maintenance"

// day is the state of the bad day.
type day struct {
	meddled  atomic.Bool // the guardian has acted, so anchors that were in flight may fail
	rotated  atomic.Bool // the submitter has been replaced
	heldBack sync.Map    // the time of each held

	otherChain    atomic.Pointer[chain.Chain] // that the endpoints serve
	splitSeal     atomic.Uint64               // the first batch of which replicas report different roots, or 0
	splitAfter    atomic.Uint64               // the applied index when that began
	wrongExecutor atomic.Bool                 // every execution gives a wrong root
	wrongCore     atomic.Bool                 // the core attests wrong checksums
	coreLiedMs    atomic.Int64                // when it last did

	settings  string      // the file to which they were exported
	backup    string      // the newest
	consent   string      // the last one that was given
	backedUp  ledger.Disk // what it has for certain
	archived  time.Time   // the archive must have the decisions from before
	pruned    bool        // the archive may lack early payloads
	automatic bool        // the operator has turned recovery.automatic on
	begun     bool        // and not over
	mending   bool        // the operator follows remedies, and does not wait for a whole cluster
	strikes   int         // faults during commands so far
}

// badDay plays the incidents and ends their halts. It begins once the commit of the imported book is final: if L1 holds
// no batch, a recovery tells the operator to begin a new cluster.
func (s *simulation) badDay(drawn []incident) {
	await(settleLimit, func() bool { return uint64(len(s.l1.finalState().Committed)) >= s.imported })
	s.day.begun = true
	for _, happen := range drawn {
		s.trace.note("incident", "%s", nameOf(happen))
		if happen(s); !s.recovers() {
			return
		}
		time.Sleep(s.schedule.upTo(time.Second))
	}
	s.mend()
	s.day.begun = false
	s.ledger.EndDay()
}

// permitHalts tells the ledger which halts a fault or a command is about to give cause for.
func (s *simulation) permitHalts(kinds ...cursor.HaltKind) {
	for _, kind := range kinds {
		s.ledger.PermitHalts(kind.String())
	}
}

// newest returns the state machine of the leader, or else of any replica.
func (s *simulation) newest() *fsm.Machine { return s.leaderFirst()[0].current().machine }

// limitWithdrawals gives the first asset a daily limit, which a few withdrawals reach.
func (s *simulation) limitWithdrawals() {
	amount := uint64(1 + s.schedule.below(1_000_000_000))
	done := s.ledger.Limit(1, amount)
	s.insist("config set risk.daily_withdrawals.1 %d", amount)
	done()
}

// preferLeaders names replicas that do not lead now, so that leadership moves in the middle of the run's faults.
func (s *simulation) preferLeaders() {
	var names []string
	for _, r := range s.leaderFirst()[1 : 1+s.preferred] {
		names = append(names, r.id)
	}
	s.insist("config set raft.preferred_leaders %s", strings.Join(names, ","))
}

func changeSetting(s *simulation) {
	switch {
	case s.limited && s.schedule.chance(30):
		s.limitWithdrawals()
	case s.leased && s.schedule.chance(30):
		s.insist("config set core.required true")
	default:
		key := pick(s.schedule, "l1.max_fee_gwei", "l1.max_blob_fee_gwei", "sessions.max_sessions")
		typed := time.Now()
		s.archiveDown.Store(s.schedule.chance(75))
		s.insist("config set %s %d", key, 500+s.schedule.below(500))
		if s.archiveDown.Load() {
			outageOfArchive(s, nil)
			s.expectRecord(typed)
		}
	}
}

func activateVersion(s *simulation) {
	if version := s.newest().Status().MinVersion; version < fsm.Version {
		s.stopsSessions.Store(version+1 >= fsm.StoppingSessions)
		s.insist("cluster upgrade activate --minimum %d", version+1)
	}
}

func replaceMember(s *simulation) { s.replace(pick(s.schedule, s.replicas...)) }

func (s *simulation) replace(r *replica) {
	r.current().crash()
	s.start(r, nil, func(c *config.Config) { c.Raft.Join = true })
	s.insist("cluster members replace %s", r.id)
	s.trace.reach("path", "member replaced")
}

func takeBackup(s *simulation) {
	l := s.current()
	s.day.backup = s.path(s.random.name() + ".tar")
	s.day.backedUp = ledger.Disk{Cluster: l.Cluster, Index: l.Acknowledged()}
	s.insist("backup --out %s"+withConfig, s.day.backup)
}

func (s *simulation) haltScope(scope string) {
	s.permitHalts(cursor.HaltOperator)
	s.insist("cluster halt --scope %s --reason %s", scope, maintenance)
}

func haltByHand(s *simulation) {
	scope := pick(s.schedule, "intake", "anchoring", "all", "all")
	s.haltScope(scope)
	if scope != "anchoring" {
		s.current().StopIntake(true)
		if scope == "all" && s.schedule.chance(75) { // intake must stay halted; after a failure, mend resumes both
			_, _ = s.command("cluster resume --scope anchoring --cause operator --reason %s", maintenance)
			time.Sleep(time.Second) // every client tries again
		}
	}
}

// haltByProgram has a program of the operator's own propose a halt, with a reason that no release writes.
func haltByProgram(s *simulation) {
	s.permitHalts(cursor.HaltOther)
	s.retry(func() error {
		return s.atLeader(func(p *process) error {
			halt := command.Halt{
				Scope: pick(s.schedule, command.ScopeIntake, command.ScopeAnchoring), TimeMs: p.node.TimeMs(),
				Reason: "the price feed is stale", Exit: "wait for the feed",
			}
			_, err := p.node.Propose(p.power, command.TypeHalt, halt.Append(nil))
			return err
		})
	})
}

func guardianReverts(s *simulation) { s.revertFrom(func(uint64) bool { return true }) }

// lateRevert has the guardian revert batches that no rollback can remove any more when the operator reacts. As with
// lateReorg, the operator deals with this at once.
func lateRevert(s *simulation) {
	s.revertFrom(s.outlivesRollback)
	s.mend()
}

// outlivesRollback reports whether the replicas will release the state from before a batch, and cannot rebuild it.
func (s *simulation) outlivesRollback(batch uint64) bool { return s.frugal && batch%2 == 0 }

// revertFrom pauses the contract, so that nothing more is verified. Then it reverts from an unverified batch that fits.
func (s *simulation) revertFrom(fits func(batch uint64) bool) {
	choices := func() (batches []uint64) {
		l1 := s.l1.state()
		for n := max(l1.Verified, s.imported) + 1; n <= uint64(len(l1.Committed)); n++ {
			if fits(n) {
				batches = append(batches, n)
			}
		}
		return batches
	}
	await(5*time.Second, func() bool { return len(choices()) > 0 })
	s.day.meddled.Store(true)
	s.permitHalts(cursor.HaltL1Differs)
	s.setPaused(true)
	earlier := len(s.l1.state().reverted)
	s.retry(func() error {
		batches := choices()
		if len(batches) == 0 || len(s.l1.state().reverted) > earlier {
			return nil
		}
		first := pick(s.schedule, batches...)
		if s.outlivesRollback(first) {
			defer s.awaitReleased(first - 1)
		}
		_, err := s.command("contract revert --from %d"+asGuardian, first)
		return err
	})
	s.awaitFinal()
	for _, hash := range s.l1.state().reverted[earlier:] {
		s.ledger.Reverted(hash)
		s.holdBack(hash, cursor.HaltL1Differs)
	}
	if s.schedule.chance(70) {
		s.setPaused(false)
	}
}

func (s *simulation) setPaused(paused bool) {
	s.retry(func() (err error) {
		switch {
		case s.l1.state().paused == paused:
		case paused:
			_, err = s.command("contract pause" + asGuardian)
		default:
			_, err = s.command("contract unpause --key-file %s", s.keyFile(owner))
		}
		return err
	})
}

// awaitFinal waits until no reorganization can undo a transaction of the guardian or the owner.
func (s *simulation) awaitFinal() {
	s.within(time.Minute, "finality", func() error {
		if s.l1.governing() {
			s.l1.endSpikeForGovernor()
			return errors.New("a transaction of the guardian or the owner is not final")
		}
		return nil
	})
}

// removeCauses repairs whatever an incident has broken outside the cluster.
func (d *day) removeCauses() {
	d.wrongExecutor.Store(false)
	d.wrongCore.Store(false)
}
