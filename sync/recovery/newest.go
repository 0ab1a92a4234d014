package recovery

// The plan of a whole state or of the newest one: facts.go gathers what the sources say, decide.Plan picks the history,
// and this file turns that into a chain, its starts and a report.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// planFromStates completes a plan that has the caller's candidates.
func (p *Plan) planFromStates(ctx context.Context) error {
	if err := p.beginChain(ctx); err != nil {
		return err
	}
	facts, err := p.gather(ctx)
	if err != nil {
		return err
	}
	planned, err := p.pick(ctx, &facts)
	if err == nil && p.request.UsesEverySource() && p.config.Contract != nil {
		given := len(p.candidates)
		if err = p.addArchivedStates(ctx, planned, facts); err == nil && len(p.candidates) > given {
			planned, err = p.pick(ctx, &facts)
		}
	}
	if err != nil {
		return err
	}
	if facts.AsItIs && planned.Replay != "" {
		return fmt.Errorf("%w: %s cannot continue from L1's batch %d, because %s; continue from L1 with "+
			"`holdfast recover --config FILE --survivor DIR`",
			replay.ErrUnanchored, p.candidates[0].name, p.Report.L1Last, planned.Replay)
	}
	p.follow(planned, facts)
	if err = p.learnEarlier(ctx); err != nil {
		return err
	}
	var ranUntilMs int64 // when the cluster whose history continues last ran; 0 if no source shows that
	if planned.Replay == "" {
		p.continueWhole(p.candidates[planned.State])
		ranUntilMs = p.whole.status.ClockMs
		p.estimateLoss(ctx)
		err = p.inherit(ctx, &p.whole.Remains)
	} else {
		err = p.planReplay(ctx)
	}
	uncounted := p.Report.Lost.Basis == "none"
	p.describeLoss(planned)
	if ranUntilMs = cmp.Or(p.Report.Lost.AsOfMs, ranUntilMs); uncounted && ranUntilMs > 0 {
		p.nameLaterLineages(ctx, ranUntilMs)
	}
	p.countCorrected(planned.Corrected)
	p.describeSources(planned, facts)
	p.warnOfReplacedEnd()
	return err
}

// pick completes the facts with the candidates, and has the history picked.
func (p *Plan) pick(ctx context.Context, f *decide.Facts) (planned decide.Planned, err error) {
	if err = p.gatherStates(ctx, f); err != nil {
		return planned, err
	}
	for {
		if planned = decide.Plan(*f); planned.Replay != "" {
			return planned, nil
		}
		c := p.candidates[planned.State]
		if same, err := p.holdsUnsealed(ctx, c, planned.Path); same || err != nil {
			return planned, err
		}
		c.unfit, f.States[planned.State].Unfit = decide.OtherHistory, decide.OtherHistory
	}
}

// holdsUnsealed reports whether a state has the transitions of the batches after its own. The numbers alone do not show
// it, because a log may end with entries that were never committed.
func (p *Plan) holdsUnsealed(ctx context.Context, c *candidate, path []batch.Header) (same bool, _ error) {
	var sealed []command.Transition
	for _, h := range path {
		if h.Number <= c.status.Batch {
			continue
		}
		transitions, err := p.transitionsOf(ctx, h)
		if err != nil {
			return false, err
		}
		sealed = append(sealed, transitions...)
	}
	m, err := p.load(ctx, c)
	if err != nil {
		return false, err
	}
	err = m.Read(func(r *fsm.Reader) error {
		own := r.Unsealed()
		same = slices.Equal(own[:min(len(own), len(sealed))], sealed)
		return nil
	})
	return same, err
}

// transitionsOf reads the transitions of a batch that L1 lacks.
func (p *Plan) transitionsOf(ctx context.Context, h batch.Header) ([]command.Transition, error) {
	got, err := p.payload(ctx, archived(h).Commit())
	if err != nil {
		return nil, err
	}
	transitions, err := batch.DecodePayload(got.Content, batch.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("%w: batch %d: %w", archive.ErrDamaged, h.Number, err)
	}
	return transitions, nil
}

// follow extends the chain by the picked batches, and reports the forks and the lineages that are passed over.
func (p *Plan) follow(planned decide.Planned, f decide.Facts) {
	p.lineage, p.sequence, p.unanchored = planned.Lineage, planned.Sequence, planned.Path
	for _, h := range planned.Path {
		w := archived(h)
		p.chain.Wanted = append(p.chain.Wanted, w)
		p.Report.Batch, p.Report.HeaderHash, p.Report.Root = h.Number, hexOf(w.HeaderHash[:]), hexOf(h.PostRoot[:])
	}
	for _, lineage := range f.Holders {
		if lineage == p.lineage {
			break
		}
		if f.Lineages[lineage].Mark.Sequence == 0 {
			p.nameUnmarked(lineage)
		}
	}
	for _, fork := range planned.Forks {
		p.Report.refuse(fmt.Sprintf("batch %d, header %x, and its successors", fork.Other.Number, fork.Other.Hash()),
			fmt.Errorf("the history forks: another batch %d was sealed later, and no mark confirms it. That is right "+
				"after a rollback; if replicas sealed it on older copies of their data, move %s out of the archive "+
				"and run this again", fork.Chosen.Number, da.ObjectName(fork.Chosen.Hash())))
	}
}

// continueWhole makes a candidate's state the recovered one.
func (p *Plan) continueWhole(c *candidate) {
	r, s := &p.Report, &c.status
	p.whole, p.sequence = c, s.Heads.Applied
	r.Batch, r.HeaderHash, r.Root, r.From, r.FromBatch = s.Batch, hexOf(c.hash[:]), hexOf(s.Root[:]), c.name, s.Batch
	r.Unsealed = c.transitionsAfter(s.Batch)
}

// planReplay plans to rebuild the state from the nearest start.
func (p *Plan) planReplay(ctx context.Context) error {
	p.Close()
	if p.request.UsesEverySource() && p.chain.Last() == 0 && p.chain.Genesis == [32]byte{} {
		return fmt.Errorf("%w, and no other source has a history: begin a new cluster instead", ErrNothing)
	}
	for _, c := range p.candidates {
		s := &c.status
		err := p.checkLazily(archive.Listed{Manifest: &archive.Manifest{Batch: s.Batch, Root: s.Root, HeaderHash: c.hash}})
		switch {
		case s.Batch == 0 && s.Root == [32]byte{} && p.chain.Genesis == s.Root:
			p.starts = append(p.starts, start{name: "genesis"})
		case err != nil:
			p.Report.refuse(c.name, err)
		default:
			p.starts = append(p.starts, c.start)
		}
	}
	if p.request.UsesEverySource() && p.config.Contract != nil {
		p.published = replay.NewPublished(p.config.Contract, p.config.Set.Beacon())
	}
	if p.config.Contract == nil {
		p.orderStarts(ctx, false)
	} else if err := p.chooseStarts(ctx, ""); err != nil { // the archive may have a nearer checkpoint
		return err
	}
	if p.learned.newest.Decisions == nil { // the start may name further lineages
		p.learned = nil
	}
	p.describe(ctx)
	return nil
}

// describeLoss corrects the loss that the marks or the evidence show by what the newest state and the archive show.
func (p *Plan) describeLoss(planned decide.Planned) {
	report, stranded := &p.Report, planned.Stranded
	if planned.Newest >= 0 {
		p.compareLoss(p.candidates[planned.Newest], planned.Superseded)
	}
	if stranded == nil {
		return
	}
	report.refuse(fmt.Sprintf("the archived batches up to %d", stranded.Number),
		errors.New("a batch between them and the restored one is missing"))
	if stranded.LastSequence > report.Lost.LastSequence {
		report.Lost = Loss{
			Basis: "archive", LastSequence: stranded.LastSequence, AsOfMs: stranded.SealTimeMs,
			Batches: stranded.Number - min(stranded.Number, report.Batch),
		}
	}
}

// compareLoss corrects the loss by the newest state.
func (p *Plan) compareLoss(c *candidate, superseded bool) {
	report, l, s := &p.Report, p.Report.Lost, &c.status
	stale := !superseded && l.LastSequence < s.Heads.Applied && l.AsOfMs < s.ClockMs
	replaced, ahead := p.lineage != s.Lineage, p.sequence > 0 && s.Heads.Applied > p.sequence
	switch own := hexOf(s.Lineage[:]); {
	case p.request.Goal == SurvivorsState && report.OldLineage != own:
		report.OldLineage, report.Lost = own, Loss{Basis: "none", Text: "unknown: another cluster has had the " +
			"contract, and all that it accepted is lost, unless " + c.name + " holds it too"}
	case p.request.UsesEverySource() && !replaced && ahead && s.Heads.Applied > l.LastSequence:
		report.Lost = Loss{
			Basis: "evidence", LastSequence: s.Heads.Applied, AsOfMs: s.ClockMs,
			Batches: s.Batch - min(s.Batch, report.Batch),
		}
	case l.Basis != "none" && !stale:
	case replaced:
		report.Lost = Loss{Basis: "none", Text: "unknown: " + c.name + " is of another lineage than the restored " +
			"history, and no high-water mark shows what was accepted last"}
	default:
		report.Lost = Loss{Basis: "none", Text: "unknown: the archive has no high-water mark that is newer than " +
			c.name + ", so later transitions may have been accepted"}
	}
}

// describeSources reports what each source holds.
func (p *Plan) describeSources(planned decide.Planned, f decide.Facts) {
	found := func(source, format string, args ...any) {
		p.Report.Found = append(p.Report.Found, Finding{source, fmt.Sprintf(format, args...)})
	}
	if f.EndSequence > 0 && p.config.Contract != nil {
		found("L1", "up to transition %d, in batch %d", f.EndSequence, p.history.State.LastCommitted)
	}
	text := "no later batch of this history"
	for _, h := range planned.Path {
		if slices.Contains(f.Archived, h) {
			text = fmt.Sprintf("up to transition %d, in batch %d", h.LastSequence, h.Number)
		}
	}
	if len(p.request.Backups) > 0 {
		found("the batches of archive and backups", "%s", text)
	} else if !f.AsItIs {
		found("the archive", "%s", text)
	}
	if m := f.Lineages[p.lineage].Mark; m.Sequence > 0 {
		found("the last leader's mark", "it had accepted transition %d by %s", m.Sequence, timeText(m.TimeMs))
	}
	for i, c := range p.candidates {
		text = fmt.Sprintf("up to transition %d, as of %s", c.status.Heads.Applied, timeText(c.status.ClockMs))
		if h := c.held; h.Index > 0 {
			text += fmt.Sprintf("; its log ends at index %d in term %d, and is known to be committed up to %d",
				h.Index, h.Term, h.Known)
		}
		if i == planned.Newest && c.status.Heads.Applied > p.sequence {
			text += "; its end is not used, because " + string(cmp.Or(planned.Replay, f.States[i].Unfit))
		}
		found(c.name, "%s", text)
	}
}
