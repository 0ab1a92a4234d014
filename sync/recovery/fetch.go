package recovery

// Payloads are fetched concurrently and delivered in order. Each one is checked against a header first. L1 holds that header's
// hash; without an L1, the next batch names it as its parent.

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Wanted is a batch to fetch.
type Wanted struct {
	Number     uint64
	HeaderHash [32]byte
	Ref        cursor.Ref // L1's; zero without an L1
	TxHash     [32]byte   // of its commit; zero without an L1
	Block      uint64     // of its commit; 0 if it is unknown
}

func (w Wanted) onL1() bool { return w.TxHash != [32]byte{} }

func wantedOf(e layer1.CommitEvent) Wanted {
	return Wanted{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref, TxHash: e.TxHash, Block: e.Block}
}

// ownArchive is the source of a batch that came from the archive of the fetcher's set.
const ownArchive = "archive"

// Fetched is a batch that was fetched.
type Fetched struct {
	Header  batch.Header
	Content []byte
	Source  string // provider that served it
	err     error  // why no source gave it
}

// fetcher gets batches from the archive, and those that the archive lacks from the provider that L1 names.
type fetcher struct {
	set      *da.Set
	other    *da.Archive      // somebody else's archive, which is asked after that of set; nil for none
	contract *layer1.Contract // nil without an L1
	reads    atomic.Int64     // bytes of DA
	refused  func(what string, err error)
}

// get fetches one batch.
func (f *fetcher) get(ctx context.Context, w Wanted) (Fetched, error) {
	object, err := f.set.Archive().Load(ctx, w.HeaderHash)
	if err == nil {
		f.reads.Add(int64(da.ObjectHead + da.EnvelopeHeaderSize + len(object.Envelope.Data) + 32))
		return Fetched{Header: object.Header, Content: object.Payload, Source: ownArchive}, nil
	}
	if f.other != nil {
		theirs, failed := f.other.Load(ctx, w.HeaderHash)
		if failed == nil {
			return Fetched{Header: theirs.Header, Content: theirs.Payload, Source: "another archive"}, nil
		}
		err = leastFinal(err, failed)
	}
	if ctx.Err() != nil {
		return Fetched{}, ctx.Err()
	}
	f.refused(fmt.Sprintf("batch %d in the archive", w.Number), err)
	if f.contract == nil || da.ProviderID(w.Ref.Provider) == da.ProviderArchive {
		return Fetched{}, fmt.Errorf("batch %d, header %x: %w", w.Number, w.HeaderHash, err)
	}
	header, err := f.header(ctx, w)
	if err != nil {
		return Fetched{}, err
	}
	got, err := f.set.Reader.Fetch(ctx, header, []cursor.Ref{w.Ref})
	if err != nil {
		return Fetched{}, fmt.Errorf("batch %d, header %x: %w", w.Number, w.HeaderHash, err)
	}
	f.reads.Add(int64(da.EnvelopeHeaderSize) + int64(w.Ref.Bytes))
	return Fetched{Header: header, Content: got.Payload, Source: got.Provider}, nil
}

// leastFinal chooses between the errors of two archives. It returns da.ErrAbsent only if neither has failed in another
// way, because callers then give the batch up.
func leastFinal(earlier, later error) error {
	if earlier == nil || errors.Is(earlier, da.ErrAbsent) {
		return later
	}
	return earlier
}

// header reads a header from its commit transaction.
func (f *fetcher) header(ctx context.Context, w Wanted) (batch.Header, error) {
	headers, err := f.contract.HeadersOf(ctx, layer1.CommitEvent{TxHash: w.TxHash, Block: w.Block})
	if err != nil {
		return batch.Header{}, fmt.Errorf("header of batch %d: %w", w.Number, err)
	}
	for _, h := range headers {
		if h.Hash() == w.HeaderHash {
			return h, nil
		}
	}
	return batch.Header{}, fmt.Errorf("%w: transaction %x does not hold the header of batch %d", ErrDamaged, w.TxHash, w.Number)
}

// anyHeader reads a header from an archive, or else from L1.
func (f *fetcher) anyHeader(ctx context.Context, w Wanted) (batch.Header, error) {
	h, err := f.set.Archive().Header(ctx, w.HeaderHash)
	if err != nil && f.other != nil {
		theirs, failed := f.other.Header(ctx, w.HeaderHash)
		if failed == nil {
			return theirs, nil
		}
		err = leastFinal(err, failed)
	}
	if err != nil && f.contract != nil && w.onL1() {
		return f.header(ctx, w)
	}
	return h, err
}

// prefetch is how many batches or chunks are fetched before they are needed: enough to keep a slow store busy, and few enough for the
// memory.
const prefetch = 8

// errUnfetched marks the error of a batch that no source gave.
var errUnfetched = errors.New("a payload cannot be read")

// each fetches the wanted batches and calls fn in their order, also for one that it cannot fetch, until fn fails.
func (f *fetcher) each(ctx context.Context, wanted []Wanted, fn func(Fetched) error) error {
	get := func(ctx context.Context, i int) (Fetched, error) { return f.get(ctx, wanted[i]) }
	for got, err := range readAhead(ctx, len(wanted), prefetch, get).all() {
		if ctx.Err() != nil {
			break
		}
		got.err = err
		if err = fn(got); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// Refill puts a committed batch into the archive, from the provider that L1 names. from is that provider, or empty if
// nothing was written.
func Refill(
	ctx context.Context, set *da.Set, contract *layer1.Contract, commit layer1.CommitEvent,
) (_ batch.Header, from string, _ error) {
	f := &fetcher{set: set, contract: contract, refused: func(string, error) {}}
	got, err := f.get(ctx, wantedOf(commit))
	if err != nil || got.Source == ownArchive {
		return got.Header, "", err
	}
	if _, err = set.Archive().Publish(ctx, got.Header, got.Content); err != nil {
		return got.Header, "", err
	}
	return got.Header, got.Source, nil
}
