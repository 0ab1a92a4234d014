package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Probe reads what a recovery would read, and is meant for a running replica. Unlike [Plan.Check] it loads no state,
// and asks for no commit before its start, so it takes little memory however large and old the history is.
type Probe struct {
	Set      *da.Set
	Contract *layer1.Contract // nil without an L1
	Last     uint64           // the batch to recover
	Genesis  [32]byte         // the root before batch 1: zero, or a book's
	// After returns the batches from n+1 to Last.
	After func(n uint64) ([]Wanted, error)
}

// ProbedStart is the start that a recovery would choose.
type ProbedStart struct {
	Name    string   // as in [Report.From]; empty if the history needs its book and no checkpoint is intact
	Needed  []Wanted // the batches after it
	Damaged []string // the checkpoints that it would try first, each with the cause
	Bytes   int64    // of the checkpoint
}

// Expected estimates a recovery from this start, without its take-over. transitions are those of the needed batches, and
// reading is the time that Start and Fetch have taken.
func (s ProbedStart) Expected(transitions uint64, reading time.Duration) time.Duration {
	return expected(s.Bytes, transitions, reading)
}

// Start finds the newest intact checkpoint of this history, or else the empty state.
func (p Probe) Start(ctx context.Context) (s ProbedStart, err error) {
	checkpoints := NewCheckpoints(p.Set.Archive())
	list, err := checkpoints.List(ctx)
	if err != nil {
		return s, fmt.Errorf("recovery: list the checkpoints: %w", err)
	}
	keep, err := p.firstKept(ctx)
	if err != nil {
		return s, fmt.Errorf("recovery: read finality: %w", err)
	}
	for _, l := range list {
		m := l.Manifest
		if m == nil {
			s.Damaged = append(s.Damaged, fmt.Sprintf("%s: %v", l.Name, l.Err))
			continue
		}
		if m.Batch > p.Last {
			continue
		}
		chain := headerChain{unknown: max(m.Batch, 1) - 1, genesis: p.Genesis}
		if chain.wanted, err = p.After(chain.unknown); err != nil {
			return s, err
		}
		if chain.checkStart(l) != nil {
			continue // of another history
		}
		var content fsm.SnapshotSummary
		switch content, err = checkpoints.inspect(ctx, m); {
		case err == nil && checkKeeps(content.OldestBatch, keep, m.Batch) != nil: // a recovery passes over it
		case err == nil:
			s.Name, s.Needed, s.Bytes = "checkpoint "+l.Name, chain.after(m.Batch), m.Bytes
			return s, nil
		case errors.Is(err, ErrDamaged):
			s.Damaged = append(s.Damaged, fmt.Sprintf("%s: %v", l.Name, err))
		case !errors.Is(err, ErrNoCheckpoint): // unless it was pruned meanwhile
			return s, err
		}
	}
	if !startsAtGenesis(p.Genesis, p.Last) {
		return s, nil
	}
	s.Name = "genesis"
	s.Needed, err = p.After(0)
	return s, err
}

// firstKept returns the batch from which a recovered cluster needs all; 0 without an L1.
func (p Probe) firstKept(ctx context.Context) (uint64, error) {
	if p.Contract == nil {
		return 0, nil
	}
	seen, err := p.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		return 0, err
	}
	_, verified, err := finalized(ctx, p.Contract, seen)
	return max(verified, 1), err
}

// inspect checks every chunk of a checkpoint against its hash, and describes the content without building its state.
func (c *Checkpoints) inspect(ctx context.Context, m *Manifest) (fsm.SnapshotSummary, error) {
	in, err := c.Open(ctx, m)
	if err != nil {
		return fsm.SnapshotSummary{}, err
	}
	summary, malformed := fsm.InspectSnapshot(in)
	if _, err = io.Copy(io.Discard, in); err == nil && malformed != nil { // the reader repeats its own error
		err = fmt.Errorf("%w: %w", ErrDamaged, malformed)
	}
	return summary, errors.Join(err, in.Close())
}

// Fetch fetches batches as a recovery does, and calls fn for each in turn. The header is nil if every source answered
// that it lacks the batch. A source that does not answer is an error.
func (p Probe) Fetch(ctx context.Context, needed []Wanted, fn func(Wanted, *batch.Header)) error {
	next := 0
	return fetchEach(ctx, BatchReader{Set: p.Set, Contract: p.Contract}, needed, func(got Fetched) error {
		w := needed[next]
		next++
		switch {
		case got.err == nil:
			fn(w, &got.Header)
		case unanswered(got.err):
			return got.err
		default:
			fn(w, nil)
		}
		return nil
	})
}
