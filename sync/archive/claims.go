package archive

// A claim needs the batch of its withdrawal. The state keeps every withdrawal, but not its batch, and neither a header
// nor a payload has the indices of withdrawals. But a payload's withdrawals have the header's root only under the right
// indices, which the state's records suggest. Indices rise with the batches, so a binary search among the archived
// batches that have withdrawals finds any of them.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/singleflight"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// ErrUnprovable says that no archive has the batch of a withdrawal.
var ErrUnprovable = errors.New("archive: the archive lacks the batch of the withdrawal")

// Claims finds the batches of withdrawals in archives. It may be used concurrently.
type Claims struct {
	contract *layer1.Contract
	archives []*da.Archive

	scans     singleflight.Group
	seen      map[[32]byte]bool // of the scan in flight: the headers that were read
	seenSpans map[string]bool   // likewise: the objects with spans
	rested    time.Time         // likewise: the earliest time for another

	mu      sync.Mutex     // guards the fields below
	batches []claimedBatch // by number; replaced, never written
	spans   map[[32]byte]claimSpan
	listed  map[[32]byte]published.Span // by published checkpoints
	// own has the headers of the state that Unprovable checks. They count although a reorg or a revert has taken them
	// off L1, because that state commits them again.
	own map[[32]byte]bool
}

// claimedBatch is an archived batch that has withdrawals, of any history.
type claimedBatch struct {
	number uint64
	hash   [32]byte
}

// claimSpan is the withdrawals of a batch, from first up to, but not including, end.
type claimSpan struct{ first, end uint64 }

// foundBatch is the result of a search. Its number is 0 if no batch was found. The result is the same for all later
// withdrawals below end.
type foundBatch struct {
	claimedBatch
	claimSpan
}

// NewClaims returns a finder for the history that a contract holds. Without a contract, any batch counts whose
// withdrawals the state has.
func NewClaims(contract *layer1.Contract, archives ...*da.Archive) *Claims {
	return &Claims{
		contract: contract, archives: archives, seen: map[[32]byte]bool{}, seenSpans: map[string]bool{},
		spans: map[[32]byte]claimSpan{}, listed: map[[32]byte]published.Span{},
	}
}

// Archived returns the batch with a header hash from the first archive that has it intact.
func (c *Claims) Archived(ctx context.Context, headerHash [32]byte) (_ batch.Header, _ []byte, err error) {
	for _, archive := range c.archives {
		o, failed := archive.Load(ctx, headerHash)
		if failed == nil {
			return o.Header, o.Payload, nil
		}
		err = batches.LeastFinal(err, failed)
	}
	return batch.Header{}, nil, err
}

// BatchOf returns the number of the batch that holds a withdrawal of a state.
func (c *Claims) BatchOf(ctx context.Context, of state.Ascender, index uint64) (uint64, error) {
	b, err := c.find(ctx, of, index)
	return b.number, err
}

func (c *Claims) find(ctx context.Context, of state.Ascender, index uint64) (foundBatch, error) {
	if b, err := c.search(ctx, of, index); b.number > 0 || err != nil {
		return b, err
	}
	unread := c.scan(ctx)
	b, err := c.search(ctx, of, index)
	if b.number > 0 {
		return b, nil
	}
	return b, cmp.Or(err, unread, ErrUnprovable)
}

// scan reads the headers of the objects that are new. The first scan of a large archive takes longer than a call may,
// so it outlives its caller. Anybody may ask for a withdrawal, so long scans take at most a tenth of the time.
func (c *Claims) scan(ctx context.Context) error {
	done := c.scans.DoChan("", func() (_ any, err error) {
		began := time.Now()
		if began.Before(c.rested) {
			return nil, nil
		}
		for _, archive := range c.archives {
			found, unread, failed := Headers(context.WithoutCancel(ctx), archive,
				func(hash [32]byte, _ da.Entry) bool { return !c.seen[hash] })
			if failed == nil && unread.Count > 0 {
				failed = unread.Err()
			}
			c.add(found)
			err = errors.Join(err, failed, c.scanSpans(context.WithoutCancel(ctx), archive))
		}
		if took := time.Since(began); took > time.Second && err == nil {
			c.rested = began.Add(10 * took)
		}
		return nil, err
	})
	select {
	case result := <-done:
		return result.Err
	case <-ctx.Done():
		return fmt.Errorf("the archive's headers are still being read: %w", context.Cause(ctx))
	}
}

func (c *Claims) add(found map[[32]byte]batch.Header) {
	c.mu.Lock()
	defer c.mu.Unlock()
	all, none := slices.Clone(c.batches), batch.WithdrawalsRoot(nil)
	for hash, h := range found {
		_, listed := c.listed[hash]
		if c.seen[hash] = true; listed || h.WithdrawalsRoot != none && h.PayloadKind == batch.PayloadTransitions {
			all = append(all, claimedBatch{h.Number, hash})
		}
	}
	slices.SortFunc(all, func(a, b claimedBatch) int {
		return cmp.Or(cmp.Compare(a.number, b.number), slices.Compare(a.hash[:], b.hash[:]))
	})
	c.batches = slices.Compact(all)
}

// search returns the batch of a withdrawal among those that were scanned.
func (c *Claims) search(ctx context.Context, of state.Ascender, index uint64) (foundBatch, error) {
	c.mu.Lock()
	left := slices.Clone(c.batches)
	c.mu.Unlock()
	within := claimSpan{0, ^uint64(0)}
	for len(left) > 0 {
		i := len(left) / 2
		switch span, err := c.spanOf(ctx, of, left[i], within); {
		case err != nil:
			return foundBatch{}, fmt.Errorf("batch %d: %w", left[i].number, err)
		case span == claimSpan{}:
			left = slices.Delete(left, i, i+1)
		case index < span.first:
			left, within.end = left[:i], span.first
		case index >= span.end:
			left, within.first = left[i+1:], span.end
		default:
			return foundBatch{left[i], span}, nil
		}
	}
	return foundBatch{claimSpan: within}, nil
}

// spanOf returns a batch's withdrawals; zero if it is damaged, of another history, or newer than the state.
func (c *Claims) spanOf(ctx context.Context, of state.Ascender, b claimedBatch, within claimSpan) (claimSpan, error) {
	c.mu.Lock()
	span, known := c.spans[b.hash]
	own := c.own[b.hash]
	c.mu.Unlock()
	if known {
		return span, nil
	}
	lasting := c.contract == nil
	if c.contract != nil && !own {
		seen, err := c.contract.Inspect(ctx, b.number, layer1.Latest)
		if err != nil || seen.HeaderHash != b.hash {
			return span, err
		}
		lasting = b.number <= seen.State.LastVerified
	}
	ws, err := c.withdrawalsOf(ctx, of, b, within)
	if len(ws) == 0 {
		return span, err
	}
	span = claimSpan{ws[0].Index, ws[0].Index + uint64(len(ws))}
	if lasting {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.spans[b.hash] = span
	}
	return span, nil
}

func (c *Claims) withdrawalsOf(
	ctx context.Context, of state.Ascender, b claimedBatch, within claimSpan,
) ([]batch.Withdrawal, error) {
	if s, ok := c.listedSpan(b.hash); ok {
		return s.Withdrawals(of)
	}
	header, payload, err := c.Archived(ctx, b.hash)
	if errors.Is(err, da.ErrAbsent) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	return fsm.WithdrawalsAmong(&header, payload, of, within.first, within.end)
}

// SealedStates reads the sealed states of a *fsm.Machine.
type SealedStates interface {
	Status() fsm.Status
	View(n uint64) (*tree.View, error)
	SealedHeader(n uint64) (*fsm.SealedBatch, error)
}

// Unprovable returns the withdrawals of a machine that are not paid, and whose batches neither the archives nor a
// snapshot of the machine have. Without a contract, none counts as paid.
func (c *Claims) Unprovable(ctx context.Context, m SealedStates) (indices []uint64, _ error) {
	n := m.Status().Batch
	view, err := m.View(n)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	counters, err := state.ReadCounters(view)
	if err != nil {
		return nil, err
	}
	own := map[[32]byte]bool{}
	for whole := true; n > 0; n-- {
		b, released := m.SealedHeader(n)
		if released != nil {
			break
		}
		if own[b.Hash], whole = true, whole && b.Payload != nil; whole {
			counters.Withdrawals = b.FirstWithdrawal
		}
	}
	c.mu.Lock()
	c.own = own
	c.mu.Unlock()
	_, indices, err = c.locateUnpaid(ctx, view, counters.Withdrawals)
	return indices, err
}

// locateUnpaid returns the batches that hold the unpaid withdrawals below count, and the withdrawals that are in none.
func (c *Claims) locateUnpaid(
	ctx context.Context, of state.Ascender, count uint64,
) (found []foundBatch, lost []uint64, _ error) {
	unpaid, err := c.unpaid(ctx, count)
	if len(unpaid) == 0 {
		return nil, nil, err
	}
	unread := c.scan(ctx)
	var b foundBatch
	for _, index := range unpaid {
		if index >= b.end {
			if b, err = c.search(ctx, of, index); err != nil {
				return nil, nil, err
			}
			if b.number > 0 {
				found = append(found, b)
			}
		}
		if b.number == 0 {
			lost = append(lost, index)
		}
	}
	if len(lost) == 0 {
		return found, nil, nil
	}
	return found, lost, unread
}

// unpaid returns the indices below count that L1 has not paid.
func (c *Claims) unpaid(ctx context.Context, count uint64) ([]uint64, error) {
	indices := make([]uint64, count)
	for i := range count {
		indices[i] = i
	}
	if c.contract == nil {
		return indices, nil
	}
	paid, err := c.contract.Claimed(ctx, indices, layer1.Latest)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(indices, func(i uint64) bool { return paid[i] }), nil
}
