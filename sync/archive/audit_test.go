package archive_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// A later leader may have only the end of a block. That is stored if nothing else is, and never in place of more.
func TestEndOfAnAuditBlockReplacesNothing(t *testing.T) {
	store := must(da.OpenArchive(t.Context(), "file://"+t.TempDir(), da.ArchiveOptions{}))
	defer func() { _ = store.Close() }()
	block := make([]cursor.AuditEntry, archive.AuditBlock)
	for i := range block {
		block[i].Number = uint64(i + 1)
	}
	for _, step := range [][2]int{{88, 40}, {0, 128}, {100, 128}} {
		if err := archive.WriteAudit(t.Context(), store, [16]byte{1}, block[step[0]:]); err != nil {
			t.Fatal(err)
		}
		if got := len(must(archive.ReadAudit(t.Context(), store, [16]byte{1}, 0))); got != step[1] {
			t.Errorf("after a write from entry %d the archive has %d entries, want %d", step[0]+1, got, step[1])
		}
	}
}
