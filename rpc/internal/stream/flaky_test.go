package stream_test

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"syscall"
	"testing"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// flaky serves a bucket, but fails three reads in a row: as many as the archive tries for one header.
type flaky struct {
	driver.Bucket
	of   *blob.Bucket
	left atomic.Int64 // reads up to and including the first of those
}

func (f *flaky) NewRangeReader(
	ctx context.Context, name string, from, n int64, _ *driver.ReaderOptions,
) (driver.Reader, error) {
	if left := f.left.Add(-1); -3 < left && left <= 0 {
		return nil, syscall.ETIMEDOUT
	}
	r, err := f.of.NewRangeReader(ctx, name, from, n, nil)
	return objectReader{r}, err
}

func (f *flaky) ListPaged(ctx context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	all, _, err := f.of.ListPage(ctx, blob.FirstPageToken, 1000, &blob.ListOptions{Prefix: o.Prefix})
	page := &driver.ListPage{}
	for _, object := range all {
		page.Objects = append(page.Objects, &driver.ListObject{Key: object.Key, Size: object.Size})
	}
	return page, err
}

func (*flaky) ErrorCode(err error) gcerrors.ErrorCode { return gcerrors.Code(err) }

type objectReader struct{ *blob.Reader }

func (r objectReader) Attributes() *driver.ReaderAttributes {
	return &driver.ReaderAttributes{Size: r.Size()}
}

// failEachRead repeats a request with an outage at each of its reads. The answer must be the same, or else STALE.
func (w *world) failEachRead(request *pb.FollowRequest) {
	w.Helper()
	bucket, intact := &flaky{of: w.bucket}, w.archive
	defer func() { w.archive = intact }()
	w.archive = da.NewArchive(blob.NewBucket(bucket), da.ArchiveOptions{})
	answer := func(failing int64) (text string, stale bool) {
		bucket.left.Store(failing)
		items, err := w.tryRead(w.source(), request)
		ended, ok := errors.AsType[*stream.Error](err)
		return fmt.Sprintf("%d items, %v", len(items), err), ok && ended.Reason == wire.ReasonStale
	}
	want, stale := answer(math.MaxInt64)
	reads := math.MaxInt64 - bucket.left.Load()
	if stale || reads == 0 {
		w.Fatalf("without an outage there are %d reads, and %s", reads, want)
	}
	for n := range reads {
		if got, retry := answer(n + 1); !retry && got != want {
			w.Errorf("with an outage at read %d: %s; want %s", n+1, got, want)
		}
	}
}

func TestAnOutageReleasesNoMark(t *testing.T) {
	w := newWorld(t, testGenesis(), 1, 5)
	w.grow(2, 3)
	w.checkpoint() // of batch 3
	w.grow(8, 3)
	w.remove(1, 2, 3)
	w.failEachRead(&pb.FollowRequest{FromSequence: w.firstOf(5), WithReceipts: true})
	w.failEachRead(&pb.FollowRequest{FromSequence: 1, WithReceipts: true})
}
