package fsm_test

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// attestable trades and seals a batch, and returns the right attestation of it by the core "a".
func (h *harness) attestable(f *flow) cursor.Attested {
	h.t.Helper()
	h.trade(f, h.index, 20)
	h.seal()
	b, err := h.m.SealedHeader(h.m.Position().Batch)
	if err != nil {
		h.t.Fatal(err)
	}
	return cursor.Attested{Core: "a", Batch: b.Header.Number, Sealed: b.Hash, Stated: *b.Checksums}
}

func (h *harness) mustAttest(e cursor.Attested) fsm.Attestation {
	h.t.Helper()
	return *h.must(command.TypeCursor, cursor.Append(nil, e)).Attestation
}

// beginWithCore begins a history at minimum version Cores in which the core "a" counts.
func beginWithCore(t *testing.T) (*harness, *flow) {
	t.Helper()
	h, f := beginCores(t)
	h.must(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingCoreName, Text: "a"}))
	return h, f
}

func TestAttestationsAreComparedAfterASnapshot(t *testing.T) {
	h, f := beginWithCore(t)
	first, second := h.attestable(f), h.attestable(f)
	h.trade(f, 1, 5) // the open batch must not count
	h = h.restart(testConfig())
	var none state.Checksums
	for name, c := range map[string]struct {
		change func(*cursor.Attested)
		equal  bool
	}{
		"other orders":           {func(e *cursor.Attested) { e.Stated.Orders++ }, false},
		"other funds":            {func(e *cursor.Attested) { e.Stated.Funds++ }, false},
		"funds of 0":             {func(e *cursor.Attested) { e.Stated.Funds = 0 }, false},
		"no funds":               {func(e *cursor.Attested) { e.Stated.Funds, e.OrdersOnly = 0, true }, true},
		"no funds, other orders": {func(e *cursor.Attested) { e.Stated, e.OrdersOnly = none, true }, false},
	} {
		e := first
		e.Core = "standby"
		c.change(&e)
		if got := h.mustAttest(e); got != (fsm.Attestation{Own: first.Stated, Equal: c.equal}) {
			t.Errorf("%s: %+v", name, got)
		}
	}
	for _, e := range []cursor.Attested{first, second} {
		if got := h.mustAttest(e); !got.Equal || !got.Counted || h.m.Status().Heads.Attested != e.Batch {
			t.Errorf("batch %d: %+v, heads %+v", e.Batch, got, h.m.Status().Heads)
		}
	}
	restored := h.restart(testConfig()).m.Cursor()
	if restored.Digest() != h.m.Cursor().Digest() || restored.Heads().Attested != 2 {
		t.Errorf("restored heads %+v", restored.Heads())
	}
}

func TestAttestationOfARemovedBatchIsRefused(t *testing.T) {
	h, f := beginWithCore(t)
	kept, removed := h.attestable(f), h.attestable(f)
	h.mustAttest(removed)
	if r := h.rollback(1); r.Err != nil || h.m.Status().Heads.Attested != 1 {
		t.Fatalf("%v, heads %+v", r.Err, h.m.Status().Heads)
	}
	successor := h.attestable(f)
	if r := h.event(removed); !errors.Is(r.Err, fsm.ErrUnknownBatch) || successor.Batch != removed.Batch {
		t.Errorf("the removed batch counts for its successor: %+v", r)
	}
	if !h.mustAttest(kept).Equal || !h.mustAttest(successor).Equal {
		t.Error("the checksums are wrong after the rollback")
	}
}

func TestDifferingAttestationOfTheHolderEndsTheLease(t *testing.T) {
	h, f := beginWithCore(t)
	e := h.attestable(f)
	h.lead("primary", command.Attested, 0)
	e.Stated.Orders++
	if got := h.mustAttest(e); got.Counted || h.lease().State != fsm.LeaseHeld {
		t.Fatalf("the named core counts beside the holder: %+v, %+v", got, h.lease())
	}
	e.Core = "primary"
	if got := h.mustAttest(e); !got.Counted || got.Equal {
		t.Fatalf("the holder: %+v", got)
	}
	h.expectEnd(fsm.EndAttestationDiffers)
	if v, disputed := h.restart(testConfig()).m.Cursor().Dispute(); !disputed || v.Batch != e.Batch {
		t.Errorf("the dispute: %+v", v)
	}
}

func TestClaimsAttestEachSeal(t *testing.T) {
	h, f, core := beginChecked(t)
	trade := func() { h.submitClaimed(core.claimed(f.transition(0))) }
	sealAndExpect := func(attested uint64) {
		t.Helper()
		if h.seal(); h.m.Status().Heads.Attested != attested {
			t.Fatalf("heads %+v, want attested %d", h.m.Status().Heads, attested)
		}
	}
	trade()
	n := h.m.Status().Open.Number
	sealAndExpect(n)
	trade()
	h.mustChangeLease(command.LeaseResign, h.lease().Session, 0)
	sealAndExpect(n + 1) // every transition of it was checked
	h.mustChangeLease(command.LeaseRelease, 0, 0)
	h.submit(f.submission(f.transition(0)))
	sealAndExpect(n + 1)
}

// One replica has sealed the early batches itself, and another has them from a snapshot without checksums. From the
// activation on both must give the same answers and the same digests.
func TestBatchesSealedBeforeTheActivation(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Cores - 1
	f := h.begin(batch.PayloadTransitions)
	first, second, newest := h.attestable(f), h.attestable(f), h.attestable(f)
	for _, ev := range []cursor.Event{
		newest,
		cursor.Configured{Setting: cursor.SettingCoreRequired, Value: 1},
		cursor.Verdict{Pair: cursor.LocalCore, Finding: cursor.Consistent, Cause: cursor.CauseNone},
	} {
		if r := h.event(ev); !errors.Is(r.Err, fsm.ErrActivation) {
			t.Errorf("%s below the version: %v", cursor.Name(ev), r.Err)
		}
	}
	restored := h.restart(testConfig())
	if b, _ := restored.m.SealedHeader(1); b.Checksums != nil {
		t.Error("a snapshot below the version holds checksums")
	}
	var digests [][32]byte
	for _, x := range []*harness{h, restored} {
		activate := command.Activate{MinVersion: fsm.Cores, ProgramVersion: 1, AtBatch: 4, TimeMs: x.now()}
		x.must(command.TypeActivate, activate.Append(nil))
		if r := x.event(first); !errors.Is(r.Err, fsm.ErrVersionReleased) {
			t.Errorf("an older batch: %+v", r)
		}
		if !x.mustAttest(newest).Equal {
			t.Error("the newest batch at the activation differs")
		}
		if r := x.rollback(2); r.Err != nil || !x.mustAttest(second).Equal {
			t.Errorf("the newest batch after a rollback differs: %v", r.Err)
		}
		x.attestable(new(*f))
		digests = append(digests, x.seals[len(x.seals)-1].Digest)
	}
	if digests[0] != digests[1] {
		t.Error("the replicas compute different digests")
	}
}

// A recovered cluster can be attested at once, and takes the settings from its new genesis.
func TestRecoveredBatchesCanBeAttested(t *testing.T) {
	for _, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		h, f := begin(t, testLimits(), kind)
		p := fsm.NewReplayer(testConfig())
		var e cursor.Attested
		for range 2 {
			e = h.attestable(f)
			b, _ := h.m.Sealed(e.Batch)
			if _, err := p.Add(b.Header, b.Content()); err != nil {
				t.Fatal(err)
			}
		}
		genesis := h.m.Status().Genesis
		genesis.Lineage, genesis.MinVersion, genesis.CoreRequired, genesis.CoreName = [16]byte{9}, fsm.Cores, true, "a"
		var snapshot bytes.Buffer
		if err := p.WriteSnapshot(&snapshot, fsm.Handover{Genesis: genesis, Index: 1, Standing: fsm.Standing{
			Lineage: genesis.Lineage, Committed: 2, HeaderHash: e.Sealed, Proven: 2, Finalized: 2, FirstSession: 1,
		}}); err != nil {
			t.Fatal(err)
		}
		recovered := newHarness(t, testConfig())
		if err := recovered.m.Restore(io.NopCloser(&snapshot)); err != nil {
			t.Fatal(err)
		}
		recovered.index = 1
		if got := recovered.mustAttest(e); !got.Equal || !got.Counted || !recovered.m.Cursor().CoreRequired() {
			t.Errorf("%s: %+v", kind, got)
		}
	}
}

// Replicas of 9ea16e7 run beside newer ones until the activation. That release computes these two hashes.
func TestBytesBelowVersion3(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = 2
	f := h.begin(batch.PayloadTransitions)
	h.must(command.TypeCursor, cursor.Append(nil, cursor.Configured{Setting: cursor.SettingMaxFee, Value: 7}))
	for i := range uint64(4) {
		h.trade(f, i, 20)
		if h.seal(); i == 2 && h.rollback(2).Err != nil {
			t.Fatal("the rollback was refused")
		}
	}
	got := fmt.Sprintf("digest %.8x, snapshot %.8x", h.seals[3].Digest, sha256.Sum256(h.snapshot()))
	if want := "digest 53f20a4c300411a8, snapshot 6184fb98a03b8cb4"; got != want {
		t.Errorf("%s, want %s", got, want)
	}
}
