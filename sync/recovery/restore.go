package recovery

// A restore is a recovery with one more source, the backup, and a further target: the newest state that any source
// has. If nothing is newer than the backup, its whole state continues, as a survivor's does (quorum.go). Otherwise the
// replay goes up to L1's newest batch, and on through the archived batches that had not reached L1.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// wayRestore is the Way of a restore's report.
const wayRestore = "restore"

// markLag is how much later than a batch's seal a mark certainly counts the batch's transitions.
const markLag = 5 * time.Second

// RestorePlan is a planned restore.
type RestorePlan struct {
	plan     *Plan
	backup   *Backup
	machine  *fsm.Machine // the backup's state; nil once it is known that the replay is needed
	held     fsm.Status   // of that state
	lineages [][16]byte   // whose batches may continue the history
	latest   Mark         // the last one that a leader wrote; zero if there is none
	sequence uint64       // the newest transition that is restored; 0 if its batch cannot be read
}

// PlanRestore builds the backup's state, and finds what L1 and the archive add to it. The caller closes the plan.
func PlanRestore(ctx context.Context, c Config, b *Backup) (_ *RestorePlan, err error) {
	r := &RestorePlan{plan: newPlan(c, wayRestore, "the backup"), backup: b, machine: fsm.New(c.Machine)}
	defer func() {
		if err != nil {
			r.Close()
		}
	}()
	r.plan.backup = b.store
	if err = r.load(ctx); err != nil {
		return nil, err
	}
	if err = r.readL1(ctx); err != nil {
		return nil, err
	}
	stranded, err := r.followArchive(ctx)
	if err != nil {
		return nil, err
	}
	if err = r.chooseStart(ctx); err != nil {
		return nil, err
	}
	r.describeLoss(stranded)
	return r, nil
}

// Close releases the backup's state.
func (r *RestorePlan) Close() {
	if r.machine != nil {
		r.machine.Close()
		r.machine = nil
	}
}

// load builds the backup's state, and refuses that of another contract.
func (r *RestorePlan) load(ctx context.Context) error {
	c := r.plan.config
	c.Progress(Progress{Stage: StageCheckpoint})
	content, err := NewCheckpoints(r.backup.store).Open(ctx, r.backup.Manifest)
	if err != nil {
		return err
	}
	defer content.Close() //nolint:errcheck // read only
	if err = r.machine.Restore(content); err != nil {
		return fmt.Errorf("recovery: the backup's state: %w", err)
	}
	r.held = r.machine.Status()
	if of, want := r.held.Genesis, c.Genesis; of.Contract != want.Contract ||
		want.Contract != ([20]byte{}) && of.ChainID != want.ChainID {
		return fmt.Errorf("%w: the backup is of contract %x on chain %d, the configuration names %x on chain %d",
			ErrUnanchored, of.Contract, of.ChainID, want.Contract, want.ChainID)
	}
	return nil
}

// readL1 begins the chain with L1's batches, or without an L1 with the backup's newest batch. It also finds out which
// lineage the history has come to.
func (r *RestorePlan) readL1(ctx context.Context) error {
	p, m := r.plan, r.backup.Manifest
	p.lineage, p.keep, r.lineages = r.held.Lineage, 1, [][16]byte{r.held.Lineage}
	if p.config.Contract == nil {
		if p.chain.genesis = m.Root; m.Batch > 0 {
			p.chain = headerChain{unknown: m.Batch - 1, wanted: []Wanted{{Number: m.Batch, HeaderHash: m.HeaderHash}}}
		}
		p.Report.Batch, p.Report.HeaderHash, p.Report.Root = m.Batch, hexOf(m.HeaderHash[:]), hexOf(m.Root[:])
		return nil
	}
	p.config.Progress(Progress{Stage: StageAnchors})
	if _, err := p.readAnchors(ctx); err != nil {
		return err
	}
	if err := p.config.Contract.CheckNotFrozen(ctx); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	p.want(uint64(len(p.history.Commits)))
	p.keep = max(p.Report.Finalized, 1)
	// If the contract has another lineage, the cluster was recovered since the backup. That supersedes the backup's
	// newest transitions, unless the recovered cluster never ran.
	for _, lineage := range [][16]byte{p.history.State.Lineage, r.held.Lineage} {
		marks, err := p.readMarks(ctx, lineage)
		if err != nil {
			return fmt.Errorf("recovery: read the high-water marks: %w", err)
		}
		if r.latest = marks.Latest; r.latest.Sequence > 0 {
			p.lineage, r.lineages = lineage, [][16]byte{lineage}
			return nil
		}
	}
	r.lineages = append(r.lineages, p.history.State.Lineage)
	return nil
}

// reverted reports whether a transition or a batch that existed at a time had been rolled back when the last mark was
// written.
func (r *RestorePlan) reverted(sequence, number uint64, atMs int64) bool {
	return r.latest.TimeMs > atMs+markLag.Milliseconds() && (r.latest.Sequence < sequence || r.latest.Batch < number)
}

// laterBatches returns the headers of the intact batches above the chain's end that no rollback is known to have
// removed. It leaves out net diffs, which the new cluster could not execute.
func (r *RestorePlan) laterBatches(ctx context.Context) (map[[32]byte]batch.Header, error) {
	p, known, later := r.plan, map[[32]byte]bool{}, map[[32]byte]batch.Header{}
	for _, w := range p.chain.wanted {
		known[w.HeaderHash] = true
	}
	for _, store := range []*da.Archive{r.backup.store, p.config.Set.Archive()} {
		found, unread, err := archivedHeaders(ctx, store, known)
		if err == nil && unread.count > 0 {
			err = unread.err()
		}
		if err != nil {
			return nil, fmt.Errorf("recovery: look for batches after the backup: %w", err)
		}
		for hash, h := range found {
			known[hash] = true
			if h.Number <= p.chain.last() || h.PayloadKind != batch.PayloadTransitions {
				continue
			}
			if _, err = p.fetcher().get(ctx, archived(h)); err == nil {
				later[hash] = h
			} else if errors.Is(err, da.ErrAbsent) {
				p.Report.refuse(fmt.Sprintf("batch %d", h.Number), err)
			} else {
				return nil, err
			}
		}
	}
	for n := p.chain.last() + 1; n <= r.held.Batch; n++ { // these may not have been published
		if b, err := r.machine.SealedHeader(n); err == nil {
			later[b.Hash] = b.Header
		}
	}
	maps.DeleteFunc(later, func(_ [32]byte, h batch.Header) bool {
		beforeBackup := h.SealTimeMs < r.held.ClockMs && h.LastSequence > r.held.Heads.Applied
		return beforeBackup || r.reverted(h.LastSequence, h.Number, h.SealTimeMs) ||
			!slices.Contains(r.lineages, h.Lineage)
	})
	return later, nil
}

func archived(h batch.Header) Wanted {
	return Wanted{Number: h.Number, HeaderHash: h.Hash(), Ref: da.ArchiveRef(h)}
}

// followArchive extends the chain up to the batch that was sealed last among those that continue it. A rollback leaves
// its batches in the archive, but their replacements are sealed later. stranded is the batch that was sealed last of
// all, if a missing batch separates it from the chain.
func (r *RestorePlan) followArchive(ctx context.Context) (stranded *batch.Header, err error) {
	p := r.plan
	later, err := r.laterBatches(ctx)
	if err != nil || len(later) == 0 {
		return nil, err
	}
	var end [32]byte
	if p.chain.last() > 0 {
		end = p.chain.hashOf(p.chain.last())
	}
	byAge := func(a, b batch.Header) int {
		return cmp.Or(cmp.Compare(a.SealTimeMs, b.SealTimeMs), cmp.Compare(a.Number, b.Number))
	}
	byNumber := func(a, b batch.Header) int { return cmp.Compare(a.Number, b.Number) }
	headers := slices.SortedFunc(maps.Values(later), byNumber)
	continues, tip := map[[32]byte]bool{end: true}, batch.Header{}
	for _, h := range headers {
		if continues[h.ParentHash] {
			if continues[h.Hash()] = true; byAge(h, tip) > 0 {
				tip = h
			}
		}
	}
	if newest := slices.MaxFunc(headers, byAge); byAge(newest, tip) > 0 {
		stranded = &newest
	}
	var path []Wanted
	chosen := map[[32]byte]batch.Header{} // by parent
	for h, ok := tip, tip.Number > 0; ok; h, ok = later[h.ParentHash] {
		path, chosen[h.ParentHash] = append(path, archived(h)), h
	}
	r.reportForks(headers, chosen)
	if slices.Reverse(path); len(path) > 0 {
		hash := tip.Hash()
		p.chain.wanted, r.sequence = append(p.chain.wanted, path...), tip.LastSequence
		p.Report.Batch, p.Report.HeaderHash, p.Report.Root = tip.Number, hexOf(hash[:]), hexOf(tip.PostRoot[:])
	}
	return stranded, nil
}

// reportForks reports each batch that has the same parent as a chosen one, unless a leader wrote a mark after it had
// sealed the chosen one. Without such a mark, nothing tells a rollback from replicas that ran on older copies.
func (r *RestorePlan) reportForks(headers []batch.Header, chosen map[[32]byte]batch.Header) {
	for _, h := range headers {
		c, ok := chosen[h.ParentHash]
		if !ok || c.Hash() == h.Hash() || r.latest.TimeMs > c.SealTimeMs && r.latest.Batch >= c.Number {
			continue
		}
		r.plan.Report.refuse(fmt.Sprintf("batch %d, header %x, and its successors", h.Number, h.Hash()),
			fmt.Errorf("the history forks: another batch %d was sealed later, and no mark confirms it. That is right "+
				"after a rollback; if replicas sealed it on older copies of their data, move %s out of the archive "+
				"and restore again", c.Number, da.ObjectName(c.Hash())))
	}
}

// chooseStart decides between the backup's whole state and a replay.
func (r *RestorePlan) chooseStart(ctx context.Context) error {
	p, m, applied := r.plan, r.backup.Manifest, r.held.Heads.Applied
	own := start{name: "the backup", batch: m.Batch, manifest: m, archive: r.backup.store}
	unfit := p.chain.checkStart(Listed{Manifest: m})
	empty := m.Batch == 0 && m.Root == (Digest{}) && p.chain.genesis == ([32]byte{})
	p.Report.OldLineage = hexOf(p.lineage[:])
	if (unfit == nil || empty) && p.Report.L1Last <= m.Batch && r.sequence <= applied &&
		p.lineage == r.held.Lineage && !r.reverted(applied, r.held.Batch, r.held.ClockMs) {
		p.Report.Batch, p.Report.HeaderHash, p.Report.Root = m.Batch, hexOf(m.HeaderHash[:]), hexOf(m.Root[:])
		p.Report.From, p.Report.FromBatch, r.sequence = own.name, m.Batch, applied
		p.estimateLoss(ctx)
		return nil
	}
	r.Close()
	switch {
	case empty:
		p.starts = []start{{name: "genesis"}}
	case unfit == nil:
		p.starts = []start{own}
	default:
		p.Report.refuse(own.name, unfit)
	}
	if p.config.Contract != nil { // the archive may have a nearer checkpoint
		if err := p.chooseStarts(ctx, ""); err != nil {
			return err
		}
	}
	if n := p.chain.last(); r.sequence == 0 && n > 0 {
		if got, err := p.fetcher().get(ctx, p.chain.after(n - 1)[0]); err == nil { // Check reports an error
			r.sequence = got.Header.LastSequence
		}
	}
	p.describe(ctx)
	p.Report.Next = append(p.Report.Next, "once the cluster runs, repeat any `holdfast config set`, such as "+
		"withdrawal limits: batches do not hold these values")
	return nil
}

// describeLoss corrects the loss that the marks or the evidence show by what the backup and the archive show.
func (r *RestorePlan) describeLoss(stranded *batch.Header) {
	report := &r.plan.Report
	l := report.Lost
	if stale := l.LastSequence < r.held.Heads.Applied && l.AsOfMs < r.held.ClockMs; l.Basis == "none" || stale {
		report.Lost = Loss{Basis: "none", Text: "nothing that the backup, the archive or L1 holds; " +
			"the archive has no newer high-water mark, so it is unknown whether later transitions were accepted"}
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

// Check reads every payload that the restore needs, as [Plan.Check] does.
func (r *RestorePlan) Check(ctx context.Context) error {
	if r.machine != nil {
		return nil // it needs none
	}
	return r.plan.Check(ctx)
}

// DryRun returns the plan's report.
func (r *RestorePlan) DryRun() *Report {
	if r.sequence == 0 {
		return r.plan.DryRun()
	}
	report := r.plan.Report
	report.DryRun = true
	report.settleLoss(r.sequence)
	return &report
}

// Run puts back what is missing or damaged in the archive, and then makes the data directory as [Plan.Run] does.
func (r *RestorePlan) Run(ctx context.Context) (*Report, error) {
	p, archive := r.plan, r.plan.config.Set.Archive()
	if err := storage.Vacant(p.config.Directory); err != nil {
		return nil, err
	}
	p.config.Progress(Progress{Stage: StagePayloads})
	if err := copyCheckpoints(ctx, r.backup.store, archive, r.backup.Manifest); err != nil {
		return nil, fmt.Errorf("recovery: refill the archive: %w", err)
	}
	_, copied, err := copyObjects(ctx, r.backup.store, archive, true)
	if err != nil {
		return nil, fmt.Errorf("recovery: refill the archive: %w", err)
	}
	p.Report.Refused = append(p.Report.Refused, copied.Damaged...)
	if r.machine == nil {
		return p.Run(ctx)
	}
	p.Report.settleLoss(r.sequence)
	held := Held{Term: r.backup.Manifest.Term, ClockMs: r.held.ClockMs}
	return (&QuorumPlan{Report: p.Report, Held: held, plan: p, machine: r.machine}).Run(ctx)
}
