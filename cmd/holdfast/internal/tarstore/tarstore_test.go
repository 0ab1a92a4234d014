package tarstore

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gocloud.dev/blob"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// A file gives back every object, over several pages of a listing, and with names too long for a plain tar header.
func TestObjectsComeBack(t *testing.T) {
	const count = 1100
	ctx, path := t.Context(), filepath.Join(t.TempDir(), "b.tar")
	name := func(i int) string { return fmt.Sprintf("a/%04d%s", i, strings.Repeat("x", i%200)) }
	err := Write(path, func(b *blob.Bucket) (err error) {
		for i := range count {
			err = errors.Join(err, b.WriteAll(ctx, name(i), []byte(name(i)), nil))
		}
		return errors.Join(err, b.WriteAll(ctx, "b", []byte("outside the prefix"), nil))
	})
	if err != nil {
		t.Fatal(err)
	}
	b, err := Open(path)
	if err != nil {
		t.Fatal(err)
	}
	store, seen := da.NewArchive(b, da.ArchiveOptions{}), 0
	err = store.Entries(ctx, "a/", func(e da.Entry) error {
		content, failed := store.Get(ctx, e.Name, 1000)
		if want := name(seen); e.Name != want || string(content) != want {
			t.Errorf("object %d is %s with %q", seen, e.Name, content)
		}
		seen++
		return failed
	})
	if err = errors.Join(err, store.Close()); err != nil || seen != count {
		t.Errorf("%d objects, %v", seen, err)
	}
	if err = os.Truncate(path, 1100); err != nil {
		t.Fatal(err)
	}
	if _, err = Open(path); !errors.Is(err, ErrMalformed) {
		t.Errorf("a file that was cut off: %v", err)
	}
}

func TestAFailedWriteLeavesNoFile(t *testing.T) {
	dir := t.TempDir()
	err := Write(filepath.Join(dir, "b.tar"), func(*blob.Bucket) error { return os.ErrClosed })
	if left, _ := os.ReadDir(dir); !errors.Is(err, os.ErrClosed) || len(left) > 0 {
		t.Errorf("%v, and %v is left", err, left)
	}
}

// A file is either refused as malformed, or has every object that it lists in full.
func FuzzOpen(f *testing.F) {
	path := filepath.Join(f.TempDir(), "b.tar")
	err := Write(path, func(b *blob.Bucket) error {
		return errors.Join(b.WriteAll(f.Context(), "a", []byte("first"), nil),
			b.WriteAll(f.Context(), strings.Repeat("b", 120), []byte("second"), nil))
	})
	whole, unread := os.ReadFile(path)
	if err = errors.Join(err, unread); err != nil {
		f.Fatal(err)
	}
	f.Add(whole)
	f.Add(whole[:514])
	f.Fuzz(func(t *testing.T, file []byte) {
		if err := os.WriteFile(path, file, 0o600); err != nil {
			t.Fatal(err)
		}
		b, err := Open(path)
		if err != nil {
			if !errors.Is(err, ErrMalformed) {
				t.Fatalf("untyped: %v", err)
			}
			return
		}
		listed, _, err := b.ListPage(t.Context(), blob.FirstPageToken, 100, nil)
		for _, o := range listed {
			if content, failed := b.ReadAll(t.Context(), o.Key); failed == nil && int64(len(content)) != o.Size {
				t.Errorf("%q has %d of its %d bytes", o.Key, len(content), o.Size)
			}
		}
		if err = errors.Join(err, b.Close()); err != nil {
			t.Fatal(err)
		}
	})
}
