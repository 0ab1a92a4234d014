package recovery

// A recovery prefers the archive's checkpoints, which also have decisions and keys, and which no stranger can delay. It
// takes a published one where those are missing, or a payload after them.

import (
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// publishedRange returns the batches whose published checkpoints can be used. The recovered state must have every
// batch from the finalized one on. Without a batch, only the archive's book says with which program the history began.
func (p *Plan) publishedRange() (last uint64, ok bool) {
	return min(p.Report.Finalized, p.chain.last()), p.published != nil && p.chain.last() > 0
}

// addPublishedStart adds the complete published checkpoints as one start, before those at batch 0 unless it is one
// itself. The others come after all starts.
func (p *Plan) addPublishedStart(ctx context.Context) {
	last, ok := p.publishedRange()
	if !ok {
		return
	}
	notices, err := p.published.notices(ctx, 0, last)
	if err != nil {
		p.Report.refuse("published checkpoints", err)
	}
	if len(notices) == 0 {
		return
	}
	s := start{name: nameOf(notices[0]), batch: notices[0].Batch, published: true}
	i := slices.IndexFunc(p.starts, func(s start) bool { return s.batch == 0 })
	if i < 0 || s.batch == 0 {
		i = len(p.starts)
	}
	p.starts = append(slices.Insert(p.starts, i, s), start{name: s.name, batch: s.batch, published: true, lastResort: true})
}

// loadPublished loads the newest published checkpoint of a batch from first on.
func (p *Plan) loadPublished(ctx context.Context, first uint64, lastResort bool) (start, *fsm.Replayer, error) {
	s := start{name: "published checkpoints", published: true}
	last, ok := p.publishedRange()
	if !ok {
		return s, nil, errNonePublished
	}
	p.config.Progress(Progress{Stage: StageCheckpoint})
	found, err := p.published.newest(ctx, search{first, last, lastResort}, p.Report.refuse)
	if err != nil {
		return s, nil, err
	}
	s.name, s.batch, s.spans = found.name, found.Header.Number, found.Spans
	state, err := found.load(p.config.Machine)
	if err == nil {
		err = p.reach(ctx, s.batch)
	}
	if err != nil {
		return s, nil, err
	}
	return s, p.keeping(state), nil
}

// fromIntact calls run with the first start that is intact, and returns that state. If run fails, and a later
// checkpoint is published, it calls run again with that one.
func (p *Plan) fromIntact(ctx context.Context, run func(start, *fsm.Replayer) error) (*fsm.Replayer, error) {
	s, state, err := p.firstIntact(ctx)
	if err != nil {
		return nil, err
	}
	for {
		if err = run(s, state); err == nil || ctx.Err() != nil {
			return state, err
		}
		reached, _ := state.Newest()
		later, loaded, none := p.loadPublished(ctx, reached+1, !unanswered(err))
		if none != nil {
			if !errors.Is(none, errNonePublished) {
				p.Report.refuse(later.name, none)
			}
			return state, err
		}
		p.Report.refuse(s.name, err)
		s, state = later, loaded
	}
}

// adoptPublished gives the archive what a cluster needs that begins at a published checkpoint: the spans, and a mark
// of the earlier payloads that no source has. Blobs expire in order, so a bisection finds those. It leaves out call
// data, which never expires and would hide the losses after it. The leader refills the payloads after the mark.
func (p *Plan) adoptPublished(ctx context.Context, s start) error {
	if err := p.reach(ctx, 0); err != nil {
		return err
	}
	archive := p.config.Set.Archive()
	perishable := slices.DeleteFunc(slices.Clone(p.chain.wanted[:s.batch]), func(w Wanted) bool {
		return da.ProviderID(w.Ref.Provider) == da.ProviderCalldata
	})
	lost := sort.Search(len(perishable), func(i int) bool {
		_, err := p.reader().Payload(ctx, perishable[i].commit())
		return !errors.Is(err, da.ErrAbsent)
	})
	err := keepSpans(ctx, archive, s.batch, s.spans)
	if err != nil && lost == 0 { // as in a replay, the cluster can do without an archive that it can refill
		p.Report.refuse("the archive, for the batches of unclaimed withdrawals", err)
		return nil
	}
	if err != nil || lost == 0 {
		return err
	}
	return markPruned(ctx, archive, p.chain.wanted, perishable[lost-1].Number)
}
