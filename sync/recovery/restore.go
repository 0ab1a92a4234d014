package recovery

// A restore is a recovery with one more source, the backup, and a further target: the newest state that any source
// has. If nothing is newer than the backup, its whole state continues, as a survivor's does (quorum.go). Otherwise the
// replay goes up to L1's newest batch, and on through the archived batches that had not reached L1.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// wayRestore is the Way of a restore's report.
const wayRestore = "restore"

// RestorePlan is a planned restore.
type RestorePlan struct {
	plan     *Plan
	backup   *Backup
	machine  *fsm.Machine // the backup's state; nil once it is known that the replay is needed
	held     fsm.Status   // of that state
	used     bool         // the contract has belonged to its lineage
	sequence uint64       // the newest transition that is restored; 0 if its batch cannot be read
}

// PlanRestore builds the backup's state, and finds what L1 and the archive add to it. The caller closes the plan.
func PlanRestore(ctx context.Context, c Config, b *Backup) (_ *RestorePlan, err error) {
	r := &RestorePlan{plan: newPlan(c, wayRestore, "the backup"), backup: b}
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
	remains := r.machine.Remains()
	if err = r.plan.learn(ctx, origin{"the backup", decide.Copy, b.Manifest.Term, remains}); err != nil {
		return nil, fmt.Errorf("recovery: read the decisions: %w", err)
	}
	facts, err := r.gather(ctx, remains.Decisions)
	if err != nil {
		return nil, err
	}
	restored := decide.Restore(facts)
	r.follow(restored)
	if restored.Replay == "" {
		err = r.planWhole(ctx, &remains)
	} else {
		err = r.planReplay(ctx)
	}
	if err != nil {
		return nil, err
	}
	r.describeLoss(restored.Stranded, facts.Superseded())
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
func (r *RestorePlan) load(ctx context.Context) (err error) {
	c := r.plan.config
	c.Progress(Progress{Stage: StageCheckpoint})
	if r.machine, err = NewCheckpoints(r.backup.store).machine(ctx, r.backup.Manifest, c.Machine); err != nil {
		return fmt.Errorf("recovery: the backup's state: %w", err)
	}
	r.held = r.machine.Status()
	if of, want := r.held.Genesis, c.Genesis; decide.Foreign(of, want) != "" {
		return fmt.Errorf("%w: the backup is of contract %x on chain %d, the configuration names %x on chain %d",
			ErrUnanchored, of.Contract, of.ChainID, want.Contract, want.ChainID)
	}
	return nil
}

// readL1 begins the chain with L1's batches, or without an L1 with the backup's newest batch.
func (r *RestorePlan) readL1(ctx context.Context) error {
	p, m := r.plan, r.backup.Manifest
	p.lineage, p.keep = r.held.Lineage, 1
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
	err := p.config.Contract.CheckNotFrozen(ctx)
	if err == nil {
		r.used, err = p.config.Contract.LineageUsed(ctx, r.held.Lineage, p.history.Block)
	}
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if err = p.reach(ctx, 0); err != nil { // the archive's other objects may continue the history
		return err
	}
	p.want(p.Report.L1Last)
	p.keep = max(p.Report.Finalized, 1)
	return nil
}

// gather returns the facts that decide the restore.
func (r *RestorePlan) gather(ctx context.Context, own *fsm.Decisions) (decide.RestoreFacts, error) {
	p := r.plan
	later, err := r.laterBatches(ctx)
	f := decide.RestoreFacts{
		Backup:        decide.Point{Sequence: r.held.Heads.Applied, Batch: r.held.Batch, TimeMs: r.held.ClockMs},
		BackupLineage: r.held.Lineage, BackupHash: r.backup.Manifest.HeaderHash, Lineage: p.lineage,
		Rollbacks: rollbacksBetween(own, p.learned.newest.Decisions), HadContract: r.used,
		OtherBook: r.held.Batch == 0 && r.held.Root != p.chain.genesis,
	}
	for _, hash := range slices.SortedFunc(maps.Keys(later), compareHashes) {
		f.Later = append(f.Later, later[hash])
	}
	if n := p.chain.last(); n > 0 {
		f.EndHash = p.chain.hashOf(n)
	}
	if err == nil && p.config.Contract != nil {
		err = p.chooseLineage(ctx, &f)
	}
	return f, err
}

func compareHashes(a, b [32]byte) int { return slices.Compare(a[:], b[:]) }

// laterBatches returns the headers of the intact batches above the chain's end. It leaves out net diffs, which the new
// cluster could not execute.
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
			if _, err = p.reader().Payload(ctx, archived(h).commit()); err == nil {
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
	return later, nil
}

func archived(h batch.Header) Wanted {
	return Wanted{Number: h.Number, HeaderHash: h.Hash(), Ref: da.ArchiveRef(h)}
}

// follow extends the chain by the restored batches, and reports the forks.
func (r *RestorePlan) follow(restored decide.Restored) {
	p := r.plan
	p.unanchored = restored.Path
	for _, h := range restored.Path {
		w := archived(h)
		p.chain.wanted, r.sequence = append(p.chain.wanted, w), h.LastSequence
		p.Report.Batch, p.Report.HeaderHash, p.Report.Root = h.Number, hexOf(w.HeaderHash[:]), hexOf(h.PostRoot[:])
	}
	for _, f := range restored.Forks {
		p.Report.refuse(fmt.Sprintf("batch %d, header %x, and its successors", f.Other.Number, f.Other.Hash()),
			fmt.Errorf("the history forks: another batch %d was sealed later, and no mark confirms it. That is right "+
				"after a rollback; if replicas sealed it on older copies of their data, move %s out of the archive "+
				"and restore again", f.Chosen.Number, da.ObjectName(f.Chosen.Hash())))
	}
}

// planWhole plans to continue with the backup's whole state.
func (r *RestorePlan) planWhole(ctx context.Context, remains *fsm.Remains) error {
	p, m := r.plan, r.backup.Manifest
	p.Report.Batch, p.Report.HeaderHash, p.Report.Root = m.Batch, hexOf(m.HeaderHash[:]), hexOf(m.Root[:])
	p.Report.From, p.Report.FromBatch, r.sequence = "the backup", m.Batch, r.held.Heads.Applied
	p.estimateLoss(ctx)
	return p.inheritWhole(ctx, remains)
}

// planReplay plans to rebuild the state from the nearest start.
func (r *RestorePlan) planReplay(ctx context.Context) error {
	p, m := r.plan, r.backup.Manifest
	own := start{name: "the backup", batch: m.Batch, manifest: m, archive: r.backup.store}
	unfit := p.chain.checkStart(Listed{Manifest: m})
	empty := m.Batch == 0 && m.Root == (Digest{}) && p.chain.genesis == ([32]byte{})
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
		if got, err := p.reader().Payload(ctx, p.chain.after(n - 1)[0].commit()); err == nil { // Check reports an error
			r.sequence = got.Header.LastSequence
		}
	}
	p.describe(ctx)
	return nil
}

// describeLoss corrects the loss that the marks or the evidence show by what the backup and the archive show.
func (r *RestorePlan) describeLoss(stranded *batch.Header, superseded bool) {
	report := &r.plan.Report
	l := report.Lost
	stale := !superseded && l.LastSequence < r.held.Heads.Applied && l.AsOfMs < r.held.ClockMs
	if l.Basis == "none" || stale {
		report.Lost = Loss{Basis: "none", Text: "nothing that the backup, the archive or L1 holds; " +
			"the archive has no newer high-water mark, so it is unknown whether later transitions were accepted"}
	}
	replaced, ahead := r.plan.lineage != r.held.Lineage, r.sequence > 0 && r.held.Heads.Applied > r.sequence
	if later := l.Basis != "none" && r.held.ClockMs > l.AsOfMs; replaced && (ahead || later) {
		report.refuse("the backup's newest transitions", fmt.Errorf("they go up to sequence %d of lineage %x, but the "+
			"history continues with another lineage. Those outside the restored batches are lost, and may be missing "+
			"from the count", r.held.Heads.Applied, r.held.Lineage))
	}
	if replaced && report.Lost.Basis == "none" {
		report.Lost.Text = "unknown: the backup is of another lineage than the restored history, " +
			"and no high-water mark shows what was accepted last"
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
	if err := copyCheckpoints(ctx, r.backup.store, archive, r.backup.Manifest); errors.Is(err, errUnread) {
		p.Report.refuse("the backup's book", err) // the restored state does not depend on it
	} else if err != nil {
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
