package archive

// A state that began at a published checkpoint lacks the earlier payloads. The checkpoint's spans stand in for those
// that have unclaimed withdrawals, and the archive keeps them.

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/published"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const (
	spansPrefix = "claims/"
	// maxSpansObject is above the size of the spans of any checkpoint.
	maxSpansObject = 128 << 20
)

// KeepSpans puts the spans of a published checkpoint into an archive. The content is part of the name, so that another
// checkpoint of the batch does not replace them.
func KeepSpans(ctx context.Context, archive *da.Archive, n uint64, spans []published.Span) error {
	if len(spans) == 0 {
		return nil
	}
	raw := published.AppendSpans(nil, spans)
	return archive.Put(ctx, fmt.Sprintf("%s%020d-%x", spansPrefix, n, sha256.Sum256(raw)), raw)
}

// scanSpans lists the spans in an archive's new objects. Only the scan in flight calls it.
func (c *Claims) scanSpans(ctx context.Context, archive *da.Archive) error {
	var damaged error
	err := archive.Entries(ctx, spansPrefix, func(e da.Entry) error {
		if c.seenSpans[e.Name] {
			return nil
		}
		raw, err := archive.Get(ctx, e.Name, maxSpansObject)
		if err != nil {
			return err
		}
		spans, err := published.ReadSpans(bytes.NewReader(raw))
		if !strings.HasSuffix(e.Name, fmt.Sprintf("-%x", sha256.Sum256(raw))) {
			spans, err = nil, errors.New("its content does not have the hash in its name")
		}
		if c.seenSpans[e.Name] = err == nil; err != nil {
			damaged = fmt.Errorf("%w: %s: %w", ErrDamaged, e.Name, err)
		}
		c.Learn(spans)
		return nil
	})
	return errors.Join(err, damaged)
}

// Learn makes spans known. No scan of another goroutine may be in flight.
func (c *Claims) Learn(spans []published.Span) {
	headers := map[[32]byte]batch.Header{}
	c.mu.Lock()
	for _, s := range spans {
		hash := s.Header.Hash()
		c.listed[hash], headers[hash] = s, s.Header
	}
	c.mu.Unlock()
	c.add(headers)
}

func (c *Claims) listedSpan(hash [32]byte) (published.Span, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	s, ok := c.listed[hash]
	return s, ok
}

// Listed returns the header and the withdrawals of the batch that holds a withdrawal of a state, if a published
// checkpoint has listed that batch. Otherwise the error is [ErrUnprovable].
func (c *Claims) Listed(
	ctx context.Context, of state.Ascender, index uint64,
) (batch.Header, []batch.Withdrawal, error) {
	b, err := c.find(ctx, of, index)
	s, ok := c.listedSpan(b.hash)
	if err != nil || !ok {
		return batch.Header{}, nil, cmp.Or(err, ErrUnprovable)
	}
	ws, err := s.Withdrawals(of)
	return s.Header, ws, err
}

// unpaidSpans returns the spans of the batches that hold a state's unpaid withdrawals, and the withdrawals whose
// batches it cannot find.
func (c *Claims) unpaidSpans(ctx context.Context, of *tree.View) (spans []published.Span, lost []uint64, _ error) {
	counters, err := state.ReadCounters(of)
	if err != nil {
		return nil, nil, err
	}
	found, lost, err := c.locateUnpaid(ctx, of, counters.Withdrawals)
	for _, b := range found {
		s, ok := c.listedSpan(b.hash)
		if !ok && err == nil {
			s.First, s.Count = b.first, uint32(b.end-b.first)
			s.Header, _, err = c.Archived(ctx, b.hash)
		}
		spans = append(spans, s)
	}
	return spans, lost, err
}

// Pack packs the state after a batch, whose header is empty for batch 0, with the batches of its unclaimed withdrawals.
func (c *Claims) Pack(
	ctx context.Context, header batch.Header, view *tree.View,
) (_ *layer1.Posting, unprovable []uint64, err error) {
	head := published.Head{Header: header}
	if head.Spans, unprovable, err = c.unpaidSpans(ctx, view); err != nil {
		return nil, nil, fmt.Errorf("archive: find the unclaimed withdrawals: %w", err)
	}
	data, err := published.Pack(head, view)
	if err != nil {
		return nil, nil, fmt.Errorf("archive: %w", err)
	}
	return &layer1.Posting{Batch: header.Number, Data: data}, unprovable, nil
}
