package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// rebuild replays from the first start that is intact.
func (p *Plan) rebuild(ctx context.Context) (*fsm.Replayer, error) {
	return p.fromIntact(ctx, func(s start, state *fsm.Replayer) (uint64, error) {
		err := p.prepare(ctx, s, state)
		if err == nil && s.published() {
			err = p.adoptPublished(ctx, s)
		}
		if err != nil {
			return s.batch, err
		}
		p.Report.From, p.Report.FromBatch, p.Report.Batches = s.name, s.batch, p.chain.Last()-s.batch
		err = p.replay(ctx, state, s.batch)
		reached, _ := state.Newest()
		return reached, err
	})
}

// prepare reads what a run from a start needs besides payloads: the decisions, and all commits before a published
// checkpoint. It writes nothing.
func (p *Plan) prepare(ctx context.Context, s start, state *fsm.Replayer) error {
	if !p.span {
		if err := p.inheritAfterReplay(ctx, s, state); err != nil {
			return err
		}
	}
	if s.published() {
		return p.reach(ctx, 0)
	}
	return nil
}

// replay executes every batch after the given one, archives those that came from elsewhere, and saves the state
// at intervals.
func (p *Plan) replay(ctx context.Context, state *fsm.Replayer, after uint64) error {
	saved, archiving := time.Now(), !p.span
	err := p.execute(ctx, state, after, func(got replay.Fetched) error {
		if source := "payloads came from " + got.Source; !slices.Contains(p.Report.Sources, source) {
			p.Report.Sources = append(p.Report.Sources, source)
		}
		if archiving && got.Source != batches.OwnArchive {
			if _, err := p.config.Set.Archive().Publish(ctx, got.Header, got.Content); err != nil {
				archiving = false // the cluster can do without, and refills the archive once that answers
				p.Report.refuse(fmt.Sprintf("the archive, for the payloads from batch %d on", got.Header.Number), err)
			}
		}
		if time.Since(saved) < p.config.SaveEvery {
			return nil
		}
		saved = time.Now()
		return p.work.save(state, &p.chain)
	})
	if err == nil {
		return nil
	}
	if number, _ := state.Newest(); number > after { // the next run goes on here
		err = errors.Join(err, p.work.save(state, &p.chain))
	}
	return fmt.Errorf("recovery: replay: %w", err)
}

// execute fetches and executes every batch after the given one, and calls done after each.
func (p *Plan) execute(ctx context.Context, state *fsm.Replayer, after uint64, done func(replay.Fetched) error) error {
	return p.eachPayload(ctx, state, after, func(got replay.Fetched, add func() error) error {
		if err := add(); err != nil {
			return err
		}
		return done(got)
	})
}

// eachPayload fetches every batch after the given one. each must call add, which executes the batch. If a payload is
// missing, the error names the ways back.
func (p *Plan) eachPayload(
	ctx context.Context, state *fsm.Replayer, after uint64, each func(got replay.Fetched, add func() error) error,
) error {
	next := after + 1
	return replay.FetchEach(ctx, p.payload, p.chain.After(after), func(got replay.Fetched) error {
		if p.Report.Bytes = got.Bytes; got.Unarchived != nil {
			p.refusedPayload(fmt.Sprintf("batch %d in the archive", next), got.Unarchived)
		}
		next++
		if got.Err != nil {
			return p.withWaysBack(ctx, got.Err, state)
		}
		return each(got, func() error {
			if _, err := state.Add(got.Header, got.Content); err != nil {
				return fmt.Errorf("%w: batch %d: %w", replay.ErrUnanchored, got.Header.Number, err)
			}
			p.Report.Transitions += uint64(got.Header.Transitions)
			p.config.Progress(Progress{
				Stage: StageReplay, Done: got.Header.Number - after, Total: p.chain.Last() - after,
				Bytes: got.Bytes, Transitions: p.Report.Transitions,
			})
			return nil
		})
	})
}

func (p *Plan) reader() replay.BatchReader {
	r := replay.BatchReader{Set: p.config.Set, Contract: p.config.Contract}
	for _, c := range p.candidates {
		r.Others = append(r.Others, c.payloads)
	}
	for _, store := range p.backupStores() {
		r.Others = append(r.Others, store)
	}
	return r
}

// refusedPayload warns of the first payload that the archive does not give. A lost archive lacks all of them.
func (p *Plan) refusedPayload(what string, err error) {
	p.warned.Do(func() {
		p.config.Logger.Warn("a payload is not used, the next source is tried", "what", what, "error", err)
	})
}

// payload reads a batch from any of the plan's sources.
func (p *Plan) payload(ctx context.Context, commit layer1.CommitEvent) (batches.Batch, error) {
	return replay.Persistently(p.reader().Payload)(ctx, commit)
}
