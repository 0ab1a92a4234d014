package recovery

import (
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// publishedFacts says which published checkpoints a recovery of batch last can use. reader may be nil. Without a batch,
// only the archive's book says with which program the history began.
func publishedFacts(reader *replay.Published, finalized, last uint64) replay.StartFacts {
	return replay.StartFacts{Published: reader != nil && last > 0, Finalized: min(finalized, last)}
}

func (p *Plan) startFacts() replay.StartFacts {
	return publishedFacts(p.published, p.Report.Finalized, p.chain.Last())
}

// loadPublished loads the newest published checkpoint that a start admits.
func (p *Plan) loadPublished(ctx context.Context, place replay.Start) (start, *fsm.Replayer, error) {
	s := start{name: "published checkpoints", place: place}
	p.config.Progress(Progress{Stage: StageCheckpoint})
	found, err := p.published.Newest(ctx, place, p.Report.refuse)
	if err != nil {
		return s, nil, err
	}
	s.name, s.batch, s.spans = found.Name, found.Header.Number, found.Spans
	state, err := found.Load(p.config.Machine)
	if err == nil {
		err = replay.Abort(p.reach(ctx, s.batch))
	}
	if err != nil {
		return s, nil, err
	}
	return s, p.keeping(state), nil
}

// adoptPublished gives the archive what a cluster needs that begins at a published checkpoint: the spans, and a mark
// of the earlier payloads that no source has. Blobs expire in order, so a bisection finds those. It leaves out call
// data, which never expires and would hide the losses after it. The leader refills the payloads after the mark.
func (p *Plan) adoptPublished(ctx context.Context, s start) error {
	store := p.config.Set.Archive()
	perishable := slices.DeleteFunc(slices.Clone(p.chain.Wanted[:s.batch]), func(w replay.Wanted) bool {
		return da.ProviderID(w.Ref.Provider) == da.ProviderCalldata
	})
	var unknown error
	lost := sort.Search(len(perishable), func(i int) bool {
		_, err := p.payload(ctx, perishable[i].Commit())
		if errors.Is(err, replay.ErrOnlyArchived) {
			unknown = err
		}
		return !errors.Is(err, da.ErrAbsent)
	})
	if unknown != nil {
		return unknown
	}
	err := archive.KeepSpans(ctx, store, s.batch, s.spans)
	if err != nil && lost == 0 { // as in a replay, the cluster can do without an archive that it can refill
		p.Report.refuse("the archive, for the batches of unclaimed withdrawals", err)
		return nil
	}
	if err != nil || lost == 0 {
		return err
	}
	return archive.MarkPruned(ctx, store, perishable[lost-1].Number, p.chain.HashOf)
}
