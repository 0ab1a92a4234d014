package recovery

// The plan of the newest state: facts.go gathers what the sources say, decide.Plan picks the history, and this file
// turns that into a chain, its starts and a report.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// Ways of plans that go beyond L1's last batch.
const (
	wayNewest  = "newest"
	wayRestore = "restore"
)

// Sources are what is left of a cluster besides L1, the DA providers and the archive.
type Sources struct {
	Directories []string // of stopped replicas; they are only read
	Backups     []*Backup
	// OnlySealed leaves out the transitions that are in no batch. [Plan.Restore] needs that.
	OnlySealed bool
}

// PlanNewest plans the recovery of the longest safe history that any source has. The caller closes the plan.
func PlanNewest(ctx context.Context, c Config, from Sources) (*Plan, error) {
	p := newPlan(c, wayNewest, "the newest state")
	p.sources = from
	var given []*candidate
	for _, b := range from.Backups {
		given = append(given,
			checkpointCandidate("the backup of "+timeText(b.Manifest.MadeMs), NewCheckpoints(b.store), b.Manifest))
	}
	for _, dir := range from.Directories { // last, so that the likeliest one stays loaded
		given = append(given, directoryCandidate(dir))
	}
	for _, state := range given {
		if err := p.addIfIntact(ctx, state); err != nil {
			p.Close()
			return nil, err
		}
	}
	if err := p.planNewest(ctx); err != nil {
		p.Close()
		return nil, err
	}
	return p, nil
}

// planNewest completes a plan that has the caller's candidates.
func (p *Plan) planNewest(ctx context.Context) error {
	if err := p.beginChain(ctx); err != nil {
		return err
	}
	facts, err := p.gather(ctx)
	if err != nil {
		return err
	}
	planned, err := p.pick(ctx, &facts)
	if err == nil && p.way == wayNewest && p.config.Contract != nil {
		given := len(p.candidates)
		if err = p.addArchivedStates(ctx, planned); err == nil && len(p.candidates) > given {
			planned, err = p.pick(ctx, &facts)
		}
	}
	if err != nil {
		return err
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
	if p.way == wayNewest {
		p.describeSources(planned, facts)
		p.warnOfReplacedEnd()
	}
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
		got, err := p.payload(ctx, archived(h).commit())
		if err != nil {
			return false, err
		}
		transitions, err := batch.DecodePayload(got.Content, batch.DefaultLimits())
		if err != nil {
			return false, fmt.Errorf("%w: batch %d: %w", ErrDamaged, h.Number, err)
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

// follow extends the chain by the picked batches, and reports the forks and the lineages that are passed over.
func (p *Plan) follow(planned decide.Planned, f decide.Facts) {
	p.lineage, p.sequence, p.unanchored = planned.Lineage, planned.Sequence, planned.Path
	for _, h := range planned.Path {
		w := archived(h)
		p.chain.wanted = append(p.chain.wanted, w)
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
	for _, h := range c.Batches {
		if h.Number > s.Batch {
			r.Unsealed += h.LastSequence + 1 - h.FirstSequence
		}
	}
}

// planReplay plans to rebuild the state from the nearest start.
func (p *Plan) planReplay(ctx context.Context) error {
	p.Close()
	if p.way == wayNewest && p.chain.last() == 0 && p.chain.genesis == [32]byte{} {
		return fmt.Errorf("%w, and no other source has a history: begin a new cluster instead", ErrNothing)
	}
	for _, c := range p.candidates {
		s := &c.status
		err := p.checkLazily(Listed{Manifest: &Manifest{Batch: s.Batch, Root: s.Root, HeaderHash: c.hash}})
		switch {
		case s.Batch == 0 && s.Root == [32]byte{} && p.chain.genesis == s.Root:
			p.starts = append(p.starts, start{name: "genesis"})
		case err != nil:
			p.Report.refuse(c.name, err)
		default:
			p.starts = append(p.starts, c.start)
		}
	}
	if p.way == wayNewest && p.config.Contract != nil {
		p.published = NewPublished(p.config.Contract, p.config.Set.Beacon())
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
	switch {
	case p.way == wayNewest && !replaced && ahead && s.Heads.Applied > l.LastSequence:
		report.Lost = Loss{
			Basis: "evidence", LastSequence: s.Heads.Applied, AsOfMs: s.ClockMs,
			Batches: s.Batch - min(s.Batch, report.Batch),
		}
	case l.Basis != "none" && !stale:
	case replaced:
		report.Lost = Loss{Basis: "none", Text: "unknown: " + c.name + " is of another lineage than the restored " +
			"history, and no high-water mark shows what was accepted last"}
	default:
		report.Lost = Loss{Basis: "none", Text: "nothing that " + c.name + ", the archive or L1 holds; " +
			"the archive has no newer high-water mark, so it is unknown whether later transitions were accepted"}
	}
	if later := l.Basis != "none" && s.ClockMs > l.AsOfMs; replaced && (ahead || later) {
		report.refuse(c.name+"'s newest transitions", fmt.Errorf("they go up to sequence %d of lineage %x, but the "+
			"history continues with another lineage. Those outside the restored batches are lost, and may be missing "+
			"from the count", s.Heads.Applied, s.Lineage))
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
	if len(p.sources.Backups) > 0 {
		found("the batches of archive and backups", "%s", text)
	} else {
		found("the archive", "%s", text)
	}
	if m := f.Lineages[p.lineage].Mark; m.Sequence > 0 {
		found("the last leader's mark", "it had accepted transition %d by %s", m.Sequence, timeText(m.TimeMs))
	}
	for i, c := range p.candidates {
		text = fmt.Sprintf("up to transition %d, as of %s", c.status.Heads.Applied, timeText(c.status.ClockMs))
		if i == planned.Newest && c.status.Heads.Applied > p.sequence {
			text += "; its end is not used, because " + string(cmp.Or(planned.Replay, f.States[i].Unfit))
		}
		found(c.name, "%s", text)
	}
}
