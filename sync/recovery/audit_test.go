package recovery_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// A later leader may have only the end of a block. That is stored if nothing else is, and never in place of more.
func TestEndOfAnAuditBlockReplacesNothing(t *testing.T) {
	archive := must(da.OpenArchive(t.Context(), "file://"+t.TempDir(), da.ArchiveOptions{}))
	defer func() { _ = archive.Close() }()
	block := make([]cursor.AuditEntry, recovery.AuditBlock)
	for i := range block {
		block[i].Number = uint64(i + 1)
	}
	for _, step := range [][2]int{{88, 40}, {0, 128}, {100, 128}} {
		if err := recovery.WriteAudit(t.Context(), archive, [16]byte{1}, block[step[0]:]); err != nil {
			t.Fatal(err)
		}
		if got := len(must(recovery.ReadAudit(t.Context(), archive, [16]byte{1}, 0))); got != step[1] {
			t.Errorf("after a write from entry %d the archive has %d entries, want %d", step[0]+1, got, step[1])
		}
	}
}
