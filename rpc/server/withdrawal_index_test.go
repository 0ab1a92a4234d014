package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The index finds the batch of each withdrawal after a restart, a replay of the log and a rollback. For a batch that it has
// not seen, or whose record is damaged, it returns 0.
func TestWithdrawnBatches(t *testing.T) {
	path := filepath.Join(t.TempDir(), "withdrawals")
	open := func() *withdrawalIndex {
		w, err := openWithdrawalIndex(path)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = w.close() })
		return w
	}
	seal := func(w *withdrawalIndex, batch uint64, firsts ...uint64) {
		for i, first := range firsts {
			if err := w.addBatch(batch+uint64(i), first); err != nil {
				t.Fatal(err)
			}
		}
	}
	expect := func(w *withdrawalIndex, want ...uint64) { // by index, 0 for unknown
		t.Helper()
		for index, batch := range want {
			if got := w.batchOf(uint64(index)); got != batch {
				t.Errorf("withdrawal %d is in batch %d, want %d", index, got, batch)
			}
		}
	}
	w := open()
	seal(w, 1, 0, 0, 2, 2, 3, 3, 5) // batch 2 holds 0 and 1, batch 4 holds 2, batch 6 holds 3 and 4
	expect(w, 2, 2, 4, 6, 6, 0)
	w = open()
	expect(w, 2, 2, 4, 6, 6, 0)
	seal(w, 2, 0, 2, 2, 3) // a replay
	expect(w, 2, 2, 4, 6, 6, 0)
	seal(w, 4, 2, 2, 3, 6) // batch 4 was rolled back, and is another one without withdrawals
	expect(w, 2, 2, 5, 6, 6, 6, 0)
	expect(open(), 2, 2, 5, 6, 6, 6, 0)
	seal(w, 12, 9, 10) // batches 7 to 11 came in a snapshot
	expect(w, 2, 2, 5, 6, 6, 6, 0, 0, 0, 12, 0)

	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	raw[indexRecordBytes+7] ^= 1
	if err = os.WriteFile(path, raw[:len(raw)-5], 0o600); err != nil {
		t.Fatal(err)
	}
	expect(open(), 2, 2, 0, 6, 6, 6, 0)
}

// A replica that has missed a rollback must not look for a withdrawal in the batch that held it before.
func TestARolledBackRecordDoesNotCount(t *testing.T) {
	w, err := openWithdrawalIndex(filepath.Join(t.TempDir(), "withdrawals"))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = w.close() }()
	l := newBareMachine(t)
	for i := range uint64(3) { // batch i+1 holds withdrawal i
		l.trade(i + 1)
		if err = w.addBatch(i+1, i); err != nil {
			t.Fatal(err)
		}
	}
	l.apply(command.TypeRollback, command.Rollback{ToBatch: 1, Reason: "test", TimeMs: 5}.Append(nil))
	v := &verifyService{Server: &Server{cfg: Config{Machine: l.machine}, withdrawals: w}}
	if kept, removed := v.notedBatch(0), v.notedBatch(1); kept != 1 || removed != 0 || w.batchOf(1) != 2 {
		t.Errorf("the withdrawals are in batches %d and %d, want 1 and an unknown one", kept, removed)
	}
}
