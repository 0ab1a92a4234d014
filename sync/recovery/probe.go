package recovery

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

// Probe reads what a recovery would read, and is meant for a running replica. Unlike [Plan.Check] it loads no state,
// and asks for no commit before its start, so it takes little memory however large and old the history is.
type Probe struct {
	Set      *da.Set
	Contract *layer1.Contract // nil without an L1
	Last     uint64           // the batch to recover
	Genesis  [32]byte         // the root before batch 1: zero, or a book's
	// After returns the batches from n+1 to Last.
	After func(n uint64) ([]replay.Wanted, error)
}

// ProbedStart is the start that a recovery would choose.
type ProbedStart struct {
	Name    string          // as in [Report.From]; empty if the history needs its book and no checkpoint is intact
	Needed  []replay.Wanted // the batches after it
	Damaged []string        // the checkpoints that it would try first, each with the cause
	Bytes   int64           // of the checkpoint; one on L1 is compressed
}

// Expected estimates a recovery from this start, without its take-over. transitions are those of the needed batches, and
// reading is the time that the probe has taken.
func (s ProbedStart) Expected(transitions uint64, reading time.Duration) time.Duration {
	return expected(s.Bytes, transitions, reading)
}

// ProbeVerdict is what a recovery would find.
type ProbeVerdict struct {
	ProbedStart
	Missing     []uint64 // those of the needed batches that no source has
	Transitions uint64   // of the others
}

// Check finds the start, and fetches the batches after it. If one is missing, it continues at a later checkpoint on L1,
// as a recovery does. It fails if the verdict depends on a source that does not answer. Unless progress is nil, it is
// called after each batch, with how many of the needed ones are done.
func (p Probe) Check(ctx context.Context, progress func(w replay.Wanted, done, needed uint64)) (v ProbeVerdict, _ error) {
	r := &probeRun{Probe: p}
	if p.Contract != nil {
		r.published = replay.NewPublished(p.Contract, p.Set.Beacon())
		r.published.Discards = true
	}
	t, err := r.begin(ctx)
	if err != nil {
		return v, err
	}
	if r.opened.Name == "" {
		return ProbeVerdict{ProbedStart: r.opened}, r.unreadFrom(0, t.Facts)
	}
	_ = t.Replay(ctx, func() (uint64, error) { // v and err have the result
		v = ProbeVerdict{ProbedStart: r.opened}
		from := p.Last - uint64(len(v.Needed))
		reached := from
		err = p.Fetch(ctx, v.Needed, func(w replay.Wanted, header *batch.Header) {
			if reached = w.Number; header == nil {
				v.Missing = append(v.Missing, w.Number)
			} else {
				v.Transitions += uint64(header.Transitions)
			}
			if progress != nil {
				progress(w, w.Number-from, p.Last-from)
			}
		})
		if len(v.Missing) > 0 {
			return v.Missing[0] - 1, da.ErrAbsent
		}
		return reached, err
	})
	if err == nil && len(v.Missing) > 0 {
		last := slices.Max(v.Missing)
		if err = r.unreadFrom(last, t.Facts); err != nil {
			err = fmt.Errorf("recovery: no provider has batch %d, and %w", last, err)
		}
	}
	return v, err
}

// probeRun is what one call of a probe has read.
type probeRun struct {
	Probe
	list      []archive.Listed
	published *replay.Published // nil if the checkpoints on L1 are not read
	keep      uint64            // a recovered cluster needs all batches from this one on; 0 without an L1
	opened    ProbedStart
	outage    error // that has ended the last search for a published checkpoint
}

// begin opens the first usable start, if there is one.
func (r *probeRun) begin(ctx context.Context) (t replay.Starter, err error) {
	if r.list, err = archive.NewCheckpoints(r.Set.Archive()).List(ctx); err != nil {
		return t, fmt.Errorf("recovery: list the checkpoints: %w", err)
	}
	var final uint64
	if r.Contract != nil {
		seen, failed := r.Contract.Inspect(ctx, 0, layer1.Latest)
		if failed == nil {
			_, final, failed = finalized(ctx, r.Contract, seen)
		}
		if failed != nil {
			return t, fmt.Errorf("recovery: read finality: %w", failed)
		}
		r.keep = max(final, 1)
	}
	t.Facts = publishedFacts(r.published, final, r.Last)
	t.Facts.Stored, t.Facts.Empty = replay.BatchesOf(r.list), replay.StartsAtGenesis(r.Genesis, r.Last)
	t.Open = func(place replay.Start) error {
		switch {
		case place.Last > r.Last:
			return replay.ErrNoStart
		case place.Kind == replay.Stored:
			return r.openCheckpoint(ctx, r.list[place.Index])
		case place.Kind == replay.Empty:
			return replay.Abort(r.beginAt("genesis", 0, 0))
		}
		return r.openPublished(ctx, place)
	}
	if err = t.First(ctx, replay.Order(t.Facts)); errors.Is(err, replay.ErrNoStart) {
		err = context.Cause(ctx)
	}
	return t, err
}

// unreadFrom returns an error if a checkpoint of batch n or later may exist, so that an outage does not pass for a loss.
func (r *probeRun) unreadFrom(n uint64, facts replay.StartFacts) error {
	if r.outage != nil && n <= facts.Finalized {
		return fmt.Errorf("%w: %w", archive.ErrUnread, r.outage)
	}
	return archive.Unread(r.list, n, r.Last)
}

func (r *probeRun) beginAt(name string, number uint64, size int64) error {
	needed, err := r.After(number)
	if err == nil {
		r.opened.Name, r.opened.Needed, r.opened.Bytes = name, needed, size
	}
	return err
}

// openPublished checks the checkpoints on L1. A recovery from one also needs the event of every earlier commit
// ([Plan.adoptPublished]). Nodes drop the oldest logs first, so the probe asks only for the first of those events.
func (r *probeRun) openPublished(ctx context.Context, place replay.Start) error {
	found, err := r.published.Newest(ctx, place, func(string, error) {})
	if err == nil {
		if _, err = r.Contract.CommitOfBatch(ctx, 1); err != nil {
			err = fmt.Errorf("%s needs the commits from batch 1 on: %w", found.Name, err)
		}
	}
	if err == nil {
		err = r.beginAt(found.Name, found.Header.Number, int64(found.Size))
	}
	if r.outage = nil; err != nil && !errors.Is(err, replay.ErrNoStart) {
		r.outage, err = err, replay.ErrNoStart
	}
	return err
}

// openCheckpoint checks a checkpoint of the archive.
func (r *probeRun) openCheckpoint(ctx context.Context, l archive.Listed) (err error) {
	s := &r.opened
	damaged := func(cause error) error {
		s.Damaged = append(s.Damaged, fmt.Sprintf("%s: %v", l.Name, cause))
		return replay.ErrNoStart
	}
	m := l.Manifest
	switch {
	case archive.MayPass(l.Err): // unreadFrom reports it, if the verdict depends on it
		return replay.ErrNoStart
	case m == nil:
		return damaged(l.Err)
	case m.Batch > r.Last:
		return replay.ErrNoStart
	}
	chain := replay.Chain{Unknown: max(m.Batch, 1) - 1, Genesis: r.Genesis}
	if chain.Wanted, err = r.After(chain.Unknown); err != nil {
		return replay.Abort(err)
	}
	if chain.CheckStart(l) != nil {
		return replay.ErrNoStart // of another history
	}
	switch content, failed := archive.NewCheckpoints(r.Set.Archive()).Inspect(ctx, m); {
	case errors.Is(failed, archive.ErrDamaged):
		return damaged(failed)
	case errors.Is(failed, archive.ErrNoCheckpoint): // it was pruned meanwhile
		return replay.ErrNoStart
	case failed != nil:
		return replay.Abort(failed)
	case checkKeeps(content.OldestBatch, r.keep, m.Batch) != nil:
		return replay.ErrNoStart
	}
	s.Name, s.Needed, s.Bytes = "checkpoint "+l.Name, chain.After(m.Batch), m.Bytes
	return nil
}

// Fetch fetches batches as a recovery does, and calls fn for each in turn. The header is nil if every source answered
// that it lacks the batch. A source that does not answer is an error.
func (p Probe) Fetch(ctx context.Context, needed []replay.Wanted, fn func(replay.Wanted, *batch.Header)) error {
	next := 0
	fetch := replay.Persistently(replay.BatchReader{Set: p.Set, Contract: p.Contract}.Payload)
	return replay.FetchEach(ctx, fetch, needed, func(got replay.Fetched) error {
		w := needed[next]
		next++
		switch {
		case got.Err == nil:
			fn(w, &got.Header)
		case replay.Unanswered(got.Err):
			return got.Err
		default:
			fn(w, nil)
		}
		return nil
	})
}
