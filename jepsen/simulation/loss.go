package simulation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/volume"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// The loss of a cluster is a permit. The ledger is told what is intact, and judges the recovery and its report.

// oldDirectory stands for the surviving data directory, as in the remedies.
const oldDirectory = "cluster/node1/data"

// lostCluster is what is left of a cluster.
type lostCluster struct {
	survivor  *process    // whose disk the operator has; the last leader, unless the incident chooses another
	named     cursor.Hash // the batch that the operator asks for; zero for the newest
	decisions []decided   // a recovery must continue with one of these
}

// loseAll cuts the power of all replicas. Sometimes their last answers have not reached the clients.
func (s *simulation) loseAll() (lost lostCluster) {
	s.random.faulty.Store(s.schedule.chance(s.turmoil))
	time.Sleep(s.schedule.upTo(pick(s.schedule, probeLimit, 2*decisionsArchived)))
	if s.schedule.chance(50) {
		s.net.with(func() { s.net.deaf = true })
		time.Sleep(500 * time.Millisecond)
	}
	lost.survivor = s.leaderFirst()[0].current()
	since := s.unarchivedSince()
	s.crashAll()
	s.random.faulty.Store(false)
	time.Sleep(probeLimit) // the last answers arrive
	s.net.with(func() { s.net.deaf = false })
	s.permitHalts(cursor.HaltSuperseded, cursor.HaltL1Differs, cursor.HaltHeldBack, cursor.HaltRecovered)
	lost.decisions = s.mayForget(since, lost.survivor.machine.Cursor())
	s.l1.with(func() { s.l1.irrevocable = append(s.l1.irrevocable, s.l1.chain.Pending()...) })
	s.day.removeCauses() // the new cluster has other machines
	s.day.splitSeal.Store(0)
	s.day.meddled.Store(true)
	return lost
}

// disk describes the data directory that a process has left.
func (p *process) disk() *ledger.Disk {
	d := &ledger.Disk{Cluster: p.lineage.Cluster, Index: p.machine.AppliedIndex()}
	end, term := p.stores.end()
	for index := d.Index + 1; index <= end; index++ { // logs that share an entry share all before it
		if e, ok := p.lineage.applied.Load(index); ok && e.(entry).term == term {
			d.Index = index
		}
	}
	d.Further = max(p.stores.mayEnd(), d.Index) - d.Index
	return d
}

// takeShown returns the contract's states that endpoints have served since the last call, and that at the head.
func (l *l1) takeShown() (shown []*ledger.Contract) {
	l.with(func() { shown, l.shown = append(l.shown, &l.states[l.chain.Head()].Contract), nil })
	return shown
}

// recovered is the result of a command that recovers.
type recovered struct {
	recovery.Report
	dir       string // empty if the state is offered through the archive
	sources   ledger.Sources
	marksRead bool // no fault has kept it from reading the high-water marks
}

// runRecovery runs a command that recovers, and checks the loss that it reports.
func (s *simulation) runRecovery(lost lostCluster, line string) *recovered {
	r := &recovered{sources: s.sourcesOf(lost, line)}
	if !usesEverySource(line) || s.lag != nil { // replicas would wait for endpoints that lag behind an offer
		r.dir = s.place(nil)
		line += " --dir " + r.dir // the later --dir counts
	}
	if !usesEverySource(line) { // the operator recovers less on purpose
		line += " --force"
	}
	line = strings.NewReplacer(" backup --", " "+s.day.backup+" --", oldDirectory, s.place(lost.survivor.left)).
		Replace(line)
	s.retry(func() error {
		began := time.Now()
		s.l1.takeShown()
		stdout, err := s.command("%s --accept-data-loss -o json", line)
		r.sources.L1, r.marksRead = s.l1.takeShown(), !s.archiveFailed("marks", began)
		if strings.Contains(fmt.Sprint(err), "has been recovered already") { // the report of that attempt is lost
			line += " --force"
		}
		r.Report = recovery.Report{}
		if err = cmp.Or(err, json.Unmarshal(stdout, &r.Report)); err != nil || r.dir != "" {
			return err
		}
		return s.handOver(r)
	})
	if s.checks.err() != nil {
		return r
	}
	s.trace.note("recovery", "up to transition %d of batch %d; lost: %s", r.Sequence, r.Batch, r.Lost.Text)
	told := ledger.Report{Sequence: r.Sequence, Lost: r.Lost.Transitions, Unknown: r.Lost.Basis == "none"}
	for _, unused := range append(r.Refused, recovery.Refusal{What: "lineage " + r.OldLineage}) {
		var id []byte
		if _, err := fmt.Sscanf(unused.What, "lineage %x", &id); err == nil {
			told.Named = append(told.Named, [16]byte(id))
		} else if unused.What == "high-water marks" && !r.marksRead {
			r.sources.Marked = nil
		}
	}
	s.current().Reported(r.sources, told)
	return r
}

// sourcesOf returns what the archive has now, and what a command line gives a recovery besides.
func (s *simulation) sourcesOf(lost lostCluster, line string) ledger.Sources {
	objects := maps.Collect(s.archive.Range) // a write that hangs may still arrive
	sources := ledger.Sources{
		Newest: usesEverySource(line), Batch: lost.named, Marked: map[[16]byte]time.Time{},
		Archived: func(hash [32]byte) bool { return objects[da.ObjectName(hash)] != nil },
	}
	for l := s.first; l != nil; l = l.next {
		sources.Marked[l.id] = s.lastWritten("marks", l.id)
	}
	if strings.Contains(line, "--survivor") {
		sources.Survivor = lost.survivor.disk()
	}
	if strings.Contains(line, "--evidence") {
		sources.Evidence = lost.survivor.disk()
	}
	if strings.Contains(line, " backup --") {
		sources.Backup = &s.day.backedUp
	}
	return sources
}

// recoverBy runs a recovery, and starts the replicas.
func (s *simulation) recoverBy(lost lostCluster, line string) *recovered {
	result := s.runRecovery(lost, line)
	if s.checks.err() != nil {
		return result
	}
	for _, d := range []*ledger.Disk{result.sources.Survivor, result.sources.Evidence, result.sources.Backup} {
		if l := s.current(); d != nil && d.Cluster == l.Cluster {
			l.saved = max(l.saved, d.Index)
		}
	}
	s.replaceLineage(s.ledger.NewCluster())
	var disk volume.Image
	if result.dir != "" {
		disk = s.imageOf(result.dir)
	}
	first := s.replicas[0]
	if s.startRecovered(first, disk); s.checks.err() == nil && s.current().Index() == 0 {
		s.checks.fail("%s has not taken the recovered state", first.id)
	}
	if s.checks.err() != nil {
		return result
	}
	if last := s.current().Recovered(result.sources); last != result.Sequence {
		s.checks.fail("rule 6: %d transitions are recovered, and the report says %d", last, result.Sequence)
	}
	if s.day.settings == "" { // now too, because a sequencer that takes the lease again would hide its loss
		s.must(lost.keptBy(first.current().machine, result.Way, result.Batch))
	}
	if s.lag != nil && result.L1Block > 0 { // no replica leads yet
		s.permitHalts(cursor.HaltAnotherChain)
		s.l1.fallBehind(first.current().machine.Cursor())
		defer s.outlastLag(time.Now())
	}
	for _, r := range s.replicas[1:] {
		s.startRecovered(r, disk)
	}
	if s.schedule.chance(s.turmoil) {
		s.sleepRandom()
		s.strike()
	}
	s.compareDecisions(lost, result.Way)
	return result
}
