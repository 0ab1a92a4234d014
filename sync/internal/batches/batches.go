// Package batches reads a committed batch from wherever it still is. Recoveries, the watcher, the leader's duties and
// the commands all use it, so that they agree on whether a batch can be had.
//
//	commit, err := contract.CommitOfBatch(ctx, 7)
//	b, err := batches.Reader{Set: set, Contract: contract}.Payload(ctx, commit)
//
// The archives come first. Without them, the header comes from the commit's call data, and the payload from the
// provider that the commit names. A header is checked against the commit's hash, and a payload against its header.
// For a batch that is not on L1, the commit needs only the number and that hash.
package batches

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// ErrDamaged says that data is not what its hash or its description promises.
var ErrDamaged = errors.New("recovery: damaged")

// OwnArchive is the source of a batch that came from the archive of the reader's set.
const OwnArchive = "archive"

// Store has batches by their header hashes: a backup, a replica's state, or somebody else's archive. The error of a
// batch that it lacks is da.ErrAbsent.
type Store interface {
	Header(ctx context.Context, headerHash tree.Hash) (batch.Header, error)
	Load(ctx context.Context, headerHash tree.Hash) (da.Object, error)
}

// Reader reads batches. It may be used concurrently.
type Reader struct {
	Set      *da.Set
	Others   []Store
	Contract *layer1.Contract // nil without an L1

	known *batch.Header
}

// Knowing returns a reader that need not find one header, which may be nil. L1 lacks the header of a commit that
// another contract has sent.
func (r Reader) Knowing(header *batch.Header) Reader {
	r.known = header
	return r
}

// Batch is the result of a read.
type Batch struct {
	Header  batch.Header
	Content []byte
	Source  string // the provider that served it
	Bytes   int64  // read from the set's providers
	// Unarchived says why no archive served the batch. It is also set if the read fails.
	Unarchived error
}

// Header returns the header of a batch.
func (r Reader) Header(ctx context.Context, commit layer1.CommitEvent) (batch.Header, error) {
	h, err := r.Set.Archive().Header(ctx, commit.HeaderHash)
	for i := 0; err != nil && i < len(r.Others); i++ {
		theirs, failed := r.Others[i].Header(ctx, commit.HeaderHash)
		if failed == nil {
			return theirs, nil
		}
		err = LeastFinal(err, failed)
	}
	if err == nil || !r.onL1(commit) {
		return h, err
	}
	h, failed := r.committedHeader(ctx, commit)
	if failed != nil {
		return h, fmt.Errorf("%w (the archive: %s)", failed, err.Error())
	}
	return h, nil
}

// Payload returns a whole batch. The error is that of the last source.
func (r Reader) Payload(ctx context.Context, commit layer1.CommitEvent) (b Batch, err error) {
	if b = r.archived(ctx, commit.HeaderHash); b.Unarchived == nil {
		return b, nil
	}
	if ctx.Err() != nil {
		return b, ctx.Err()
	}
	if !r.onL1(commit) || da.ProviderID(commit.Ref.Provider) == da.ProviderArchive {
		return b, fmt.Errorf("batch %d, header %x: %w", commit.Number, commit.HeaderHash, b.Unarchived)
	}
	if b.Header, err = r.committedHeader(ctx, commit); err != nil {
		return b, err
	}
	got, err := r.Set.Reader.On(carrier{r.Contract, commit}).Fetch(ctx, b.Header, []cursor.Ref{commit.Ref})
	if err != nil {
		return b, fmt.Errorf("batch %d, header %x: %w", commit.Number, commit.HeaderHash, err)
	}
	b.Content, b.Source, b.Bytes = got.Payload, got.Provider, int64(da.EnvelopeHeaderSize)+int64(commit.Ref.Bytes)
	return b, nil
}

// Refill puts a batch into the set's archive, unless that has it. from is its source, or empty if nothing was written.
func (r Reader) Refill(ctx context.Context, commit layer1.CommitEvent) (_ batch.Header, from string, _ error) {
	b, err := r.Payload(ctx, commit)
	if err != nil || b.Source == OwnArchive {
		return b.Header, "", err
	}
	if _, err = r.Set.Archive().Publish(ctx, b.Header, b.Content); err != nil {
		return b.Header, "", err
	}
	return b.Header, b.Source, nil
}

// Places returns the references of a batch, for a caller that asks each provider by itself.
func (Reader) Places(header batch.Header, commit layer1.CommitEvent) []cursor.Ref {
	if da.ProviderID(commit.Ref.Provider) == da.ProviderArchive {
		return []cursor.Ref{da.ArchiveRef(header)}
	}
	return []cursor.Ref{da.ArchiveRef(header), commit.Ref}
}

// LeastFinal chooses between the errors of two sources. It returns da.ErrAbsent only if neither has failed in another
// way, because callers then give the batch up.
func LeastFinal(earlier, later error) error {
	if earlier == nil || errors.Is(earlier, da.ErrAbsent) {
		return later
	}
	return earlier
}

func (r Reader) onL1(commit layer1.CommitEvent) bool {
	return r.Contract != nil && commit.TxHash != [32]byte{}
}

func (r Reader) archived(ctx context.Context, headerHash [32]byte) Batch {
	o, err := r.Set.Archive().Load(ctx, headerHash)
	if err == nil {
		size := da.ObjectHead + da.EnvelopeHeaderSize + len(o.Envelope.Data) + sha256.Size
		return Batch{Header: o.Header, Content: o.Payload, Source: OwnArchive, Bytes: int64(size)}
	}
	for _, store := range r.Others {
		theirs, failed := store.Load(ctx, headerHash)
		if failed == nil {
			return Batch{Header: theirs.Header, Content: theirs.Payload, Source: "another archive"}
		}
		err = LeastFinal(err, failed)
	}
	return Batch{Unarchived: err}
}

// committedHeader reads a header from its commit's call data.
func (r Reader) committedHeader(ctx context.Context, commit layer1.CommitEvent) (batch.Header, error) {
	if r.known != nil && r.known.Hash() == commit.HeaderHash {
		return *r.known, nil
	}
	headers, err := r.Contract.HeadersOf(ctx, commit)
	if err != nil {
		return batch.Header{}, fmt.Errorf("header of batch %d: %w", commit.Number, err)
	}
	for _, h := range headers {
		if h.Hash() == commit.HeaderHash {
			return h, nil
		}
	}
	return batch.Header{}, fmt.Errorf("%w: transaction %x does not hold the header of batch %d",
		ErrDamaged, commit.TxHash, commit.Number)
}

// carrier is the da.Chain of one commit.
type carrier struct {
	contract *layer1.Contract
	commit   layer1.CommitEvent
}

// Carrier searches for the commit only if its block is unknown, or a reorg has moved it.
func (c carrier) Carrier(ctx context.Context, header batch.Header) (da.Carrier, error) {
	if c.commit.Block != 0 {
		if found, err := c.contract.CarrierOf(ctx, c.commit); !errors.Is(err, layer1.ErrReorged) {
			return found, err
		}
	}
	return c.contract.Carrier(ctx, header)
}
