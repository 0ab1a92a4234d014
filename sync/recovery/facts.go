package recovery

// This file reads the facts for decide.Plan. It decides nothing, and a source that may answer later is an error: a
// recovery cannot be undone once its cluster trades.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// beginChain begins the chain with L1's batches, or without an L1 with the newest state's last batch.
func (p *Plan) beginChain(ctx context.Context) error {
	if p.keep = 1; p.config.Contract == nil {
		return p.beginWithoutL1()
	}
	p.config.Progress(Progress{Stage: StageAnchors})
	if _, err := p.readAnchors(ctx); err != nil {
		return err
	}
	if err := errors.Join(p.config.Contract.CheckNotFrozen(ctx), p.readHolders(ctx)); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	p.want(p.history.State.LastCommitted)
	if p.keep = max(p.Report.Finalized, 1); p.request.UsesEverySource() {
		return p.findFirstCluster(ctx)
	}
	return nil
}

func (p *Plan) beginWithoutL1() error {
	if len(p.candidates) == 0 { // nothing says whose the archive's checkpoints are
		return fmt.Errorf("%w: a cluster without an L1 needs an intact data directory or a backup; "+
			"without either, see `holdfast recover da --help`", ErrNothing)
	}
	states := make([]decide.State, len(p.candidates))
	for i, c := range p.candidates {
		states[i].Source = c.source()
	}
	c := p.candidates[decide.NewestState(states, nil)]
	if p.request.Goal == SurvivorsState && c.status.Genesis.Contract != [20]byte{} {
		return errors.New("recovery: this cluster anchors on L1, so its contract must be read first: " +
			"configure l1.endpoints and l1.contract")
	}
	for _, other := range p.candidates {
		if other != c && other.status.Heads.Applied > c.status.Heads.Applied {
			p.Report.refuse(other.name, fmt.Errorf("it goes up to sequence %d, but %s is newer",
				other.status.Heads.Applied, c.name))
		}
	}
	p.candidates, p.lineage = []*candidate{c}, c.status.Lineage
	n, root := c.status.Batch, c.status.Root
	if p.chain.Genesis = root; n > 0 {
		p.chain = replay.Chain{Unknown: n - 1, Wanted: []replay.Wanted{{Number: n, HeaderHash: c.hash}}}
	}
	p.Report.Batch, p.Report.HeaderHash, p.Report.Root = n, hexOf(c.hash[:]), hexOf(root[:])
	return nil
}

// findFirstCluster names the holder that stands for a cluster without any commit: the one whose mark is the last.
func (p *Plan) findFirstCluster(ctx context.Context) error {
	last := len(p.holders) - 1
	if p.holders[last] != [16]byte{} {
		return nil
	}
	lineages, err := archive.MarkedLineages(ctx, p.config.Set.Archive())
	var newest archive.Mark
	for _, lineage := range lineages {
		marks, failed := p.readMarks(ctx, lineage)
		if marks.Latest.TimeMs > newest.TimeMs && !slices.Contains(p.holders, lineage) {
			newest = marks.Latest
		}
		err = errors.Join(err, failed)
	}
	p.holders[last] = newest.Lineage
	return err
}

// gather returns the facts that do not depend on the candidates' content.
func (p *Plan) gather(ctx context.Context) (f decide.Facts, err error) {
	var end batch.Header
	if n := p.chain.Last(); n > 0 {
		f.EndHash = p.chain.HashOf(n)
		end, _ = p.reader().Header(ctx, p.chain.After(n - 1)[0].Commit()) // Check reports a batch that is needed
	}
	if f.EndSequence, f.AsItIs = end.LastSequence, p.request.Goal == SurvivorsState; f.AsItIs {
		return f, nil
	}
	f.Holders = p.holders
	if f.Archived, err = p.laterBatches(ctx, end); err != nil || p.config.Contract == nil {
		return f, err
	}
	if p.request.UsesEverySource() {
		if p.recoveredStates, err = archive.NewestManifests(ctx, archive.RecoveredStates(p.config.Set.Archive())); err != nil {
			return f, err
		}
	}
	f.Lineages = map[[16]byte]decide.Lineage{}
	for _, lineage := range p.knownLineages() {
		marks, err := p.readMarks(ctx, lineage)
		if err != nil {
			return f, fmt.Errorf("recovery: read the high-water marks: %w", err)
		}
		l, m := decide.Lineage{InvalidMarks: len(marks.Refused) > 0}, marks.Latest
		l.Mark = decide.Point{Sequence: m.Sequence, Batch: m.Batch, TimeMs: m.TimeMs}
		if began := p.recoveredStates[lineage]; began != nil {
			l.Began = began.Sequence
		} else if p.request.UsesEverySource() {
			l.Began = f.EndSequence
		}
		f.Lineages[lineage] = l
	}
	return f, nil
}

// knownLineages returns those of the holders and of the candidates.
func (p *Plan) knownLineages() [][16]byte {
	lineages := slices.Clone(p.holders)
	for _, c := range p.candidates {
		if !slices.Contains(lineages, c.status.Lineage) {
			lineages = append(lineages, c.status.Lineage)
		}
	}
	return lineages
}

// gatherStates adds the candidates and the rollbacks to the facts.
func (p *Plan) gatherStates(ctx context.Context, f *decide.Facts) error {
	p.learned, f.States = nil, nil
	if err := p.learn(ctx, origin{}); err != nil {
		return fmt.Errorf("recovery: read the decisions: %w", err)
	}
	if d := p.learned.newest.Decisions; d != nil {
		f.Rollbacks = d.Cursor.Rollbacks()
	}
	for _, c := range p.candidates {
		s, err := p.stateOf(ctx, c)
		if err != nil {
			return fmt.Errorf("recovery: compare %s with L1: %w", c.name, err)
		}
		f.States = append(f.States, s)
	}
	return p.gatherClosed(ctx, f)
}

// gatherClosed notes which of the recovered clusters have stayed closed. The newest decisions must say so. Those may be
// older than a resume, so the transitions that are at stake must agree.
func (p *Plan) gatherClosed(ctx context.Context, f *decide.Facts) error {
	for i, lineage := range f.Holders[:max(len(f.Holders), 1)-1] {
		l := f.Lineages[lineage]
		if l.Began == 0 {
			continue
		}
		var err error
		known := p.learned
		if i > 0 {
			if known, err = p.readSources(ctx, f.Holders[i:i+1], origin{}); err != nil {
				return fmt.Errorf("recovery: read the decisions: %w", err)
			}
		}
		d := known.newest.Decisions
		followed := known.recorded || known.newest.kind == decide.Directory // a checkpoint shows no later resume
		l.Closed = followed && d != nil && d.Genesis.Lineage == lineage &&
			d.Cursor.HaltedFor(cursor.HaltRecovered)&cursor.ScopeIntake != 0
		if l.Closed {
			if l.Closed, err = p.onlyCancelled(ctx, lineage, l.Began, f.Archived); err != nil {
				return err
			}
		}
		f.Lineages[lineage] = l
	}
	return nil
}

// onlyCancelled reports whether no source shows that a cluster traded after a sequence.
func (p *Plan) onlyCancelled(ctx context.Context, lineage [16]byte, after uint64, later []batch.Header) (bool, error) {
	for _, c := range p.candidates {
		if c.status.Lineage == lineage && c.lastUnsealedTrade > after {
			return false, nil
		}
		later = append(slices.Clip(later), c.Batches...)
	}
	for _, h := range later {
		if h.Lineage != lineage || h.LastSequence <= after {
			continue
		}
		transitions, err := p.transitionsOf(ctx, h)
		if archive.MayPass(err) {
			return false, err
		}
		if err != nil || lastTrade(transitions, h.LastSequence) > after {
			return false, nil //nolint:nilerr // a batch that is lost may have had trades
		}
	}
	return true, nil
}

// lastTrade returns the sequence of the last transition that a closed cluster would not take; 0 if there is none.
// end is the sequence of the last of all. Those of L1's queue do not count, because they are read again.
func lastTrade(transitions []command.Transition, end uint64) uint64 {
	for i, t := range slices.Backward(transitions) {
		if !t.Kind.Protects() && !t.Kind.FromInbox() {
			return end - uint64(len(transitions)-1-i)
		}
	}
	return 0
}

func (p *Plan) stateOf(ctx context.Context, c *candidate) (decide.State, error) {
	s := decide.State{
		Source: c.source(), Batch: c.status.Batch, Hash: c.hash, Unfit: c.unfit,
		OtherBook: c.status.Batch == 0 && c.status.Root != p.chain.Genesis,
	}
	s.Sealed = slices.DeleteFunc(slices.Clone(c.Batches), func(h batch.Header) bool {
		return h.Number <= p.chain.Last() || h.Number > s.Batch
	})
	if p.request.OnlySealed {
		s.Unfit = decide.Unsealed
	}
	if p.config.Contract == nil {
		return s, nil
	}
	if s.Batch > 0 && checkKeeps(c.Batches[0].Number, p.keep, s.Batch) != nil {
		s.Unfit = decide.LacksUnverified
	}
	queued, err := p.queued(ctx, c.inbox)
	if err == nil && !queued {
		s.Unfit = decide.OrphanedDeposits
		s.Sealed, err = p.onlyQueued(ctx, s.Sealed)
	}
	if err == nil {
		s.HadContract, err = p.config.Contract.LineageUsed(ctx, s.Lineage, p.history.Block)
	}
	return s, err
}

// queued reports whether L1's queue has the entries that a history has consumed. A reorg may have removed some, and the
// contract would then never take its batches. Other plans than PlanNewest leave that to the recovered cluster.
func (p *Plan) queued(ctx context.Context, consumed state.Inbox) (bool, error) {
	if !p.request.UsesEverySource() || p.config.Contract == nil || consumed.Next == 0 {
		return true, nil
	}
	queue, err := p.config.Contract.InboxAt(ctx, consumed.Next, layer1.Latest)
	return queue.Length >= consumed.Next && queue.Hash == consumed.Hash, err
}

// onlyQueued leaves out the batches that rest on entries which L1's queue lacks.
func (p *Plan) onlyQueued(ctx context.Context, headers []batch.Header) (kept []batch.Header, err error) {
	queued := map[state.Inbox]bool{}
	for _, h := range headers {
		at := state.Inbox{Next: h.InboxTo, Hash: h.InboxHash}
		if _, known := queued[at]; !known {
			if queued[at], err = p.queued(ctx, at); err != nil {
				return nil, err
			}
		}
		if queued[at] {
			kept = append(kept, h)
		} else if h.InboxFrom < h.InboxTo {
			p.Report.refuse(fmt.Sprintf("batch %d and its successors", h.Number),
				errors.New(string(decide.OrphanedDeposits)))
		}
	}
	return kept, nil
}

// laterBatches returns the headers of the intact batches above the chain's end, in the order of their hashes. It leaves
// out net diffs, which the new cluster could not execute.
func (p *Plan) laterBatches(ctx context.Context, end batch.Header) (later []batch.Header, _ error) {
	found := map[[32]byte]batch.Header{}
	for _, store := range append(p.backupStores(), p.config.Set.Archive()) {
		if err := p.addHeaders(ctx, found, store, end); err != nil {
			return nil, fmt.Errorf("recovery: look for batches that L1 lacks: %w", err)
		}
	}
	lineages := p.knownLineages()
	for _, hash := range slices.SortedFunc(maps.Keys(found), compareHashes) {
		h := found[hash]
		if h.Number <= p.chain.Last() || h.PayloadKind != batch.PayloadTransitions ||
			!slices.Contains(lineages, h.Lineage) {
			continue
		}
		if _, err := p.payload(ctx, archived(h).Commit()); err == nil {
			later = append(later, h)
		} else if errors.Is(err, da.ErrAbsent) {
			p.Report.refuse(fmt.Sprintf("batch %d", h.Number), err)
		} else {
			return nil, err
		}
	}
	return p.onlyQueued(ctx, later)
}

const (
	// storedSlack is how much earlier than the seal of a batch its successors may seem to have been stored.
	storedSlack = time.Hour
	// maxRecent is the number of recent objects from which L1's events are faster to read, as in a copied archive.
	maxRecent = 20_000
)

// addHeaders adds the headers of a store's batches that may come after the chain's end. It reads nothing of the old
// history if it can tell that by the objects' times, and otherwise asks L1 which batches those are.
func (p *Plan) addHeaders(
	ctx context.Context, found map[[32]byte]batch.Header, store *da.Archive, end batch.Header,
) error {
	known, since := map[[32]byte]bool{}, time.UnixMilli(end.SealTimeMs).Add(-storedSlack)
	unknown := func(hash [32]byte, _ da.Entry) bool { return !known[hash] && found[hash].Number == 0 }
	read := func(wanted func([32]byte, da.Entry) bool) error {
		for _, w := range p.chain.Wanted {
			known[w.HeaderHash] = true
		}
		headers, unread, err := archive.Headers(ctx, store, wanted)
		if maps.Copy(found, headers); err == nil && unread.Count > 0 {
			return unread.Err()
		}
		return err
	}
	endHash, recent, old, clocksAgree := end.Hash(), 0, 0, false
	err := read(func(hash [32]byte, e da.Entry) bool {
		if clocksAgree = clocksAgree || hash == endHash && e.Modified.After(since); !unknown(hash, e) {
			return false
		}
		if e.Modified.Before(since) {
			old++
			return false
		}
		recent++
		return recent <= maxRecent
	})
	// A backup that ends before L1's last batch cannot confirm its clock. Its state has the batches that matter.
	trusted := old == 0 || clocksAgree || store != p.config.Set.Archive()
	if err == nil && trusted && recent <= maxRecent {
		return nil
	}
	if err = p.reach(ctx, 0); err != nil {
		return err
	}
	return read(unknown)
}

func compareHashes(a, b [32]byte) int { return slices.Compare(a[:], b[:]) }

func archived(h batch.Header) replay.Wanted {
	return replay.Wanted{Number: h.Number, HeaderHash: h.Hash(), Ref: da.ArchiveRef(h)}
}

// addArchivedStates adds those of the holders' newest checkpoints and recovered states that may change a plan.
func (p *Plan) addArchivedStates(ctx context.Context, planned decide.Planned, f decide.Facts) error {
	in := archive.NewCheckpoints(p.config.Set.Archive())
	checkpoints, err := archive.NewestManifests(ctx, in)
	for _, lineage := range p.holders {
		m := checkpoints[lineage]
		deposed := m != nil && planned.Replay == "" && m.Term > p.candidates[planned.State].term
		if err == nil && m != nil && (m.Sequence > f.Traded(planned) || deposed) {
			err = p.addIfIntact(ctx, checkpointCandidate("checkpoint "+m.Name(), in, m))
		}
		if m = p.recoveredStates[lineage]; err == nil && m != nil {
			err = p.addRecovered(ctx, m, m.Sequence > f.Traded(planned), lineage)
		}
	}
	return err
}

// addRecovered adds the state that a lineage began with if it is longer, or has halts or rollbacks of which that
// lineage has left no record. Otherwise the predecessor's record is the better source.
func (p *Plan) addRecovered(ctx context.Context, m *archive.Manifest, longer bool, lineage [16]byte) error {
	if !longer && !slices.Contains(p.learned.silent, lineage) {
		return nil
	}
	c := checkpointCandidate("the recovery of "+timeText(m.MadeMs), archive.RecoveredStates(p.config.Set.Archive()), m)
	err := p.addIfIntact(ctx, c)
	if i := slices.Index(p.candidates, c); i >= 0 && !longer && !objects(c.Decisions, p.learned.newest.Decisions) {
		p.candidates = p.candidates[:i]
	}
	return err
}

// objects reports whether decisions have a kind of halt or a rollback that others lack. others may be nil.
func objects(d, others *fsm.Decisions) bool {
	return others == nil || len(rollbacksBetween(others, d)) > 0 ||
		slices.ContainsFunc(d.Cursor.Halts(), func(h cursor.HaltRecord) bool {
			return h.Kind != cursor.HaltRecovered && others.Cursor.HaltedFor(h.Kind)&h.Scope == 0
		})
}
