package consent_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consent"
)

// history is a cursor with the amounts that each batch withdraws. Its last batch is open.
type history struct {
	*cursor.Cursor
	batches [][]uint64
}

func newHistory() *history {
	h := &history{Cursor: cursor.New(), batches: [][]uint64{{30, 10, 20}}}
	h.seal(50, 40, 20)
	h.seal(5)
	h.BeginHalted(cursor.Closed(), cursor.Context{Index: 1})
	return h
}

// seal seals the open batch, and opens one with some withdrawals.
func (h *history) seal(amounts ...uint64) {
	n := uint64(len(h.batches))
	h.Seal(cursor.Batch{Number: n, HeaderHash: cursor.Hash{byte(n)}})
	h.batches = append(h.batches, amounts)
}

func (h *history) EachWithdrawal(first, last uint64, fn func(batch.Withdrawal)) error {
	var index uint64
	for i, amounts := range h.batches {
		for _, amount := range amounts {
			if n := uint64(i + 1); first <= n && n <= last {
				fn(batch.Withdrawal{Index: index, Asset: 1, Amount: amount})
			}
			index++
		}
	}
	return nil
}

func (h *history) ask(t *testing.T, q consent.Question) consent.Answer {
	t.Helper()
	q.Cursor = h.Cursor
	answer, err := consent.Ask(h, q)
	if err != nil {
		t.Fatal(err)
	}
	return answer
}

func TestAPayoutHasTheSumAndTheLargestOfEachAsset(t *testing.T) {
	foreign := []consent.Adopted{{Withdrawals: []batch.Withdrawal{{Index: 3, Amount: 1 << 63}, {Index: 4, Amount: 1 << 63}}}}
	for want, q := range map[string]consent.Question{
		"asset 1: 7 for 175: 3 4 0 2 5;":                                     {Last: consent.All},
		"asset 1: 3 for 60: 0 2 1;":                                          {Last: 1},
		"asset 0: 2 for 18446744073709551615: 3 4;asset 1: 3 for 60: 0 2 1;": {Last: 1, Adopted: foreign},
	} {
		answer := newHistory().ask(t, q)
		var got []byte
		for _, paid := range answer.Payout.Assets {
			got = fmt.Appendf(got, "asset %d: %d for %d:", paid.Asset, paid.Count, paid.Sum)
			for _, w := range paid.Largest {
				got = fmt.Append(got, " ", w.Index)
			}
			got = append(got, ';')
		}
		if string(got) != want || answer.Granted {
			t.Errorf("%s, granted %t; want %s", got, answer.Granted, want)
		}
	}
	if answer := newHistory().ask(t, consent.Question{Last: 0}); !answer.Granted || answer.Payout != nil {
		t.Errorf("batches that pay nothing need a consent: %+v", answer)
	}
}

func TestAConsentReleasesOnlyWhatItWasShownFor(t *testing.T) {
	type change = func(*history, *consent.Question)
	all := consent.Question{Last: consent.All}
	adoption := consent.Question{Last: 1, Adopted: []consent.Adopted{{HeaderHash: cursor.Hash{7}}}}
	for name, c := range map[string]struct {
		shown   consent.Question
		change  change
		granted bool
	}{
		"nothing":            {all, func(*history, *consent.Question) {}, true},
		"a small withdrawal": {all, func(h *history, _ *consent.Question) { h.seal(20); h.seal() }, true},
		"a large withdrawal": {all, func(h *history, _ *consent.Question) { h.seal(21) }, false},
		"a dispute": {all, func(h *history, _ *consent.Question) {
			h.BeginHalted(cursor.HeldBack(2), cursor.Context{Index: 2})
		}, false},
		"a revert": {all, func(h *history, _ *consent.Question) {
			_ = h.Apply(h.NoteRevert(cursor.RevertSeen{First: 2, Last: 2}), cursor.Context{Index: 2})
		}, false},
		"a rollback": {all, func(h *history, _ *consent.Question) {
			_, _ = h.RollbackTo(2, 0, "of the open batch", nil, cursor.Context{Index: 2})
		}, false},
		"a rollback's, for a resume": {consent.Question{Last: 2}, func(_ *history, q *consent.Question) { *q = all }, false},
		"the same foreign batch":     {adoption, func(*history, *consent.Question) {}, true},
		"another foreign batch": {adoption, func(_ *history, q *consent.Question) {
			q.Adopted = []consent.Adopted{{HeaderHash: cursor.Hash{8}}}
		}, false},
		"a further foreign batch": {adoption, func(_ *history, q *consent.Question) {
			q.Adopted = append(slices.Clone(q.Adopted), consent.Adopted{})
		}, false},
	} {
		h, q := newHistory(), c.shown
		given := h.ask(t, q).Payout.Consent
		c.change(h, &q)
		if q.Given = given; h.ask(t, q).Granted != c.granted {
			t.Errorf("%s: granted is not %t", name, c.granted)
		}
	}
}
