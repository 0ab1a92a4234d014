package stream

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// The archive names a batch by its header hash, and a header names only its parent. So the chain can be read backward
// only, while a reader needs it forward. It is therefore read in segments: from a waypoint, whose hash is known, back
// to the wanted batch. A waypoint's hash comes from L1, or from a walk that has passed it before. Batches that are no
// longer retained are final, so these hashes never change within a lineage.

// segmentBatches is the distance between two waypoints.
const segmentBatches = 256

type waypoint struct {
	lineage [16]byte
	batch   uint64
}

// span is a batch of the captured history.
type span struct {
	start  mark          // the end of the batch before
	root   [32]byte      // at start
	last   uint64        // its newest accepted sequence
	header *batch.Header // nil if it is not sealed

	rules state.Rules
}

// batchAfter returns the batch after batch n, which must be sealed or 0. It needs nothing of batch n itself, so a
// stream can begin at the oldest batch in the archive.
func (r *reader) batchAfter(ctx context.Context, n uint64) (span, error) {
	h := &r.history
	b := span{start: mark{lineage: h.Lineage, rollbacks: uint64(len(h.Rollbacks)), batch: n}}
	if n == h.Batch {
		b.start.sequence, b.root, b.last = h.SealedSequence, h.Root, h.SealedSequence+uint64(len(h.Next.Transitions))
		b.rules = h.Next.Rules
		b.start.headerHash = r.newest
		return b, nil
	}
	header, err := r.header(ctx, n+1)
	if err != nil {
		return span{}, err
	}
	b.start.sequence, b.start.headerHash = header.FirstSequence-1, header.ParentHash
	b.root, b.last, b.header = header.PreRoot, header.LastSequence, &header
	b.rules = state.Rules(header.ProgramVersion)
	return b, nil
}

// retained returns batch n if the replica retained its header at the capture, otherwise nil. The error is errMoved if
// the batch was released or rolled back since.
func (r *reader) retained(n uint64) (b *fsm.SealedBatch, err error) {
	if r.oldest.Number == 0 || n < r.oldest.Number || n > r.history.Batch {
		return nil, nil
	}
	err = r.Machine.Read(func(state *fsm.Reader) error {
		now := state.History()
		replaced := now.Lineage != r.history.Lineage || len(now.Rollbacks) != len(r.history.Rollbacks)
		if replaced || len(now.Retained) == 0 || n < now.Retained[0].Header.Number || n > now.Batch {
			return errMoved
		}
		b = now.Retained[n-now.Retained[0].Header.Number]
		return nil
	})
	return b, err
}

// header returns the header of the sealed batch n.
func (r *reader) header(ctx context.Context, n uint64) (batch.Header, error) {
	if b, err := r.retained(n); err != nil {
		return batch.Header{}, err
	} else if b != nil {
		return b.Header, nil
	}
	for {
		if h, ok := r.segment[n]; ok {
			return h, nil
		}
		if err := r.fetch(ctx, n, func() error { return r.walkBack(ctx, n) }); err != nil {
			return batch.Header{}, err
		}
	}
}

// walkBack reads at most one segment of headers, from the nearest known hash toward batch n.
func (r *reader) walkBack(ctx context.Context, n uint64) error {
	k, hash := r.knownHash(ctx, n)
	if _, continues := r.segment[k+1]; !continues || k%segmentBatches == 0 {
		r.segment = map[uint64]batch.Header{}
	}
	for {
		h, err := r.archivedHeader(ctx, k, hash)
		if err != nil {
			return err
		}
		r.segment[k] = h
		k, hash = k-1, h.ParentHash
		if k%segmentBatches == 0 {
			r.waypoints.Store(waypoint{r.history.Lineage, k}, hash)
			return nil
		}
		if k < n {
			return nil
		}
	}
}

// knownHash returns the nearest batch from n on whose header hash is known. Batch n is not retained.
func (r *reader) knownHash(ctx context.Context, n uint64) (uint64, [32]byte) {
	if child, ok := r.segment[n+1]; ok {
		return n, child.ParentHash
	}
	oldest := &r.oldest
	nearest := (n + segmentBatches - 1) / segmentBatches * segmentBatches
	for k := nearest; k < oldest.Number; k += segmentBatches {
		if hash, ok := r.waypoints.Load(waypoint{r.history.Lineage, k}); ok {
			return k, hash.([32]byte)
		}
		if k == nearest && r.Finalized != nil {
			if hash, ok := r.Finalized(ctx, k); ok {
				return k, hash
			}
		}
	}
	return oldest.Number - 1, oldest.ParentHash
}

// fetch runs work, which reads the archive in order to serve batch n.
func (s *Source) fetch(ctx context.Context, n uint64, work func() error) error {
	if s.Archive == nil {
		return &missingError{batch: n}
	}
	return s.Pace.Fetch(ctx, work)
}

func (r *reader) archivedHeader(ctx context.Context, n uint64, hash [32]byte) (batch.Header, error) {
	h, err := r.Archive.Header(ctx, hash)
	if err == nil && h.Number != n {
		return h, &missingError{batch: n}
	}
	return h, archiveError(n, err)
}

// archiveError tells a batch that the archive lacks from an archive that cannot be read.
func archiveError(n uint64, err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, da.ErrAbsent):
		return &missingError{batch: n}
	default:
		return &Error{Reason: wire.ReasonStale, Message: fmt.Sprintf("read the archive for batch %d: %v", n, err)}
	}
}

// newestWith returns the newest sealed batch whose header has a property, which must hold for all batches before it
// too. It returns 0 if there is none.
func (r *reader) newestWith(ctx context.Context, has func(*batch.Header) bool) (uint64, error) {
	n := r.history.Batch
	for n > segmentBatches { // skips whole segments, at the cost of one header each
		below := (n - 1) / segmentBatches * segmentBatches
		if h, err := r.header(ctx, below); err != nil || has(&h) {
			break // the search below reports the error if it needs this header
		}
		n = below
	}
	for ; n > 0; n-- {
		if h, err := r.header(ctx, n); err != nil || has(&h) {
			return n, err
		}
	}
	return 0, nil
}

// markBefore returns the mark after which the transition with this sequence comes.
func (r *reader) markBefore(ctx context.Context, sequence uint64) (mark, error) {
	before := r.history.Batch
	if sequence <= r.history.SealedSequence {
		n, err := r.newestWith(ctx, func(h *batch.Header) bool { return h.FirstSequence <= sequence })
		if err != nil {
			return mark{}, err
		}
		if n == 0 {
			return mark{}, &missingError{batch: 0} // a record of the book that the history began with
		}
		before = n - 1
	}
	b, err := r.batchAfter(ctx, before)
	b.start.sequence = sequence - 1
	return b.start, err
}

// markAtTime returns the mark before the first batch that was sealed at or after a time.
func (r *reader) markAtTime(ctx context.Context, timeMs int64) (mark, error) {
	n, err := r.newestWith(ctx, func(h *batch.Header) bool { return h.FirstTimeMs < timeMs })
	if err != nil {
		return mark{}, err
	}
	b, err := r.batchAfter(ctx, max(n, 1)-1)
	if err == nil && b.header != nil && b.header.SealTimeMs < timeMs {
		b, err = r.batchAfter(ctx, b.header.Number)
	}
	return b.start, err
}
