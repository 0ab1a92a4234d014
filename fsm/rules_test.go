package fsm_test

import (
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// Invariant 13: every path that executes a batch again does so under the batch's own program version. The later batches
// have transfers, which version 1 refuses. The upgrade test of jepsen/process also runs this test in a source whose
// newest version books fees differently, where a wrong version gives a wrong root either way.
func TestEveryPathKeepsTheRulesOfABatch(t *testing.T) {
	const switchAt, last = 4, 40 // so many that old versions are released, and a rollback has to replay batches
	limits := testLimits()
	limits.RetainedBytes = 1 << 30
	h, f := begin(t, limits, batch.PayloadTransitions)
	activate := command.Activate{ProgramVersion: guest.ProgramVersion, AtBatch: switchAt, TimeMs: h.now()}
	h.must(command.TypeActivate, activate.Append(nil))
	finish := func(h *harness, kind command.Type, n uint64) {
		c := command.Seal{Number: n, TimeMs: h.now(), ProgramVersion: 1}
		if n >= switchAt {
			c.ProgramVersion = guest.ProgramVersion
		}
		h.must(kind, c.Append(nil))
	}
	var sealed []*fsm.SealedBatch
	h.trade(f, 1, 40)
	for n := uint64(1); n <= last; n++ {
		finish(h, command.TypeCut, n)
		h.trade(f, n+1, 40)
		transfer := h.submit(f.submission(command.NewTransfer(1, 2, 2, n))).Receipts[0]
		if (transfer.Code == state.Accepted) != (n+1 >= switchAt) {
			t.Fatalf("a transfer in batch %d: %v", n+1, transfer.Code)
		}
		restored := h.restart(testConfig()) // with batch n cut, and the next one open
		finish(h, command.TypeSeal, n)
		finish(restored, command.TypeSeal, n)
		if got, want := restored.fingerprint(), h.fingerprint(); got != want {
			t.Fatalf("restored at batch %d:\n%s, want\n%s", n, got, want)
		}
		b, err := h.m.Sealed(n)
		if err != nil {
			t.Fatal(err)
		}
		sealed = append(sealed, b)
		h.executed(n)
	}

	replayer := fsm.NewReplayer(testConfig())
	for _, b := range sealed {
		if _, err := replayer.Add(b.Header, b.Payload); err != nil {
			t.Fatalf("recovery: %v", err)
		}
	}
	for _, b := range sealed[:switchAt+2] {
		other := h.restart(testConfig())
		if r := other.rollback(b.Header.Number); r.Err != nil || other.m.Position().Root != b.Header.PostRoot {
			t.Fatalf("rollback to batch %d: %+v", b.Header.Number, r)
		}
	}

	renewed := h.restart(testConfig())
	standing := fsm.Standing{Lineage: [16]byte{7}, FirstSession: 100, KeepSessions: true, TimeMs: h.now()}
	if err := renewed.m.Renew(standing); err != nil {
		t.Fatalf("renew: %v", err)
	}
	finish(h, command.TypeSeal, last+1)
	finish(renewed, command.TypeSeal, last+1)
	if got, want := renewed.m.Position().Root, h.m.Position().Root; got != want {
		t.Errorf("the open batch of a new lineage gives root %x, want %x", got, want)
	}

	if r := h.rollback(1); r.Err != nil {
		t.Fatal(r.Err)
	}
	for _, b := range sealed[1:] {
		if r := h.adopt(header(b.Header), b.Payload, len(b.Payload)); r.Err != nil || r.Root != b.Header.PostRoot {
			t.Fatalf("adoption of batch %d: %+v", b.Header.Number, r)
		}
	}
}
