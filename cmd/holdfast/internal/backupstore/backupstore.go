// Package backupstore opens the file, the directory or the bucket that holds a backup.
//
//	err := backupstore.Read(ctx, "monday.tar", func(b *archive.Backup) error { ... })
package backupstore

import (
	"context"
	"errors"
	"io/fs"
	"net/url"
	"os"
	"path/filepath"
	"strings"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/tarstore"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// WithStatus gives an error about a backup its exit status.
func WithStatus(err error) error {
	if errors.Is(err, archive.ErrNoBackup) || errors.Is(err, tarstore.ErrMalformed) {
		return &exitcode.Error{Code: exitcode.Inconsistent, Err: err}
	}
	if errors.Is(err, archive.ErrOwnArchive) || errors.Is(err, archive.ErrOtherHistory) {
		return &exitcode.Error{Code: exitcode.Usage, Err: err}
	}
	return exitcode.WrapRecovery(err)
}

// storeURL returns the URL of a bucket or of a directory that exists. It is empty for any other path.
func storeURL(place string) string {
	if strings.Contains(place, "://") {
		return place
	}
	dir, err := filepath.Abs(place)
	if info, failed := os.Stat(dir); err != nil || failed != nil || !info.IsDir() {
		return ""
	}
	return (&url.URL{Scheme: "file", Path: filepath.ToSlash(dir)}).String()
}

// openBackupStore opens a bucket or a directory.
func openBackupStore(ctx context.Context, at string) (*da.Archive, error) {
	store, err := da.OpenArchive(ctx, at, da.ArchiveOptions{})
	if err == nil && store.Warning() != "" {
		return nil, errors.Join(exitcode.Usagef("the backup's bucket: %s", store.Warning()), store.Close())
	}
	return store, err
}

// Write runs fill on the store that place names.
func Write(ctx context.Context, place string, fill func(*da.Archive) error) (err error) {
	if at := storeURL(place); at != "" {
		store, failed := openBackupStore(ctx, at)
		if failed != nil {
			return failed
		}
		return errors.Join(fill(store), store.Close())
	}
	if _, err = os.Lstat(place); err == nil {
		return exitcode.Usagef("--out: %s exists, and a backup replaces no file: name another one", place)
	}
	if _, err = os.Stat(filepath.Dir(place)); err != nil {
		return exitcode.Usagef("--out: %v", err)
	}
	return tarstore.Write(place, func(b *blob.Bucket) error { return fill(da.NewArchive(b, da.ArchiveOptions{})) })
}

// Read runs fn on the backup in a file, a directory or a bucket.
func Read(ctx context.Context, place string, fn func(*archive.Backup) error) (err error) {
	store, err := readBackupStore(ctx, place)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, da.ErrNoDirectory) {
		return exitcode.NotFoundf("the backup: %w", err)
	}
	if err != nil {
		return WithStatus(err)
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	b, err := archive.OpenBackup(ctx, store)
	if err == nil {
		err = fn(b)
	}
	return WithStatus(err)
}

func readBackupStore(ctx context.Context, place string) (*da.Archive, error) {
	at := storeURL(place)
	if at == "" {
		bucket, err := tarstore.Open(place)
		if err != nil {
			return nil, err
		}
		return da.NewArchive(bucket, da.ArchiveOptions{}), nil
	}
	return openBackupStore(ctx, at)
}
