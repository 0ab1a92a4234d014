package server

import (
	"os"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// Pages lead from the oldest entry in the archive to the newest in the cursor. Only a request for the archive's entries
// depends on the archive.
func TestAuditReadsTheArchive(t *testing.T) {
	d, dir := newSoloSequencer(t), t.TempDir()
	var err error
	if d.cfg.History, err = da.OpenArchive(t.Context(), "file://"+dir, da.ArchiveOptions{}); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.cfg.History.Close() })
	const count, first = 1000, archive.AuditBlock + 1 // the first block is from before an upgrade
	for n := 2; n <= count && err == nil; n++ {
		_, err = record(t.Context(), d.cfg.Cluster, d.cfg.Machine, cursor.OperatorAction{Who: "alice", Method: "Halt"})
		if entries, _, _ := d.cfg.Machine.Cursor().Audit(); err == nil && n > first && n%archive.AuditBlock == 0 {
			err = archive.WriteAudit(t.Context(), d.cfg.History, [16]byte{1}, entries[len(entries)-archive.AuditBlock:])
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	service := &auditService{Server: d.Server}
	for after, next := uint64(0), uint64(first); next <= count; after = next - 1 {
		page, failed := service.Audit(t.Context(), &pb.AuditRequest{After: after, Archived: true, Limit: 100})
		if failed != nil || len(page.GetEntries()) == 0 {
			t.Fatalf("no entries after %d: %v", after, failed)
		}
		for _, e := range page.GetEntries() {
			if e.GetNumber() != next || e.GetKind() != "operator" {
				t.Fatalf("%v, want entry %d", e, next)
			}
			next++
		}
	}
	if err = os.RemoveAll(dir); err != nil {
		t.Fatal(err)
	}
	if _, err = service.Audit(t.Context(), &pb.AuditRequest{Archived: true}); reason(err) != "REFUSED" {
		t.Errorf("without the archive: %v", err)
	}
	if kept, failed := service.Audit(t.Context(), &pb.AuditRequest{}); len(kept.GetEntries()) != cursor.MaxAudit {
		t.Errorf("%d entries are kept: %v", len(kept.GetEntries()), failed)
	}
}
