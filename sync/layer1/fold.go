package layer1

// Every question about past batches is answered by a fold of the contract's events (package history). Hints and old
// states find where to begin reading. From a batch's commit to its verification no block is skipped, because there the
// guardian can revert it, and a second commit of the same header restores the state exactly.

import (
	"context"
	"fmt"
	"slices"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/sync/internal/history"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Both are numbers of queries of logs.
const (
	// firstPatience is how many may be empty before a reading skips ahead. It doubles whenever that does not pay.
	firstPatience = 4
	// skipCost is about what it costs to locate a commit.
	skipCost = 32
)

// reading is a fold of the events up to an inspected block.
type reading struct {
	*history.Fold
	contract *Contract
	seen     Inspection
	next     uint64       // the first block that is not read
	begins   *history.Log // a commit in that block, before which no event counts
	// until is a batch at whose verification the reading ends; 0 to read up to the inspected block.
	until uint64
	// verifications are the events of those that a reading with until has passed.
	verifications []history.Event
	// sparse allows skipping blocks while all batches are verified. The fold then lacks their take-overs, and the
	// commits that were reverted in them.
	sparse bool
}

// fold carries out a reading, which begin sets up. While an endpoint's events are incomplete, it tries the next one.
func (c *Contract) fold(ctx context.Context, seen Inspection, begin func(*reading) error) (*history.Fold, error) {
	var r reading
	err := c.client.Explained(func() error {
		r = reading{Fold: &history.Fold{}, contract: c, seen: seen}
		if err := begin(&r); err != nil {
			return err
		}
		return r.run(ctx)
	})
	return r.Fold, err
}

// beginAt continues at a commit of the inspected contract's batch n. That commit may have been reverted.
func (r *reading) beginAt(ctx context.Context, n uint64, newestFirst bool) error {
	at := r.seen.Block.View()
	if !newestFirst && n <= r.seen.State.LastVerified { // a long reading outlasts the state of its block
		at = Latest
	}
	of, err := r.contract.Inspect(ctx, n, at)
	if err != nil {
		return err
	}
	commit, err := r.contract.locate(ctx, of, query{from: r.next, to: r.seen.Block.Number, newestFirst: newestFirst})
	if err == nil {
		r.next, r.begins = commit.Block, &commit
	}
	return err
}

// settled reports whether every batch that the contract holds at this point is verified.
func (r *reading) settled() bool {
	last, known := r.Last()
	return known && last == r.Verified && r.begins == nil
}

func (r *reading) done() bool { return r.until != 0 && r.Verified >= r.until }

func (r *reading) run(ctx context.Context) error {
	for patience := uint64(firstPatience); ; {
		paused, err := r.scan(ctx, patience)
		switch {
		case err != nil || r.done():
			return err
		case r.begins != nil:
			return fmt.Errorf("batch %d: %w", r.begins.Number, ErrNoEvent)
		case !paused || r.Verified >= r.seen.State.LastCommitted:
			return AsNoEvent(r.Explains(r.seen.State.Tip()))
		}
		from := r.next
		if err = r.beginAt(ctx, r.Verified+1, false); IsRefusal(err) || is[*QuorumError](err) {
			r.sparse = false
		} else if err != nil {
			return err
		}
		if r.next-from < skipCost*r.contract.client.router.logSpan() {
			patience *= 2
		}
	}
}

// scan folds the next blocks. It pauses after so many empty queries in a row that could have been skipped.
func (r *reading) scan(ctx context.Context, patience uint64) (paused bool, err error) {
	q, empty := query{from: r.next, to: r.seen.Block.Number, topics: historyTopics()}, uint64(0)
	visit := func(logs []types.Log) (bool, error) {
		events, failed := r.contract.eventsIn(logs)
		for i := 0; i < len(events) && failed == nil; i++ {
			failed = r.apply(events[i])
		}
		if empty++; len(events) > 0 {
			empty = 0
		}
		paused = r.sparse && r.settled() && empty >= patience
		return paused || r.done(), failed
	}
	if r.until != 0 && !q.empty() { // most verifications come soon, and a wide query has thousands of other events
		var near query
		near, q = q.cut(firstSpan)
		if err = r.contract.scan(ctx, near, visit); err != nil || r.done() {
			return false, err
		}
	}
	err = r.contract.scan(ctx, q, visit)
	return paused, err
}

func (r *reading) apply(e history.Event) error {
	if b := r.begins; b != nil && (e.Kind != history.Committed || e.TxHash != b.TxHash || e.HeaderHash != b.HeaderHash) {
		return nil
	}
	r.next, r.begins = e.Block+1, nil
	if e.Kind == history.Verified && r.until != 0 {
		r.verifications = append(r.verifications, e)
	}
	return AsNoEvent(r.Apply(e))
}

// Tip returns the part of the state that a fold of the events must explain.
func (s *State) Tip() history.State {
	return history.State{LastCommitted: s.LastCommitted, LastVerified: s.LastVerified, LastHash: s.LastHash}
}

// AsNoEvent makes the error of a fold match ErrNoEvent.
func AsNoEvent(err error) error {
	if err != nil {
		return fmt.Errorf("%w: %w", ErrNoEvent, err)
	}
	return nil
}

// locate finds a commit of an inspected batch's header in the blocks of q. If there are several, it may find any.
func (c *Contract) locate(ctx context.Context, of Inspection, q query) (commit history.Log, err error) {
	if q.topics = ofBatch(of.Number); q.from == 0 {
		if q.from, err = c.CreatedBlock(ctx, of.Block); err != nil {
			return commit, err
		}
	}
	m := markReader{batch: of.Number, withoutState: func(ctx context.Context, q query, scan scanFunc) (bool, error) {
		return c.nearSeal(ctx, of, q, scan)
	}}
	if of.Committed() { // a commit and its revert leave the state as it was before them
		m.of = func(state contract.InspectOutput) mark { return mark{hash: state.HeaderHash} }
	}
	err = c.search(ctx, q, m, func(logs []types.Log) (bool, error) {
		events, failed := c.eventsIn(logs)
		for _, e := range slices.Backward(events) {
			if e.Kind == history.Committed && e.HeaderHash == of.HeaderHash {
				commit = e.Log
				return true, nil
			}
		}
		return false, failed
	})
	if err == nil && commit.Number == 0 {
		err = fmt.Errorf("batch %d, header %x: %w", of.Number, of.HeaderHash, ErrNoEvent)
	}
	return commit, err
}
