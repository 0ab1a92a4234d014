package da_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"gocloud.dev/blob"
	"gocloud.dev/blob/driver"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// frozenStore ignores contexts until it thaws, as system calls on a lost network file system do.
type frozenStore struct {
	hungStore

	thaw  chan struct{}
	calls atomic.Int64
}

func (s *frozenStore) wait() error {
	s.calls.Add(1)
	<-s.thaw
	return errNoObject
}

func (s *frozenStore) NewTypedWriter(context.Context, string, string, *driver.WriterOptions) (driver.Writer, error) {
	return nil, s.wait()
}

func (s *frozenStore) NewRangeReader(
	context.Context, string, int64, int64, *driver.ReaderOptions,
) (driver.Reader, error) {
	return nil, s.wait()
}

func (s *frozenStore) ListPaged(context.Context, *driver.ListOptions) (*driver.ListPage, error) {
	return nil, s.wait()
}

func (s *frozenStore) Delete(context.Context, string, *driver.DeleteOptions) error { return s.wait() }

// Every call returns at its deadline or with its context, although the store never does. Abandoned calls are bounded,
// and the archive works again when the store does.
func TestArchiveAbandonsCalls(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		store := &frozenStore{thaw: make(chan struct{})}
		archive := da.NewArchive(blob.NewBucket(store), da.ArchiveOptions{})
		var callers sync.WaitGroup
		for what, call := range map[string]func(context.Context) error{
			"get":    func(ctx context.Context) error { _, err := archive.Get(ctx, "x", 1); return err },
			"put":    func(ctx context.Context) error { return archive.Put(ctx, "x", nil) },
			"list":   func(ctx context.Context) error { return archive.Entries(ctx, "", nil) },
			"remove": func(ctx context.Context) error { return archive.Remove(ctx, "x") },
		} {
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			if err := call(ctx); !errors.Is(err, context.Canceled) {
				t.Errorf("%s, cancelled: %v", what, err)
			}
			for range 100 {
				callers.Go(func() {
					if err := call(t.Context()); !errors.Is(err, da.ErrUnreachable) || errors.Is(err, da.ErrAbsent) {
						t.Errorf("%s: %v", what, err)
					}
				})
			}
		}
		callers.Wait()
		if n := store.calls.Load(); n != 128 {
			t.Errorf("%d calls hang", n)
		}
		close(store.thaw)
		if _, err := archive.Get(t.Context(), "x", 1); !errors.Is(err, errNoObject) {
			t.Errorf("after the thaw: %v", err)
		}
		closed(t, archive)
	})
}

// Close returns while an abandoned call still holds the bucket.
func TestArchiveClosesWhileItsStoreHangs(t *testing.T) {
	t.Parallel()
	store := &frozenStore{thaw: make(chan struct{})}
	defer close(store.thaw)
	archive := da.NewArchive(blob.NewBucket(store), da.ArchiveOptions{Timeout: time.Millisecond})
	for store.calls.Load() == 0 {
		if _, err := archive.Get(t.Context(), "x", 1); !errors.Is(err, da.ErrUnreachable) {
			t.Fatal(err)
		}
	}
	closed(t, archive)
}

// An archive with both layouts holds each batch once, and lists, reads and removes it by one name.
func TestShardedArchiveKeepsItsOldBatches(t *testing.T) {
	dir := t.TempDir()
	writer, reader := directory(t, dir), directory(t, dir)
	var names []string
	for _, n := range []uint64{1, 2, 1} {
		header, payload := sealed(n, 100)
		if _, err := writer.Publish(t.Context(), header, payload); err != nil {
			t.Fatal(err)
		}
		if _, err := reader.Load(t.Context(), header.Hash()); err != nil {
			t.Fatal(err)
		}
		names = append(names, da.ObjectName(header.Hash()))
		if len(names) == 1 { // as an earlier release wrote it
			if err := os.Rename(filepath.Join(dir, names[0][:3], names[0]), filepath.Join(dir, names[0])); err != nil {
				t.Fatal(err)
			}
		}
	}
	for _, path := range []string{names[0], filepath.Join(names[1][:3], names[1])} {
		if _, err := os.Stat(filepath.Join(dir, path)); err != nil {
			t.Error(err)
		}
	}
	list := func() (listed []string) {
		add := func(e da.Entry) error { listed = append(listed, e.Name); return nil }
		if err := reader.Entries(t.Context(), "", add); err != nil {
			t.Fatal(err)
		}
		return listed
	}
	if got := list(); !slices.Equal(got, slices.Sorted(slices.Values(names[:2]))) {
		t.Errorf("listed %v", got)
	}
	if err := reader.RemoveBatches(t.Context(), names...); err != nil || len(list()) != 0 {
		t.Errorf("%v are left: %v", list(), err)
	}
}

// If the directory is gone, its objects are not absent, and no write begins a new archive in its place.
func TestArchiveWithoutItsDirectory(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "archive")
	if _, err := da.OpenArchive(t.Context(), "file://"+dir, da.ArchiveOptions{}); !errors.Is(err, da.ErrNoDirectory) {
		t.Fatalf("opening a missing directory: %v", err)
	}
	if err := os.Mkdir(dir, 0o750); err != nil {
		t.Fatal(err)
	}
	archive := directory(t, dir)
	if err := os.Remove(dir); err != nil {
		t.Fatal(err)
	}
	_, get := archive.Get(t.Context(), "x", 1)
	for what, err := range map[string]error{
		"get": get, "put": archive.Put(t.Context(), "x", nil), "list": archive.Entries(t.Context(), "marks/", nil),
	} {
		if !errors.Is(err, os.ErrNotExist) || errors.Is(err, da.ErrAbsent) {
			t.Errorf("%s: %v", what, err)
		}
	}
}

func TestEntriesAreSortedWhateverTheStoreDoes(t *testing.T) {
	names := []string{"marks/b", "marks/c", "marks/a"}
	archive := da.NewArchive(blob.NewBucket(&unsortedStore{names: names}), da.ArchiveOptions{})
	t.Cleanup(func() { closed(t, archive) })
	var listed []string
	err := archive.Entries(t.Context(), "marks/", func(e da.Entry) error { listed = append(listed, e.Name); return nil })
	if err != nil || !slices.Equal(listed, slices.Sorted(slices.Values(names))) {
		t.Errorf("listed %v: %v", listed, err)
	}
}
