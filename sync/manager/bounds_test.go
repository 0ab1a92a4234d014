package manager

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/remedy"
)

// countedHeaders counts how many batches a duty looks up.
type countedHeaders struct {
	*fakeReplica
	asked int
}

func (c *countedHeaders) SealedHeader(uint64) (*fsm.SealedBatch, error) {
	c.asked++
	return nil, fsm.ErrVersionReleased
}

// A poll costs the same after a week without L1 as after an hour.
func TestReportsAreNotSoughtInTheWholeBacklog(t *testing.T) {
	for _, batches := range []uint64{3000, fsm.MaxUnfinalized} {
		a, m := newFakeReplica(t)
		a.sealedTo(batches)
		counted := &countedHeaders{fakeReplica: a}
		m.parts.Machine = counted
		if _, err := m.reportStep(t.Context()); err != nil || counted.asked != window {
			t.Errorf("a poll looks up %d of %d batches: %v", counted.asked, batches, err)
		}
	}
}

// withoutClaims is a cluster that has restarted, and so has only the reports in the cursor.
type withoutClaims struct{ *fakeReplica }

func (withoutClaims) MajorityRoot(uint64) (cluster.Root, bool) { return cluster.Root{}, false }

// The cursor would take an Intent without reports. So the leader must wait for a majority.
func TestOneReportOfThreeIsNoAgreement(t *testing.T) {
	a, m := newFakeReplica(t)
	a.sealedTo(3)
	m.parts.Cluster = withoutClaims{a}
	for i, node := range []string{"a", "b"} {
		if err := m.record(t.Context(), cursor.ReplicaRoot{Node: node, Batch: 2, Sealed: cursor.Hash{2}, Root: cursor.Hash{2}}); err != nil {
			t.Fatal(err)
		}
		if got := m.newestAgreed(a.Cursor()); got != uint64(2*i) {
			t.Errorf("with %d reports, batch %d is agreed", i+1, got)
		}
	}
}

func leaderWithDirectory(t *testing.T) (l *loneLeader, m *Manager, dir string) {
	t.Helper()
	dir = t.TempDir()
	l, m = newLoneLeader(t, Config{}, da.Config{Primary: da.ProviderArchive, ArchiveURL: "file://" + dir})
	return l, m, dir
}

// The default limit of records goes through the log, never strangles a state that is larger already, and gives way to
// an operator's.
func TestRecordLimitFollowsMemory(t *testing.T) {
	expect := func(l *loneLeader, m *Manager, memory, want uint64) {
		t.Helper()
		m.parts.Memory = func() uint64 { return memory }
		if _, err := m.recordLimitStep(t.Context()); err != nil || l.m.Status().MaxRecords != want {
			t.Errorf("%d bytes allow %d records, want %d: %v", memory, l.m.Status().MaxRecords, want, err)
		}
	}
	l, m, _ := leaderWithDirectory(t)
	expect(l, m, 0, cursor.MaxRecords)
	expect(l, m, 1e9, 2e6)
	expect(l, m, 1<<60, cursor.MaxRecords)
	for n := range uint64(20) {
		l.seal(n + 1)
	}
	records := l.m.Status().Records
	expect(l, m, recordBytes, records+records/4)
	l.seal(21)
	expect(l, m, recordBytes, records+records/4)
	l.apply(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingRecords, Value: 77}))
	expect(l, m, 1e9, 77)
}

// No entry of the audit trail is lost, although the archive is away for a thousand calls and the leader changes.
func TestAuditTrailOutlastsTheArchive(t *testing.T) {
	l, m, dir := leaderWithDirectory(t)
	callAndArchive := func(calls int) (err error) {
		duty := &trail{replica: m.replica}
		for range calls {
			l.apply(command.TypeCursor, cursor.Append(nil, cursor.OperatorAction{Who: "alice", Method: "Halt"}))
		}
		for progress := true; progress && err == nil; {
			progress, err = duty.step(t.Context())
		}
		return err
	}
	if err := errors.Join(callAndArchive(200), os.Rename(dir, dir+".away")); err != nil {
		t.Fatal(err)
	}
	if err := callAndArchive(1000); err == nil {
		t.Fatal("the archive is not away")
	}
	if err := errors.Join(os.Rename(dir+".away", dir), callAndArchive(0)); err != nil {
		t.Fatal(err)
	}
	kept, count, _ := l.m.Cursor().Audit()
	if len(kept) != cursor.MaxAudit {
		t.Errorf("the cursor still keeps %d entries", len(kept))
	}
	for after := uint64(0); after+archive.AuditBlock <= count; after += archive.AuditBlock {
		block, err := archive.ReadAudit(t.Context(), m.parts.DA.Archive(), l.m.Status().Lineage, after)
		if err != nil || len(block) != archive.AuditBlock || block[0].Number != after+1 || block[1].Subject != "alice" {
			t.Fatalf("%d entries after %d: %v", len(block), after, err)
		}
	}
}

// A history is recoverable if and only if the archive has an intact checkpoint or the genesis, and every later batch.
func TestRecoverStatusChecksWhatARecoveryNeeds(t *testing.T) {
	l, m, dir := leaderWithDirectory(t)
	const batches = aloneWindow + 8
	archived := &frontier{provider: da.ProviderArchive}
	for n := uint64(1); n <= batches; n++ {
		l.seal(n)
		_, err := m.publisher.publishStep(t.Context(), archived)
		if n == 3 && err == nil {
			_, _, err = m.Keeper.CreateCheckpoint(t.Context(), nil)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	expect := func(lost uint64, start string, checked uint64, missing ...uint64) Recoverable {
		t.Helper()
		b, _ := l.m.Cursor().Batch(lost)
		err := m.parts.DA.Archive().RemoveBatches(t.Context(), da.ObjectName(b.HeaderHash))
		got, failed := m.RecoverStatus(t.Context(), nil)
		if err != nil || failed != nil || !strings.HasPrefix(got.Start, start) || got.Checked != checked || !slices.Equal(got.Missing, missing) {
			t.Errorf("without batch %d: %+v: %v, %v", lost, got, err, failed)
		}
		return got
	}
	expect(3, "checkpoint ", batches-3)
	expect(4, "checkpoint ", batches-3, 4)
	if err := os.RemoveAll(filepath.Join(dir, "chunks")); err != nil {
		t.Fatal(err)
	}
	if got := expect(1, "genesis", batches, 1, 3, 4); len(got.Damaged) != 1 {
		t.Errorf("damaged checkpoints: %q", got.Damaged)
	}
}

// A recovered cluster is told to take the contract over, or to revert, only where the contract allows it.
func TestSupersededExit(t *testing.T) {
	for name, c := range map[string]struct {
		l1             layer1.State
		takeOver, back bool
	}{
		"level":           {layer1.State{}, true, false},
		"another batch":   {layer1.State{LastHash: [32]byte{1}}, false, false},
		"ahead":           {layer1.State{LastCommitted: 2}, true, true},
		"ahead, verified": {layer1.State{LastCommitted: 2, LastVerified: 1}, false, false},
	} {
		h := cursor.HaltRecord{Kind: cursor.HaltSuperseded, HaltDetails: supersededDetails(cursor.New(), 0, c.l1)}
		exit := remedy.Exit(cursor.New(), h)
		if strings.Contains(exit, "take-over") != c.takeOver || strings.Contains(exit, "contract revert") != c.back {
			t.Errorf("%s: %s", name, exit)
		}
	}
}
