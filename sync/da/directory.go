package da

// This file has what an archive in a directory needs beyond its driver: synced writes, subdirectories for batches, and
// listing.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gocloud.dev/blob"
	"gocloud.dev/gcerrors"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/ownership"
	"github.com/holdfast-rollup/holdfast/sync/internal/deadline"
)

// shardDigits is how many digits of a header hash name the batch's subdirectory. At a batch a second, each of the 4,096
// subdirectories gains 7,700 files a year. A single directory of ext4 is full after about ten million.
const shardDigits = 3

// places returns the keys under which an object may be stored. Batches are written to a bucket's top level, and to a
// directory's subdirectories. Both are read in both, because a directory may be copied to a bucket, and because earlier
// releases wrote to a directory's top level.
func places(name string) []string {
	if !IsBatch(name) || strings.Contains(name, "/") {
		return []string{name}
	}
	return []string{name, name[:shardDigits] + "/" + name}
}

// nameAt returns the name of the object that is stored under a key.
func nameAt(key string) string {
	if name := path.Base(key); slices.Contains(places(name), key) {
		return name
	}
	return key
}

// checkDirectory fails if the archive's directory is gone, as after an unmount. Its objects are not absent then, and a
// write must not begin a new archive in its place.
func (a *Archive) checkDirectory() error {
	if a.dir == "" {
		return nil
	}
	if _, err := os.Stat(a.dir); err != nil {
		return fmt.Errorf("the archive's directory: %w", err)
	}
	return nil
}

func (a *Archive) pathOf(key string) string { return filepath.Join(a.dir, filepath.FromSlash(key)) }

// errTaken says that a conditional write found an object under the name.
var errTaken = errors.New("the name is taken")

// writeFile syncs the temporary file before it gets its name, and removes an incomplete one. Upload does neither.
func (a *Archive) writeFile(
	ctx context.Context, b *blob.Bucket, name string, content []byte, o *blob.WriterOptions,
) error {
	if err := a.checkDirectory(); err != nil {
		return err
	}
	keys := places(name)
	slices.Reverse(keys)
	for _, other := range keys[1:] {
		if _, err := os.Stat(a.pathOf(other)); err == nil {
			return errTaken
		}
	}
	_, noParent := os.Stat(filepath.Dir(a.pathOf(keys[0])))
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	var file *os.File
	o.BeforeWrite = func(as func(any) bool) error { as(&file); return nil }
	w, err := b.NewWriter(ctx, keys[0], o)
	if err != nil {
		return err
	}
	if _, err = w.Write(content); err == nil {
		err = errors.Join(ownership.Give(a.dir, file.Name()), file.Sync())
	}
	if err != nil {
		cancel() // makes Close discard the file
		return errors.Join(err, discard(w))
	}
	if err = w.Close(); err != nil {
		return err
	}
	dir := filepath.Dir(file.Name())
	err = durable.SyncDirectory(dir)
	for level := strings.Count(keys[0], "/"); err == nil && noParent != nil && level > 0; level-- {
		dir = filepath.Dir(dir)
		err = durable.SyncDirectory(dir)
	}
	return err
}

// discard closes a writer whose context was cancelled, and ignores the error that reports the cancellation.
func discard(w *blob.Writer) error {
	if err := w.Close(); err != nil && !errors.Is(err, context.Canceled) && gcerrors.Code(err) != gcerrors.Canceled {
		return err
	}
	return nil
}

// walk is Entries for one directory of the archive and those below it. It reads each directory once, where the driver
// would read it again for each page. Files that other processes remove before their page is read are left out.
func (a *Archive) walk(ctx context.Context, dir, prefix string, fn func(Entry) error) error {
	names, err := call(ctx, &a.store, func(
		ctx context.Context, _ *blob.Bucket, due *deadline.Deadline,
	) ([]string, error) {
		return a.readDirectory(ctx, dir, due)
	})
	if err != nil {
		return fmt.Errorf("da: list %s: %w", prefix, err)
	}
	for page := range slices.Chunk(names, pageSize) {
		stat := func(_ context.Context, _ *blob.Bucket, due *deadline.Deadline) ([]fs.FileInfo, error) {
			return a.statAll(dir, page, due)
		}
		infos, failed := call(ctx, &a.store, stat)
		if failed != nil {
			return fmt.Errorf("da: list %s: %w", prefix, failed)
		}
		for _, info := range infos {
			key := path.Join(dir, info.Name())
			switch name := nameAt(key); {
			case info.IsDir():
				err = a.walk(ctx, key, prefix, fn)
			case strings.HasPrefix(name, prefix):
				err = fn(Entry{Name: name, Bytes: info.Size(), Modified: info.ModTime()})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// readDirectory returns the sorted names in a directory of the archive.
func (a *Archive) readDirectory(ctx context.Context, dir string, due *deadline.Deadline) (names []string, _ error) {
	f, err := os.Open(a.pathOf(dir))
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, a.checkDirectory()
	case errors.Is(err, fs.ErrPermission) && (dir == "lost+found" || dir != "." && dir[0] == '.'):
		return nil, nil // the file system's own
	case err != nil:
		return nil, err
	}
	defer f.Close() //nolint:errcheck // only read from
	for ; ctx.Err() == nil; due.Restart(0) {
		page, failed := f.Readdirnames(pageSize)
		if errors.Is(failed, io.EOF) || errors.Is(failed, fs.ErrNotExist) {
			slices.Sort(names)
			return names, nil
		}
		if failed != nil {
			return nil, failed
		}
		names = append(names, page...)
	}
	return nil, ctx.Err()
}

func (a *Archive) statAll(dir string, names []string, due *deadline.Deadline) (infos []fs.FileInfo, _ error) {
	for _, name := range names {
		due.Restart(0)
		if info, err := os.Lstat(a.pathOf(path.Join(dir, name))); err == nil {
			infos = append(infos, info)
		} else if !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
	}
	return infos, nil
}

// syncParents syncs the directories of removed objects.
func (a *Archive) syncParents(ctx context.Context, keys []string) error {
	dirs := map[string]bool{}
	for _, key := range keys {
		dirs[filepath.Dir(a.pathOf(key))] = true
	}
	for dir := range dirs {
		_, err := call(ctx, &a.store, func(context.Context, *blob.Bucket, *deadline.Deadline) (any, error) {
			return nil, durable.SyncDirectory(dir)
		})
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fmt.Errorf("da: remove objects: %w", err)
		}
	}
	return nil
}
