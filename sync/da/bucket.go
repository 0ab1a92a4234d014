package da

// Invariants of this file: no function here writes or moves a batch, and only RemoveBatches removes one. Get returns a whole
// object or an error.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"math"
	"path"
	"slices"
	"strings"
	"time"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

// batchSuffix ends the names of batches, and of no other objects.
const batchSuffix = ".batch"

// ErrBatchName says that only batches may have this name.
var ErrBatchName = errors.New("da: the name is a batch's")

// IsBatch reports whether an object's name is a batch's.
func IsBatch(name string) bool { return strings.HasSuffix(name, batchSuffix) }

// Entry is an object of the archive's bucket.
type Entry struct {
	Name     string
	Bytes    int64
	Modified time.Time
}

// pageSize is how many names one call to the store lists.
const pageSize = 1000

// Entries calls fn for every object whose name begins with prefix, in the order of their names, which not every store
// lists them in. The empty prefix takes in the batches, which are too many to hold, so its objects come in any order.
func (a *Archive) Entries(ctx context.Context, prefix string, fn func(Entry) error) error {
	if prefix == "" {
		return a.list(ctx, prefix, fn)
	}
	var entries []Entry
	if err := a.list(ctx, prefix, func(e Entry) error { entries = append(entries, e); return nil }); err != nil {
		return err
	}
	slices.SortFunc(entries, func(x, y Entry) int { return strings.Compare(x.Name, y.Name) })
	for _, e := range entries {
		if err := fn(e); err != nil {
			return err
		}
	}
	return nil
}

// list calls fn for every object whose name begins with prefix, in the store's order.
func (a *Archive) list(ctx context.Context, prefix string, fn func(Entry) error) error {
	if a.dir != "" {
		return a.walk(ctx, path.Dir(prefix+"x"), prefix, fn)
	}
	type page struct {
		objects []*blob.ListObject
		next    []byte
	}
	for token := blob.FirstPageToken; len(token) > 0; {
		listed, err := call(ctx, &a.store, func(
			ctx context.Context, b *blob.Bucket, _ *deadline.Deadline,
		) (page, error) {
			objects, next, failed := b.ListPage(ctx, token, pageSize, &blob.ListOptions{Prefix: prefix})
			return page{objects, next}, failed
		})
		if err != nil {
			return fmt.Errorf("da: list %s: %w", prefix, err)
		}
		for _, o := range listed.objects {
			if err = fn(Entry{Name: nameAt(o.Key), Bytes: o.Size, Modified: o.ModTime}); err != nil {
				return err
			}
		}
		token = listed.next
	}
	return nil
}

// Get reads an object of at most limit bytes. The error is ErrAbsent if there is none of that name.
func (a *Archive) Get(ctx context.Context, name string, limit int64) ([]byte, error) {
	return a.readPart(ctx, name, -1, limit)
}

// Head reads the first n bytes of an object, fewer if it is shorter.
func (a *Archive) Head(ctx context.Context, name string, n int64) ([]byte, error) {
	return a.readPart(ctx, name, n, math.MaxInt64)
}

// readPart reads the first n bytes of an object of at most limit bytes; all of them if n is negative.
func (a *Archive) readPart(ctx context.Context, name string, n, limit int64) ([]byte, error) {
	content, err := call(ctx, &a.store, func(
		ctx context.Context, b *blob.Bucket, due *deadline.Deadline,
	) ([]byte, error) {
		for _, key := range places(name) {
			r, failed := b.NewRangeReader(ctx, key, 0, n, nil)
			if failed == nil {
				return readAndClose(r, n, limit, due)
			}
			if !missing(failed) {
				return nil, failed
			}
		}
		return nil, cmp.Or(a.checkDirectory(), ErrAbsent)
	})
	switch {
	case errors.Is(err, ErrAbsent):
		return nil, fmt.Errorf("%w: archive has no %s", ErrAbsent, name)
	case err != nil:
		return nil, fmt.Errorf("da: read %s: %w", name, err)
	}
	return content, nil
}

func readAndClose(r *blob.Reader, n, limit int64, due *deadline.Deadline) (_ []byte, err error) {
	defer func() { err = errors.Join(err, r.Close()) }()
	if r.Size() > limit {
		return nil, fmt.Errorf("%w: %d bytes, at most %d are read", ErrTooLarge, r.Size(), limit)
	}
	if n < 0 {
		n = r.Size()
	}
	return io.ReadAll(due.Reader(io.LimitReader(r, n)))
}

// SealTime returns when the batch of a number and header hash was sealed, in milliseconds since the Unix epoch. It reads only
// the header. ok is false if that cannot be read.
func (a *Archive) SealTime(ctx context.Context, number uint64, headerHash [32]byte) (ms int64, ok bool) {
	head, err := a.Head(ctx, ObjectName(headerHash), int64(ObjectHead))
	if err != nil {
		return 0, false
	}
	h, err := DecodeObjectHead(head)
	return h.SealTimeMs, err == nil && h.Number == number && h.Hash() == headerHash
}

// Put writes content under a name, in place of an existing object. On a file system it syncs the file first. For the name of a
// batch the error is ErrBatchName: use Publish.
func (a *Archive) Put(ctx context.Context, name string, content []byte) error {
	if IsBatch(name) {
		return fmt.Errorf("%w: %s", ErrBatchName, name)
	}
	if _, err := a.write(ctx, name, bytes.Clone(content), false); err != nil {
		return fmt.Errorf("da: %w", err)
	}
	return nil
}

// Remove removes objects that are no batches, in the given order. A missing object is no error. On a file system it syncs the
// directories, so that a crash does not bring the objects back.
func (a *Archive) Remove(ctx context.Context, names ...string) error {
	if i := slices.IndexFunc(names, IsBatch); i >= 0 {
		return fmt.Errorf("%w: %s", ErrBatchName, names[i])
	}
	return a.RemoveBatches(ctx, names...)
}

// RemoveBatches is Remove, and takes batches too. The caller must know that no recovery and no claim needs them.
func (a *Archive) RemoveBatches(ctx context.Context, names ...string) error {
	var removed []string
	for _, name := range names {
		for _, key := range places(name) {
			_, err := call(ctx, &a.store, func(ctx context.Context, b *blob.Bucket, _ *deadline.Deadline) (any, error) {
				if failed := b.Delete(ctx, key); !missing(failed) {
					return nil, failed
				}
				return nil, a.checkDirectory()
			})
			if err != nil {
				return fmt.Errorf("da: remove %s: %w", name, err)
			}
			removed = append(removed, key)
		}
	}
	if a.dir == "" {
		return nil
	}
	return a.syncParents(ctx, removed)
}
