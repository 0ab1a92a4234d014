package da_test

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"gocloud.dev/blob/memblob"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// While any process holds an archive, HoldAlone fails. While one holds it alone, Hold waits for the release, and fails after
// its timeout.
func TestHold(t *testing.T) {
	dir := t.TempDir()
	open := func(timeout time.Duration) *da.Archive {
		t.Helper()
		a, err := da.OpenArchive(t.Context(), "file://"+filepath.ToSlash(dir), da.ArchiveOptions{Timeout: timeout})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = a.Close() })
		return a
	}
	a, b, impatient := open(0), open(0), open(time.Millisecond)
	must := func(release func() error, err error) func() {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		return func() {
			t.Helper()
			if err := release(); err != nil {
				t.Error(err)
			}
		}
	}
	one, two := must(a.Hold(t.Context())), must(b.Hold(t.Context()))
	for _, by := range []*da.Archive{a, b} {
		if _, err := by.HoldAlone(t.Context()); !errors.Is(err, da.ErrInUse) {
			t.Errorf("two hold it: %v", err)
		}
	}
	one()
	if _, err := a.HoldAlone(t.Context()); !errors.Is(err, da.ErrInUse) {
		t.Errorf("another holds it: %v", err)
	}
	two()

	alone := must(a.HoldAlone(t.Context()))
	if _, err := b.HoldAlone(t.Context()); !errors.Is(err, da.ErrInUse) {
		t.Errorf("held alone: %v", err)
	}
	if _, err := impatient.Hold(t.Context()); !errors.Is(err, da.ErrInUse) {
		t.Errorf("held alone for longer than is waited: %v", err)
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := b.Hold(over); !errors.Is(err, context.Canceled) || errors.Is(err, da.ErrInUse) {
		t.Errorf("nobody waits any more: %v", err)
	}
	waited := make(chan error)
	go func() {
		release, err := b.Hold(t.Context())
		if err == nil {
			err = release()
		}
		waited <- err
	}()
	alone()
	if err := <-waited; err != nil {
		t.Errorf("who waited: %v", err)
	}

	// Put and Remove work after the lock was used, and a missing object is no error for Remove.
	if err := a.Put(t.Context(), "x/y", []byte("z")); err != nil {
		t.Fatal(err)
	}
	if err := a.Remove(t.Context(), "x/y", "x/none", "none/none"); err != nil {
		t.Errorf("what is not there: %v", err)
	}
	if _, err := os.Stat(filepath.Join(dir, "x", "y")); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("it is still there: %v", err)
	}
}

// An object store has no locks, so Hold and HoldAlone always succeed.
func TestWhatCannotBeHeld(t *testing.T) {
	a := da.NewArchive(memblob.OpenBucket(nil), da.ArchiveOptions{})
	defer a.Close() //nolint:errcheck // in memory
	one, err := a.Hold(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	two, err := a.HoldAlone(t.Context())
	if err = errors.Join(err, one(), two()); err != nil {
		t.Error(err)
	}
}

// A listing goes on while others write and remove objects, and returns each entry once.
func TestListingsGoOnWhileOthersWrite(t *testing.T) {
	dir := t.TempDir()
	link := filepath.Join(t.TempDir(), "archive")
	if err := os.Symlink(dir, link); err != nil {
		t.Fatal(err)
	}
	a, err := da.OpenArchive(t.Context(), "file://"+link, da.ArchiveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer closed(t, a)
	for _, name := range []string{"a", "b/1", "b/2", "ba/1", "c"} {
		if err = a.Put(t.Context(), name, []byte(name)); err != nil {
			t.Fatal(err)
		}
	}
	list := func(prefix string, each func()) (got []string) {
		err := a.Entries(t.Context(), prefix, func(e da.Entry) error {
			if e.Bytes != int64(len(e.Name)) || e.Modified.IsZero() {
				t.Errorf("%+v", e)
			}
			got = append(got, e.Name)
			each()
			return nil
		})
		if err != nil {
			t.Error(err)
		}
		return got
	}
	for prefix, want := range map[string][]string{"b/": {"b/1", "b/2"}, "b": {"b/1", "b/2", "ba/1"}, "none/": nil} {
		if got := list(prefix, func() {}); !slices.Equal(got, want) {
			t.Errorf("%q: %q", prefix, got)
		}
	}
	got := list("", func() {
		if err := errors.Join(a.Remove(t.Context(), "b/2", "c"), a.Put(t.Context(), "a", []byte("A"))); err != nil {
			t.Error(err)
		}
	})
	// As in a bucket, a page is read at once: "c" was on the page of "a", and "b/2" was gone before its page was read.
	if !slices.Equal(got, []string{"a", "b/1", "ba/1", "c"}) {
		t.Errorf("while others write: %q", got)
	}
}
