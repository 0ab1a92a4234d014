package durable

// A file gets its name only after it is synced, and the caller learns of success only after
// the directory is synced.

import (
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/ownership"
)

// Suffix ends the names of files that are not whole yet.
const Suffix = ".tmp"

// WriteFile gives the file at path a content and a mode.
func WriteFile(path string, content []byte, mode fs.FileMode) error {
	return Write(path, mode, func(w io.Writer) error {
		_, err := w.Write(content)
		return err
	})
}

// WriteJSON gives the file at path a value as indented JSON, for its owner alone to read.
func WriteJSON(path string, value any) error {
	return Write(path, 0o600, func(w io.Writer) error {
		encoder := json.NewEncoder(w)
		encoder.SetIndent("", "  ")
		return encoder.Encode(value)
	})
}

// Write gives the file at path the content that write produces, and a mode. If write fails, the old file stays.
// A file that root replaces stays readable for its owner and its group.
func Write(path string, mode fs.FileMode, write func(io.Writer) error) (err error) {
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".*"+Suffix)
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			if left := os.Remove(f.Name()); !errors.Is(left, fs.ErrNotExist) {
				err = errors.Join(err, left)
			}
		}
	}()
	if err = write(f); err == nil {
		kept, failed := ownership.Keep(f, path)
		err = errors.Join(failed, f.Chmod(mode|kept), f.Sync())
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return Rename(f.Name(), path)
}

// Rename gives a file or a directory its name durably. The content must be synced already.
func Rename(from, to string) error {
	if err := os.Rename(from, to); err != nil {
		return err
	}
	return SyncDirectory(filepath.Dir(to))
}

// SyncDirectory makes the names durable that were made, changed or removed in a directory. A directory that this
// process may change but not read cannot be synced, and that is no error.
func SyncDirectory(dir string) error {
	d, err := os.Open(dir)
	if errors.Is(err, fs.ErrPermission) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// Sweep removes the unfinished files and directories that a crash left in a directory, and returns their paths. A
// directory that does not exist is no error.
func Sweep(dir string) (removed []string, err error) {
	entries, err := os.ReadDir(dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), Suffix) {
			continue
		}
		left := filepath.Join(dir, e.Name())
		if err := os.RemoveAll(left); err != nil {
			return removed, err
		}
		removed = append(removed, left)
	}
	return removed, nil
}

// SyncTree makes a directory that another program wrote durable, with everything in it. It passes over files that go away
// meanwhile, and those that this process may not read, such as lost+found.
func SyncTree(root string) error {
	return fs.WalkDir(os.DirFS(root), ".", func(path string, entry fs.DirEntry, err error) error {
		if err == nil && (entry.IsDir() || entry.Type().IsRegular()) {
			err = SyncDirectory(filepath.Join(root, path)) // a file is synced in the same way
		}
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
			return nil
		}
		return err
	})
}
