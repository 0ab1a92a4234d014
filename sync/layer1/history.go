package layer1

// A history has, for each batch that the contract holds at one block, the commit that counts: the newest one of its number. Its
// last header hash must be the one that the contract stores. The headers bind all earlier batches to that one by their parent
// hashes.

import (
	"context"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/internal/history"
)

// History is the commits of batches After+1 to State.LastCommitted at a block.
type History struct {
	Block Block
	State State
	// GenesisRoot is the root before batch 1: zero for the empty state, else a book's.
	GenesisRoot [32]byte
	Commits     []CommitEvent // of batch After+i+1 at i
	After       uint64        // 0 for the whole history
}

// Commit returns the commit of a batch that the history has.
func (h *History) Commit(n uint64) CommitEvent { return h.Commits[n-h.After-1] }

// HistoryAfter reads by their events the batches above n that the contract holds at an inspected block, and at least
// the last one. Its cost does not depend on the earlier batches. ErrNoEvent says that the endpoint has pruned some.
func (c *Contract) HistoryAfter(ctx context.Context, seen Inspection, n uint64) (h History, err error) {
	last := seen.State.LastCommitted
	h = History{Block: seen.Block, State: seen.State, After: min(n, max(last, 1)-1)}
	if h.GenesisRoot, err = c.GenesisRoot(ctx, seen.Block); err != nil {
		return History{}, err
	}
	if h.Commits, err = c.CommitsAfter(ctx, seen, h.After, 0); err != nil {
		return History{}, err
	}
	return h, nil
}

// CommitsAfter returns the end of the history at an inspected block: the commits of the batches above n. It is quickest
// if all of them are in the few blocks from recent on. A caller may have lowered the inspection's last batch, as for a
// frozen contract, whose unverified batches are void.
func (c *Contract) CommitsAfter(ctx context.Context, seen Inspection, n, recent uint64) ([]CommitEvent, error) {
	last, lastHash := seen.State.LastCommitted, seen.State.LastHash
	if n >= last {
		return nil, nil
	}
	if whole, unread := c.Inspect(ctx, 0, seen.Block.View()); unread == nil {
		seen = whole
	}
	fold, err := c.foldAfter(ctx, seen, n, recent)
	if end, _ := fold.Commit(last); err == nil && (end.Number == 0 || end.HeaderHash != lastHash) {
		err = ErrNoEvent
	}
	if err != nil {
		return nil, fmt.Errorf("read the commits of batches %d to %d: %w", n+1, last, err)
	}
	return commitEvents(fold.Standing[n-fold.After : last-fold.After]), nil
}

// foldAfter returns a fold that has the commits on which the batches above n stand.
func (c *Contract) foldAfter(ctx context.Context, seen Inspection, n, recent uint64) (*history.Fold, error) {
	if recent > 0 && recent+MaxReorg > seen.Block.Number {
		fold, err := c.fold(ctx, seen, func(r *reading) error { r.next = recent; return nil })
		if _, all := fold.Commit(n + 1); all || err != nil {
			return fold, err
		}
	}
	return c.fold(ctx, seen, func(r *reading) (err error) {
		if r.sparse = true; n > 0 {
			return r.beginAt(ctx, n+1, true)
		}
		r.Fold = history.Deployed()
		r.next, err = c.CreatedBlock(ctx, seen.Block)
		return err
	})
}

// Aftermath is what the guardian has decided since the last commit of a history. The contract's state does not show it.
type Aftermath struct {
	Reverted []CommitEvent // the commits of later batches
	Lineages [][16]byte    // before and after each take-over, the oldest first
}

// Aftermath reads the events of every block from that of a history's last commit on.
func (c *Contract) Aftermath(ctx context.Context, h History) (a Aftermath, _ error) {
	fold, err := c.fold(ctx, Inspection{Block: h.Block, State: h.State}, func(r *reading) (err error) {
		if n := len(h.Commits); n > 0 {
			r.next = h.Commits[n-1].Block
		} else {
			r.next, err = c.CreatedBlock(ctx, h.Block)
		}
		return err
	})
	if err != nil {
		return a, fmt.Errorf("read the reverts and take-overs up to block %d: %w", h.Block.Number, err)
	}
	for _, e := range fold.TakeOvers {
		a.Lineages = append(a.Lineages, e.From, e.To)
	}
	for _, r := range fold.Reverts {
		if r.Commit.Number > h.State.LastCommitted {
			a.Reverted = append(a.Reverted, CommitEvent(r.Commit))
		}
	}
	return a, nil
}
