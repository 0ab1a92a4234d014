package da

// Invariants of this file: no function here writes or moves a batch, and only RemoveBatches removes one. Get returns a whole
// object or an error.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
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

// Entries calls fn for every object whose name begins with prefix, in the order of their names.
func (a *Archive) Entries(ctx context.Context, prefix string, fn func(Entry) error) error {
	if a.dir != "" {
		return a.files(ctx, prefix, fn)
	}
	for list := a.bucket.List(&blob.ListOptions{Prefix: prefix}); ; {
		o, err := list.Next(ctx)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return fmt.Errorf("da: list %s: %w", prefix, withoutURL(err))
		}
		if err = fn(Entry{Name: o.Key, Bytes: o.Size, Modified: o.ModTime}); err != nil {
			return err
		}
	}
}

// files is Entries for a directory. It reads the directory once, where the driver would read it again for each page. Files that
// other processes remove meanwhile are left out.
func (a *Archive) files(ctx context.Context, prefix string, fn func(Entry) error) error {
	root := path.Dir(prefix + "x")
	return fs.WalkDir(os.DirFS(a.dir), root, func(name string, d fs.DirEntry, err error) error {
		if err == nil && ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		if err == nil && (d.IsDir() || !strings.HasPrefix(name, prefix)) {
			return nil
		}
		var info fs.FileInfo
		if err == nil {
			info, err = d.Info()
		}
		switch {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, fs.ErrPermission) && name != root: // such as lost+found
			return nil
		case err != nil:
			return fmt.Errorf("da: list %s: %w", prefix, err)
		}
		return fn(Entry{Name: name, Bytes: info.Size(), Modified: info.ModTime()})
	})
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
func (a *Archive) readPart(ctx context.Context, name string, n, limit int64) (_ []byte, err error) {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	r, err := a.bucket.NewRangeReader(ctx, name, 0, n, nil)
	if missing(err) {
		return nil, fmt.Errorf("%w: archive has no %s", ErrAbsent, name)
	}
	if err != nil {
		return nil, fmt.Errorf("da: open %s: %w", name, withoutURL(err))
	}
	defer func() { err = errors.Join(err, r.Close()) }()
	if r.Size() > limit {
		return nil, fmt.Errorf("%w: %s of %d bytes, at most %d are read", ErrTooLarge, name, r.Size(), limit)
	}
	if n < 0 {
		n = r.Size()
	}
	b, err := io.ReadAll(io.LimitReader(r, n))
	if err != nil {
		return nil, fmt.Errorf("da: read %s: %w", name, withoutURL(err))
	}
	return b, nil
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
	if _, err := a.write(ctx, name, content, false); err != nil {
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
	var dirs []string
	for _, name := range names {
		if err := a.remove(ctx, name); err != nil {
			return err
		}
		if dir := filepath.Dir(filepath.Join(a.dir, filepath.FromSlash(name))); a.dir != "" && !slices.Contains(dirs, dir) {
			dirs = append(dirs, dir)
		}
	}
	for _, dir := range dirs {
		if err := durable.SyncDirectory(dir); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("da: remove objects: %w", err)
		}
	}
	return nil
}

func (a *Archive) remove(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, a.timeout)
	defer cancel()
	if err := a.bucket.Delete(ctx, name); err != nil && !missing(err) {
		return fmt.Errorf("da: remove %s: %w", name, withoutURL(err))
	}
	return nil
}
