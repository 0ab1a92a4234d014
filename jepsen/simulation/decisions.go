package simulation

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A recovery must keep each decision that had reached the archive, or had had the time to.

// decisionsArchived is how long a leader may take to write a decision to an archive that works.
const decisionsArchived = 4 * time.Second

// An export of the settings lacks these decisions.
const (
	onlyLeaseTrades = "that only a lease trades"
	ownHalt         = "the operator's halt of scope "
)

// decided is the decisions from a time on.
type decided struct {
	since    time.Time
	settings map[string]string          // what only an operator may change, by its name
	epoch    uint64                     // of the lease
	halted   bool                       // anchoring
	disputes map[cursor.HaltKind]uint64 // the batch of each halt that lasts as long as its batch
}

// decisions has the versions that a recovery may still continue with, oldest first.
type decisions struct {
	mu       sync.Mutex
	versions []decided
}

func (d *decisions) note(m *fsm.Machine) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.versions = append(d.versions, decisionsOf(m))
}

// since drops the versions that had been replaced before a time, and returns the others.
func (d *decisions) since(t time.Time) []decided {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(d.versions) > 1 && d.versions[1].since.Before(t) {
		d.versions = d.versions[1:]
	}
	return d.versions
}

// onlyExported leaves the newest settings, without the lease and the halts.
func (d *decisions) onlyExported() []decided {
	newest := d.since(time.Now())
	maps.DeleteFunc(newest[0].settings, func(name, _ string) bool {
		return name == onlyLeaseTrades || strings.HasPrefix(name, ownHalt)
	})
	newest[0].epoch = 0
	return newest
}

func decisionsOf(m *fsm.Machine) decided {
	at, cur := m.Status(), m.Cursor()
	d := map[string]string{
		"the minimum version": fmt.Sprint(at.MinVersion), "the program version": fmt.Sprint(at.ProgramVersion),
		"that the core must attest": fmt.Sprint(cur.AwaitsCore()),
	}
	if at.Lease.State != fsm.LeaseFree {
		d[onlyLeaseTrades] = "true"
	}
	disputes := map[cursor.HaltKind]uint64{}
	for _, h := range cur.Halts() {
		switch h.Kind { //nolint:exhaustive // the other halts are no decisions
		case cursor.HaltOperator:
			d[fmt.Sprint(ownHalt, h.Scope)] = h.Reason
		case cursor.HaltDisputedRoots, cursor.HaltExecution, cursor.HaltCoreDispute:
			disputes[h.Kind] = h.Batch
		}
	}
	for _, setting := range cursor.Settings() {
		if value, given := cur.Setting(setting, 0); given {
			d[setting.Key()], _ = cur.TextSetting(setting, "")
			d[setting.Key()] = cmp.Or(d[setting.Key()], fmt.Sprint(value))
		}
	}
	for _, o := range cur.Outflows(at.ClockMs) {
		d[fmt.Sprint("the daily limit of asset ", o.Asset)] = fmt.Sprint(o.Daily)
	}
	return decided{time.Now(), d, at.Lease.Epoch, slices.ContainsFunc(cur.Halts(), holdsBatches), disputes}
}

// holdsBatches reports whether a halt keeps batches from L1 until an operator acts.
func holdsBatches(h cursor.HaltRecord) bool {
	return h.Scope == cursor.ScopeAnchoring && h.Kind != cursor.HaltAnotherChain && h.Kind != cursor.HaltRecovered &&
		h.Kind != cursor.HaltRolledBack
}

// unarchivedSince returns the time from which the archive may lack the cluster's decisions. Those of a cluster
// without the contract do not count.
func (s *simulation) unarchivedSince() time.Time {
	l, due := s.current(), time.Now().Add(-decisionsArchived)
	if l != s.first && !slices.Contains(s.l1.finalState().Takers, l.id) {
		return s.day.archived
	}
	if written := s.lastWritten("decisions", l.id); written.After(s.day.archived) {
		s.day.archived = written
	}
	undisturbed := !s.archiveFailed("decisions", due) && !s.random.faulty.Load() && l.termBegan.Load() < due.UnixNano()
	if undisturbed && due.After(s.day.archived) {
		s.day.archived = due
	}
	return s.day.archived
}

// mayForget tells the checks that a recovery need not know the decisions since a time, and returns those that it may
// continue with. L1 shows a revert in any case.
func (s *simulation) mayForget(since time.Time, last *cursor.Cursor) []decided {
	s.current().PermitForgetting(since)
	for key, at := range s.day.heldBack.Range {
		if key.(held).why != cursor.HaltL1Differs && !at.(time.Time).Before(since) {
			s.day.heldBack.Delete(key)
		}
	}
	versions := s.decisions.since(since)
	if !slices.ContainsFunc(versions, func(d decided) bool { return !d.halted }) {
		for n, _ := last.NextAnchor(cursor.Commit); n <= last.Heads().Sealed; n++ {
			b, _ := last.Batch(n)
			s.holdBack(b.HeaderHash, cursor.HaltOperator)
		}
	}
	return versions
}

func (s *simulation) compareDecisions(before lostCluster, way string) {
	s.trace.reach("recovery", way)
	s.recovers()
	if s.newest().Cursor().HaltedFor(cursor.HaltRecovered) != cursor.ScopeIntake|cursor.ScopeAnchoring {
		s.checks.fail("a recovered cluster (%s) does not begin closed", way)
	}
	if s.day.settings != "" {
		s.insist("config apply %s", s.day.settings) // as the report says
	}
	s.must(before.keptBy(s.newest(), way, 0))
}

// keptBy checks that a recovered machine has the lost cluster's decisions, and its disputes up to a batch.
func (lost lostCluster) keptBy(m *fsm.Machine, way string, batch uint64) (err error) {
	after := decisionsOf(m)
	for _, d := range slices.Backward(lost.decisions) {
		if err = d.keptBy(after, batch); err == nil {
			return nil
		}
	}
	return fmt.Errorf("a recovery (%s) changes a decision, %w", way, err)
}

func (d decided) keptBy(after decided, batch uint64) error {
	for kind, n := range d.disputes {
		if n != 0 && n <= batch && after.disputes[kind] == 0 {
			return fmt.Errorf("the halt %s of batch %d", kind, n)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(d.settings)) {
		if was, is := d.settings[name], after.settings[name]; is != was {
			return fmt.Errorf("%s, from %q to %q", name, was, is)
		}
	}
	if after.epoch < d.epoch {
		return fmt.Errorf("the epoch of the lease, from %d to %d", d.epoch, after.epoch)
	}
	return nil
}

// expectRecord checks that the archive comes to have a record of the decisions from after a time.
func (s *simulation) expectRecord(after time.Time) {
	s.within(recoveryLimit, "record of a decision", func() error {
		if s.lastWritten("decisions", s.current().id).Before(after) {
			return errors.New("the archive's newest one is older")
		}
		return nil
	})
}
