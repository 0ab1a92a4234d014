package recovery

// Decisions come from the newest of these sources: a survivor or the evidence, the backup, the leader's records, and
// the checkpoints. Idempotency keys come from the newest one that is a whole state.

import (
	"context"
	"encoding/hex"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// origin is a source of decisions. A leader's record has no other remains.
type origin struct {
	name string
	fsm.Remains
}

// learned is what the sources say.
type learned struct {
	newest origin // zero if no source has decisions
	keys   origin // zero if none is a whole state
	// covered is the newest accepted sequence at which the newest decisions are known to have been in effect.
	covered      uint64
	unread       bool // a source that may be newer could not be used
	unreadRecord bool // that source is a record which the archive lists
	down         bool // the archive stayed unreachable, so reads are no longer repeated
}

// mayPass reports whether an error may be the store's, and not one of what it holds.
func mayPass(err error) bool {
	lasting := []error{ErrDamaged, ErrNoCheckpoint, da.ErrAbsent, da.ErrTooLarge, fsm.ErrMinVersion}
	return err != nil && !slices.ContainsFunc(lasting, func(e error) bool { return errors.Is(err, e) })
}

// reread repeats a failed read of the archive up to three times, but only once if it keeps reaching its deadline.
func reread[T any](ctx context.Context, p *Plan, l *learned, read func() (T, error)) (T, error) {
	value, err := read()
	for try := 0; try < 3 && !l.down && mayPass(err); try++ {
		p.config.Logger.WarnContext(ctx, "a source of decisions failed; reading it again", "error", err)
		select {
		case <-ctx.Done():
			return value, err
		case <-time.After(100 * time.Millisecond << try):
		}
		value, err = read()
		l.down = errors.Is(err, context.DeadlineExceeded)
	}
	l.down = l.down || errors.Is(err, da.ErrUnreachable)
	return value, err
}

func newestOrigin(origins []origin, lineages [][16]byte) origin {
	sources := make([]decide.Source, len(origins))
	for i, o := range origins {
		d := o.Decisions
		sources[i] = decide.Source{
			Lineage: d.Genesis.Lineage, ClockMs: d.ClockMs, Index: d.Index,
			OlderCopy: d.Cursor.HaltedFor(cursor.HaltOlderCopy) != 0,
		}
	}
	if i := decide.Newest(sources, lineages); i >= 0 {
		return origins[i]
	}
	return origin{}
}

// learn reads the sources of decisions, once. loaded is the state that the plan has read already, if there is one.
func (p *Plan) learn(ctx context.Context, loaded origin) error {
	if p.learned != nil {
		return nil
	}
	lineages, err := p.lineagesOf(ctx, loaded)
	if err != nil {
		return err
	}
	var states []origin
	if d := loaded.Decisions; d != nil && (d.Index > 1 || len(loaded.Batches) > 0) { // a book has no decisions
		states = append(states, loaded)
	}
	if dir := p.config.Evidence; dir != "" {
		if machine, _, failed := loadNode(ctx, dir, p.config.Machine); failed == nil { // estimateLoss reports a failure
			states = append(states, origin{"the evidence", machine.Remains()})
			machine.Close()
		}
	}
	l := &learned{}
	states, lostCheckpoint := p.withNewestCheckpoint(ctx, states, lineages, l)
	l.keys = newestOrigin(states, lineages)
	for _, lineage := range lineages {
		records, lastUnread, failed := p.readRecords(ctx, lineage, l)
		if failed != nil {
			return failed
		}
		l.unread = l.unread || lastUnread
		if l.newest = newestOrigin(slices.Concat(states, records), [][16]byte{lineage}); l.newest.Decisions != nil {
			l.covered = max(l.covered, l.newest.Decisions.Sequence)
			l.unread = l.unread || lostCheckpoint && len(records) == 0
			break
		}
	}
	if ctx.Err() == nil {
		p.learned = l
	}
	return context.Cause(ctx)
}

// lineagesOf returns the lineages whose decisions count, the last one first. One that took the contract over may never
// have run, and then those of its predecessor are the newest.
func (p *Plan) lineagesOf(ctx context.Context, loaded origin) (lineages [][16]byte, _ error) {
	add := func(lineage [16]byte) {
		if lineage != ([16]byte{}) && !slices.Contains(lineages, lineage) {
			lineages = append(lineages, lineage)
		}
	}
	if err := p.readHolders(ctx); err != nil {
		return nil, err
	}
	for _, lineage := range p.holders {
		add(lineage)
	}
	add(p.lineage)
	// A checkpoint that the plan chose itself may be a trial's, unless the history has a batch of its lineage.
	chosen := p.backup == nil && len(p.starts) > 0
	if n := len(loaded.Batches); loaded.Decisions != nil && (!chosen || n == 0) {
		add(loaded.Decisions.Genesis.Lineage)
	}
	for _, h := range slices.Backward(loaded.Batches) {
		add(h.Lineage)
	}
	return lineages, nil
}

// withNewestCheckpoint adds the newest intact checkpoint to the states, unless one of them is as new. It need not be
// one that the book can start from. unread says that a newer one could not be read.
func (p *Plan) withNewestCheckpoint(
	ctx context.Context, states []origin, lineages [][16]byte, known *learned,
) (_ []origin, unread bool) {
	checkpoints := NewCheckpoints(p.config.Set.Archive())
	list, err := reread(ctx, p, known, func() ([]Listed, error) {
		all, failed := checkpoints.List(ctx)
		for _, l := range all {
			if mayPass(l.Err) {
				failed = l.Err
			}
		}
		return all, failed
	})
	unread = err != nil
	sources := make([]decide.Source, len(list))
	for i, l := range list {
		if m := l.Manifest; m != nil && (!m.isBook() || m.Index > 1) {
			lineage, _ := hex.DecodeString(m.Lineage) // a malformed one matches none
			sources[i] = decide.Source{ClockMs: m.MadeMs, Index: m.Index}
			copy(sources[i].Lineage[:], lineage)
		}
	}
	for {
		i := decide.Newest(sources, lineages)
		if i < 0 || slices.ContainsFunc(states, func(o origin) bool {
			d := o.Decisions
			return d.Genesis.Lineage == sources[i].Lineage && d.Index >= sources[i].Index
		}) {
			return states, unread
		}
		name := "checkpoint " + list[i].Name
		machine, err := reread(ctx, p, known, func() (*fsm.Machine, error) {
			return checkpoints.machine(ctx, list[i].Manifest, p.config.Machine)
		})
		if err == nil {
			remains := machine.Remains()
			machine.Close()
			return append(states, origin{name, remains}), unread
		}
		if !slices.ContainsFunc(p.Report.Refused, func(r Refusal) bool { return r.What == name }) {
			p.Report.refuse(name, err)
		}
		sources[i], unread = decide.Source{}, true
	}
}

// machine builds a checkpoint's state. The caller closes it.
func (c *Checkpoints) machine(ctx context.Context, m *Manifest, config fsm.Config) (*fsm.Machine, error) {
	content, err := c.Open(ctx, m)
	if err != nil {
		return nil, err
	}
	machine := fsm.New(config)
	if err = machine.Restore(content); err != nil {
		machine.Close()
		return nil, err
	}
	return machine, nil
}

// readRecords returns the usable records of a lineage, and notes in l how far they can be relied on. It fails only if
// the cluster ran a later release.
func (p *Plan) readRecords(
	ctx context.Context, lineage [16]byte, l *learned,
) (records []origin, lastUnread bool, _ error) {
	names, err := reread(ctx, p, l, func() ([]string, error) {
		return decisionsNames(ctx, p.config.Set.Archive(), lineage)
	})
	if err != nil {
		p.Report.refuse("the records of decisions", err)
		return nil, true, nil
	}
	marks, _ := p.readMarks(ctx, lineage) // estimateLoss reports a failure
	for _, name := range names {
		d, err := p.readDecisions(ctx, name, l)
		if errors.Is(err, fsm.ErrMinVersion) {
			return nil, true, err
		}
		if lastUnread = err != nil; lastUnread {
			p.Report.refuse(name, err)
			continue
		}
		records = append(records, origin{"the leader's record " + name, fsm.Remains{Decisions: d}})
		if name == decisionsName(lineage, marks.Latest.Term) { // that leader would have recorded a change
			l.covered = marks.Latest.Sequence
		}
	}
	l.unreadRecord = l.unreadRecord || lastUnread
	return records, lastUnread, nil
}
