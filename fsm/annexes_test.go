package fsm_test

import (
	"bytes"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func (h *harness) sealedBatch(n uint64) *fsm.SealedBatch {
	h.t.Helper()
	b, err := h.m.Sealed(n)
	if err != nil {
		h.t.Fatal(err)
	}
	return b
}

// An annex has the times, client ids and codes of the receipts. It is the same on a replica that was restored while the
// batch was open, cut or sealed, and it changes no header.
func TestAnnexesSurviveARestore(t *testing.T) {
	play := func(minVersion uint32, restore bool) (b *fsm.SealedBatch, want []annex.Detail, rejected []annex.Rejection) {
		h := newHarness(t, testConfig())
		h.minVersion = minVersion
		f := h.begin(batch.PayloadTransitions)
		h.seal()
		pause := func() {
			if restore {
				h = h.restart(testConfig())
			}
		}
		taker := limitOrder(2, command.Bid, 10, 33)
		taker.TIF = command.IOC
		for _, x := range []command.Transition{taker, limitOrder(1, command.Ask, 10, 11), taker, taker} {
			r := h.submit(f.submission(x)).Receipts[0]
			switch {
			case r.Code != state.Accepted:
				rejected = append(rejected, annex.Rejection{TimeMs: r.TimeMs, After: len(want), Code: r.Code, Transition: x})
			case x.TIF == command.IOC:
				want = append(want, annex.Detail{TimeMs: r.TimeMs, ClientID: x.ClientID})
			default:
				want = append(want, annex.Detail{TimeMs: r.TimeMs})
			}
			pause()
		}
		h.cut()
		pause()
		h.seal()
		pause()
		return h.sealedBatch(2), want, rejected
	}
	b, want, rejected := play(fsm.Annexes, false)
	var r annex.Reader
	var got []annex.Rejection
	for i := range len(want) + 1 {
		d, err := r.At(b.Annex, i, func(x *annex.Rejection) { got = append(got, *x) })
		if err != nil || i < len(want) && d != want[i] {
			t.Errorf("transition %d: %+v, %v", i, d, err)
		}
	}
	if len(rejected) != 2 || !slices.Equal(got, rejected) {
		t.Errorf("rejections %+v, want %+v", got, rejected)
	}
	if restored, _, _ := play(fsm.Annexes, true); !bytes.Equal(restored.Annex, b.Annex) {
		t.Errorf("after restores the annex is %x, want %x", restored.Annex, b.Annex)
	}
	if older, _, _ := play(fsm.Annexes-1, true); older.Annex != nil || older.Hash != b.Hash {
		t.Errorf("below the version: annex %x, header %x; want none and %x", older.Annex, older.Hash, b.Hash)
	}
}

// The first transitions of such a batch would have no time.
func TestABatchThatWasOpenAtTheActivationHasNoAnnex(t *testing.T) {
	h := newHarness(t, testConfig())
	h.minVersion = fsm.Annexes - 1
	f := h.begin(batch.PayloadTransitions)
	h.must(command.TypeActivate, h.m.Status().Activation(fsm.Annexes, 2, h.now()).Append(nil))
	for range 2 {
		h.sweep(f)
		h.seal()
	}
	if first, second := h.sealedBatch(1).Annex, h.sealedBatch(2).Annex; first != nil || second == nil {
		t.Errorf("the annexes are %x and %x", first, second)
	}
}
