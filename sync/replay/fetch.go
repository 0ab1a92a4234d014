package replay

// Payloads are fetched concurrently and delivered in order.

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/internal/ahead"
	"github.com/holdfast-rollup/holdfast/sync/internal/batches"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// BatchReader reads committed batches from the archive, or else from L1 and the provider that it names.
type BatchReader = batches.Reader

// Wanted is a batch to fetch.
type Wanted struct {
	Number     uint64
	HeaderHash [32]byte
	Ref        cursor.Ref // L1's; zero without an L1
	TxHash     [32]byte   // of its commit; zero without an L1
	Block      uint64     // of its commit; 0 if it is unknown
}

// OnL1 reports whether the batch has a commit.
func (w Wanted) OnL1() bool { return w.TxHash != [32]byte{} }

// WantedOf returns the batch of a commit.
func WantedOf(e layer1.CommitEvent) Wanted {
	return Wanted{Number: e.Number, HeaderHash: e.HeaderHash, Ref: e.Ref, TxHash: e.TxHash, Block: e.Block}
}

// Commit is the inverse of [WantedOf].
func (w Wanted) Commit() layer1.CommitEvent {
	return layer1.CommitEvent{Number: w.Number, HeaderHash: w.HeaderHash, Ref: w.Ref, TxHash: w.TxHash, Block: w.Block}
}

// Fetched is a batch that was fetched.
type Fetched struct {
	Header     batch.Header
	Content    []byte
	Source     string // provider that served it
	Err        error  // why no source gave it
	Unarchived error  // why no archive gave it
	Bytes      int64  // read for this batch and those before it
}

// ErrUnfetched marks the error of a batch that no source gave.
var ErrUnfetched = errors.New("a payload cannot be read")

// ErrOnlyArchived marks the error of a batch that no provider gives, while an archive cannot be read.
var ErrOnlyArchived = errors.New("only a store that cannot be read may have it " +
	"(leave out a lost backup, and replace a lost archive by an empty one)")

// Repeat reads again after an error, up to three times and for as long as again agrees.
func Repeat[T any](ctx context.Context, read func() (T, error), again func(repeats int, err error) bool) (T, error) {
	value, err := read()
	for n := 0; n < 3 && err != nil && again(n, err) && deadline.Sleep(ctx, 100*time.Millisecond<<n) == nil; n++ {
		value, err = read()
	}
	return value, err
}

// FetchFunc reads a batch, as [BatchReader.Payload] does.
type FetchFunc func(context.Context, layer1.CommitEvent) (batches.Batch, error)

// Persistently repeats a read in which the archive or the provider has failed, because a recovery begins anew after an
// error, and among many reads one is likely to fail. It does not wait out a second timeout. A batch is absent only
// if the archive has said so too.
func Persistently(read FetchFunc) FetchFunc {
	timedOut := func(err error) bool { return errors.Is(err, context.DeadlineExceeded) }
	return func(ctx context.Context, commit layer1.CommitEvent) (batches.Batch, error) {
		var causes []error
		got, err := Repeat(ctx, func() (batches.Batch, error) {
			b, failed := read(ctx, commit)
			causes = []error{b.Unarchived, failed}
			return b, failed
		}, func(int, error) bool {
			return slices.ContainsFunc(causes, archive.MayPass) && !slices.ContainsFunc(causes, timedOut)
		})
		if !Unanswered(err) && archive.MayPass(got.Unarchived) {
			err = fmt.Errorf("%s; %w: %w", err.Error(), ErrOnlyArchived, got.Unarchived)
		}
		return got, err
	}
}

// FetchEach fetches the wanted batches and calls fn in their order, also for one that it cannot fetch, until fn fails.
func FetchEach(ctx context.Context, fetch FetchFunc, wanted []Wanted, fn func(Fetched) error) error {
	get := func(ctx context.Context, i int) (batches.Batch, error) { return fetch(ctx, wanted[i].Commit()) }
	var read int64
	for b, err := range ahead.Read(ctx, len(wanted), ahead.Width, get).All() {
		if ctx.Err() != nil {
			break
		}
		read += b.Bytes
		got := Fetched{
			Header: b.Header, Content: b.Content, Source: b.Source, Err: err, Unarchived: b.Unarchived, Bytes: read,
		}
		if err = fn(got); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

// Unanswered reports whether a source failed without saying that it lacks the payload.
func Unanswered(err error) bool {
	return !errors.Is(err, da.ErrAbsent) && !errors.Is(err, da.ErrNoProvider)
}
