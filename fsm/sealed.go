package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// The machine keeps a batch's payload while the batch is recent or not finalized. If the version of the finalized batch is not
// kept, it also keeps the payloads from the nearest older kept version on. If all payloads exceed the genesis's RetainedBytes, it
// releases those of committed batches, oldest first, and never those of uncommitted ones.

// SealedBatch is a batch that the machine retains. It is immutable.
type SealedBatch struct {
	Header  batch.Header
	Hash    [32]byte // header hash
	Payload []byte   // canonical columns of the transitions, for every payload kind
	Diff    []byte   // canonical columns of the net diff; nil for payloads of transitions
	Annex   []byte   // what the payload lacks (package annex); nil if that is unknown, or released with the payload
	Origins []Origin // sorted by session, then by sequence
	Index   uint64   // Raft index of the seal; for a recovered batch, the index at which the log began

	FirstWithdrawal uint64 // index of its first withdrawal, or of the next one if it has none

	Digest [32]byte // of the replicated state outside the root, when the batch was sealed

	Checksums *state.Checksums // of the state after it; nil if the replica does not know them (attest.go)
}

// Content returns the bytes that are published, and that the header's payload hash covers.
func (b *SealedBatch) Content() []byte {
	if b.Header.PayloadKind == batch.PayloadDiff {
		return b.Diff
	}
	return b.Payload
}

func (b *SealedBatch) bytes() int64 { return int64(len(b.Payload) + len(b.Diff) + len(b.Annex)) }

// sealedBatches are the retained batches: consecutive numbers, up to the newest sealed one. Their payloads may be released.
// Captures share the slice, so no method writes it.
type sealedBatches []*SealedBatch

// newest returns the newest sealed batch; nil before the first.
func (l sealedBatches) newest() *SealedBatch {
	if len(l) == 0 {
		return nil
	}
	return l[len(l)-1]
}

// find returns the retained record of a batch.
func (l sealedBatches) find(n uint64) (*SealedBatch, error) {
	newest := uint64(0)
	if b := l.newest(); b != nil {
		newest = b.Header.Number
	}
	if n == 0 || n > newest {
		return nil, fmt.Errorf("batch %d of %d: %w", n, newest, ErrUnknownBatch)
	}
	if n < l[0].Header.Number {
		return nil, fmt.Errorf("batch %d: %w", n, ErrVersionReleased)
	}
	return l[n-l[0].Header.Number], nil
}

// replayable reports whether the payloads of batches first to last are all retained.
func (l sealedBatches) replayable(first, last uint64) bool {
	for n := first; n <= last; n++ {
		if b, err := l.find(n); err != nil || b.Payload == nil {
			return false
		}
	}
	return true
}

// retained returns the list without the batches below base that are not recent. If the payloads exceed their limit, the
// result also lacks those of committed batches, oldest first.
func (l sealedBatches) retained(base, committed uint64, limits command.Limits) sealedBatches {
	recent := uint64(limits.RecentVersions)
	drop := 0
	for drop < len(l)-1 {
		n := l[drop].Header.Number
		if n >= base || n+recent > l.newest().Header.Number {
			break
		}
		drop++
	}
	if drop > 0 {
		l = slices.Clone(l[drop:])
	}
	total := uint64(0)
	for _, b := range l {
		total += uint64(b.bytes())
	}
	owned := drop > 0
	for i, b := range l {
		if total <= limits.RetainedBytes || b.Header.Number > committed {
			break
		}
		if b.bytes() == 0 {
			continue
		}
		total -= uint64(b.bytes())
		thin := *b
		thin.Payload, thin.Diff, thin.Annex = nil, nil, nil
		if !owned {
			l, owned = slices.Clone(l), true
		}
		l[i] = &thin
	}
	return l
}

// withLineage returns the list with headers of a new lineage for the batches above committed.
func (l sealedBatches) withLineage(lineage [16]byte, committed uint64) sealedBatches {
	l = slices.Clone(l)
	for i, b := range l {
		if b.Header.Number <= committed {
			continue
		}
		renewed := *b
		renewed.Header.Lineage = lineage
		if i > 0 {
			renewed.Header.ParentHash = l[i-1].Hash
		}
		renewed.Hash = renewed.Header.Hash()
		l[i] = &renewed
	}
	return l
}
