//go:build unix

package da_test

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// A backup or a recovery that runs as root writes to an archive that the replicas must be able to change.
func TestRootWritesForTheArchivesOwner(t *testing.T) {
	t.Parallel()
	const service = 65532
	dir := t.TempDir()
	if os.Geteuid() != 0 || os.Chown(dir, service, service) != nil {
		t.Skip("needs root")
	}
	archive, err := da.OpenArchive(t.Context(), "file://"+dir, da.ArchiveOptions{})
	if err != nil {
		t.Fatal(err)
	}
	defer archive.Close() //nolint:errcheck // the test is over
	release, err := archive.Hold(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if err = errors.Join(archive.Put(t.Context(), "marks/lineage/1", []byte("mark")), release()); err != nil {
		t.Fatal(err)
	}
	owned := 0
	err = filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && info.Sys().(*syscall.Stat_t).Uid == service {
			owned++
		}
		return err
	})
	if err != nil || owned != 5 {
		t.Errorf("the service owns %d of the lock, the object and its 3 directories: %v", owned, err)
	}
}
