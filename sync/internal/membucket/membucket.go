// Package membucket is an object store for tests that change its objects, or act between its operations.
package membucket

import (
	"bytes"
	"context"
	"errors"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"
	"gocloud.dev/gcerrors"
)

// Bucket is an object store in memory, without locks. It calls Removes before it removes an object.
type Bucket struct {
	driver.Bucket

	Objects map[string][]byte
	Removes func(name string)
	Takes   time.Duration // to read one object
}

// ErrNone is the error of an absent object.
var ErrNone = errors.New("no such object")

// NewTypedWriter implements driver.Bucket.
func (s *Bucket) NewTypedWriter(_ context.Context, name, _ string, _ *driver.WriterOptions) (driver.Writer, error) {
	return &storeWriter{store: s, name: name}, nil
}

type storeWriter struct {
	bytes.Buffer
	store *Bucket
	name  string
}

func (w *storeWriter) Close() error {
	w.store.Objects[w.name] = w.Bytes()
	return nil
}

// NewRangeReader implements driver.Bucket.
func (s *Bucket) NewRangeReader(_ context.Context, name string, _, _ int64, _ *driver.ReaderOptions) (driver.Reader, error) {
	time.Sleep(s.Takes)
	b, ok := s.Objects[name]
	if !ok {
		return nil, ErrNone
	}
	return &storeReader{Reader: bytes.NewReader(b), attributes: driver.ReaderAttributes{Size: int64(len(b))}}, nil
}

type storeReader struct {
	*bytes.Reader
	attributes driver.ReaderAttributes
}

func (r *storeReader) Close() error                         { return nil }
func (r *storeReader) As(any) bool                          { return false }
func (r *storeReader) Attributes() *driver.ReaderAttributes { return &r.attributes }

// ListPaged implements driver.Bucket.
func (s *Bucket) ListPaged(_ context.Context, o *driver.ListOptions) (*driver.ListPage, error) {
	page := &driver.ListPage{}
	for _, name := range slices.Sorted(maps.Keys(s.Objects)) {
		if strings.HasPrefix(name, o.Prefix) {
			page.Objects = append(page.Objects, &driver.ListObject{Key: name, Size: int64(len(s.Objects[name]))})
		}
	}
	return page, nil
}

// Delete implements driver.Bucket.
func (s *Bucket) Delete(_ context.Context, name string, _ *driver.DeleteOptions) error {
	if s.Removes != nil {
		s.Removes(name)
	}
	delete(s.Objects, name)
	return nil
}

// ErrorCode implements driver.Bucket.
func (s *Bucket) ErrorCode(error) gcerrors.ErrorCode { return gcerrors.NotFound }

// Close implements driver.Bucket.
func (s *Bucket) Close() error { return nil }

// OpenBucketURL implements blob.BucketURLOpener.
func (s *Bucket) OpenBucketURL(context.Context, *url.URL) (*blob.Bucket, error) {
	return blob.NewBucket(s), nil
}
