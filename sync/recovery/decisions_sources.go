package recovery

// Decisions come from the newest of these sources: a survivor or the evidence, the backup, the leader's records, and
// the checkpoints. Idempotency keys come from the newest one that is a whole state.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// origin is a source of decisions. A leader's record has no other remains.
type origin struct {
	name string
	kind decide.SourceKind
	term uint64
	fsm.Remains
}

func (o origin) source() decide.Source {
	d := o.Decisions
	return decide.Source{
		Kind: o.kind, Lineage: d.Genesis.Lineage, ClockMs: d.ClockMs, Term: o.term, Index: d.Index, Sequence: d.Sequence,
		Rollbacks: d.Cursor.Rollbacks(), OlderCopy: d.Cursor.HaltedFor(cursor.HaltOlderCopy) != 0,
	}
}

// learned is what the sources say.
type learned struct {
	newest   origin         // zero if no source has decisions
	keys     origin         // zero if none is a whole state
	alleged  *fsm.Decisions // of the last record, if another account than the submitter has signed it
	silent   [][16]byte     // the later holders of the contract, which have left no source
	recorded bool           // the last record of the lineage that has the newest decisions has been read
	markTerm uint64         // of the last mark of the lineage that has the newest decisions
	down     bool           // the archive stayed unreachable, so reads are no longer repeated
}

// reread repeats a failed read of the archive, but only once if it keeps reaching its deadline.
func reread[T any](ctx context.Context, p *Plan, l *learned, read func() (T, error)) (T, error) {
	value, err := replay.Repeat(ctx, read, func(repeats int, err error) bool {
		if l.down = l.down || repeats > 0 && errors.Is(err, context.DeadlineExceeded); l.down || !archive.MayPass(err) {
			return false
		}
		p.config.Logger.WarnContext(ctx, "a source of decisions failed; reading it again", "error", err)
		return true
	})
	l.down = l.down || errors.Is(err, da.ErrUnreachable)
	return value, err
}

func newestOrigin(origins []origin, lineages [][16]byte) origin {
	sources := make([]decide.Source, len(origins))
	for i, o := range origins {
		sources[i] = o.source()
	}
	if i := decide.Newest(sources, lineages); i >= 0 {
		return origins[i]
	}
	return origin{}
}

// learn reads the sources of decisions, once. loaded is the start of the replay, if that has been read.
func (p *Plan) learn(ctx context.Context, loaded origin) error {
	if p.learned != nil {
		return nil
	}
	lineages, err := p.lineagesOf(ctx, loaded)
	if err != nil {
		return err
	}
	p.learned, err = p.readSources(ctx, lineages, loaded)
	return err
}

// learnEarlier reads the decisions of the cluster whose history continues, if those of a successor are the newest.
func (p *Plan) learnEarlier(ctx context.Context) (err error) {
	d, i := p.learned.newest.Decisions, slices.Index(p.holders, p.lineage)
	if p.request.UsesEverySource() && d != nil && i > 0 && slices.Contains(p.holders[:i], d.Genesis.Lineage) {
		p.earlier, err = p.readSources(ctx, p.holders[i:], origin{})
	}
	return err
}

// origins returns the states that the plan has read.
func (p *Plan) origins(loaded origin) (states []origin) {
	for _, c := range p.candidates {
		states = append(states, c.origin)
	}
	if loaded.Decisions != nil {
		states = append(states, loaded)
	}
	return states
}

// readSources reads the decisions of the first of the lineages that has any.
func (p *Plan) readSources(ctx context.Context, lineages [][16]byte, loaded origin) (*learned, error) {
	states := slices.DeleteFunc(p.origins(loaded), func(o origin) bool {
		return o.Decisions.Index <= 1 && len(o.Batches) == 0 // a book has no decisions
	})
	if dir := p.config.Evidence; dir != "" {
		machine, held, failed := loadNode(ctx, dir, p.config.Machine)
		if failed == nil { // estimateLoss reports a failure
			states = append(states, origin{"the evidence", decide.Directory, held.entryTerm, machine.Remains()})
			machine.Close()
		}
	}
	l := &learned{}
	list := p.listCheckpoints(ctx, l)
	states = p.withNewestCheckpoint(ctx, list, states, lineages, l)
	p.noteUnreadManifests(list, states, lineages)
	l.keys = newestOrigin(states, lineages)
	for _, lineage := range lineages {
		records, failed := p.readRecords(ctx, lineage, l)
		if failed != nil {
			return nil, failed
		}
		origins := slices.DeleteFunc(slices.Concat(states, records), func(o origin) bool {
			return o.Decisions.Genesis.Lineage != lineage
		})
		if len(origins) > 0 {
			marks, _ := p.readMarks(ctx, lineage) // the count of the loss reports a failure
			l.newest, l.markTerm = newestOrigin(origins, lineages), marks.Latest.Term
			break
		}
		l.silent = append(l.silent, lineage)
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	return l, nil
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
	states := p.origins(loaded)
	slices.SortStableFunc(states, func(a, b origin) int { return cmp.Compare(b.Decisions.ClockMs, a.Decisions.ClockMs) })
	for _, o := range states {
		// A checkpoint that the plan chose itself may be a trial's, unless the history has a batch of its lineage.
		if o.Decisions != loaded.Decisions || len(o.Batches) == 0 {
			add(o.Decisions.Genesis.Lineage)
		}
		for _, h := range slices.Backward(o.Batches) {
			add(h.Lineage)
		}
	}
	return lineages, nil
}

// readRecords returns the usable records of a lineage, and notes in l what an unusable last one alleges. It fails only
// if the cluster ran a later release.
func (p *Plan) readRecords(ctx context.Context, lineage [16]byte, l *learned) (records []origin, _ error) {
	names, err := reread(ctx, p, l, func() ([]string, error) {
		return archive.DecisionsNames(ctx, p.config.Set.Archive(), lineage)
	})
	if err != nil {
		p.Report.refuse("the records of decisions", err)
		names = nil
	}
	for i, name := range names {
		switch d, err := p.readDecisions(ctx, name, l); {
		case errors.Is(err, fsm.ErrMinVersion):
			return nil, err
		case err == nil:
			l.recorded = i == len(names)-1
			records = append(records,
				origin{"the leader's record " + name, decide.Record, archive.TermOf(name), fsm.Remains{Decisions: d}})
		default:
			if p.Report.refuse(name, err); i == len(names)-1 {
				l.alleged = cmp.Or(l.alleged, d)
			}
		}
	}
	return records, nil
}

// readDecisions reads a record. If the plan has read L1, the contract's submitter must have signed it. An intact
// record of another signer is returned together with the error.
func (p *Plan) readDecisions(ctx context.Context, name string, l *learned) (*fsm.Decisions, error) {
	record, err := reread(ctx, p, l, func() ([]byte, error) { return archive.LoadDecisions(ctx, p.config.Set.Archive(), name) })
	if err != nil {
		return nil, err
	}
	encoded, who, err := archive.OpenDecisions(record, p.authority())
	if err != nil {
		return nil, err
	}
	d, err := fsm.DecodeDecisions(encoded) // a stranger's record is refused for its signer, whatever it contains
	if p.config.Contract != nil && who != p.history.State.Submitter {
		err = fmt.Errorf("%x signed it, which is not the contract's submitter", who)
	}
	return d, err
}
