package annex_test

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/fsm/annex"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

func Example() {
	var w annex.Writer
	w.Accepted(0, 1000, 77)
	w.Rejected(1, 1005, state.NoLiquidity, &command.Transition{Kind: command.Place, ClientID: 78})

	var r annex.Reader
	for position := range 2 {
		detail, _ := r.At(w.Encode(), position, func(x *annex.Rejection) { fmt.Println(x.Transition.ClientID, x.Code) })
		if position == 0 {
			fmt.Println(detail.TimeMs, detail.ClientID)
		}
	}
	// Output:
	// 1000 77
	// 78 no_liquidity
}

// A reader gets what was noted, whether it reads the annex while that grows or afterwards, and wherever the writer was
// resumed from a snapshot.
func TestAnAnnexKeepsItsNotes(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		var w, unbroken annex.Writer
		var live, late annex.Reader
		var details []annex.Detail
		var rejections []annex.Rejection
		timeMs, number := int64(0), rapid.OneOf(rapid.Just(uint64(0)), rapid.Uint64())
		for range rapid.IntRange(1, 60).Draw(t, "steps") {
			timeMs += rapid.SampledFrom([]int64{0, 0, 1, 1 << 40}).Draw(t, "later")
			if rapid.Bool().Draw(t, "accepted") {
				d := annex.Detail{TimeMs: timeMs, ClientID: number.Draw(t, "client id")}
				w.Accepted(len(details), d.TimeMs, d.ClientID)
				unbroken.Accepted(len(details), d.TimeMs, d.ClientID)
				if got, err := live.At(w.Notes(), len(details), nil); got != d || err != nil {
					t.Fatalf("live: %+v, %v; want %+v", got, err, d)
				}
				details = append(details, d)
			} else {
				x := annex.Rejection{TimeMs: timeMs, After: len(details), Code: 65, Transition: command.Transition{
					Kind: command.Amend, Side: 1, Type: 2, TIF: 3, Account: number.Draw(t, "account"),
					ClientID: number.Draw(t, "id"), Order: number.Draw(t, "order"), Market: 1 << 31, Price: 4, Size: 5,
					Asset: 6, Amount: number.Draw(t, "amount"),
				}}
				w.Rejected(x.After, x.TimeMs, x.Code, &x.Transition)
				unbroken.Rejected(x.After, x.TimeMs, x.Code, &x.Transition)
				rejections = append(rejections, x)
			}
			var err error
			if w, err = annex.Resume(w.Encode()); err != nil {
				t.Fatal(err)
			}
		}
		var got []annex.Rejection
		for i := range len(details) + 1 {
			d, err := late.At(w.Encode(), i, func(x *annex.Rejection) { got = append(got, *x) })
			if err != nil || i < len(details) && d != details[i] {
				t.Fatalf("transition %d: %+v, %v", i, d, err)
			}
		}
		if !slices.Equal(got, rejections) || !bytes.Equal(w.Encode(), unbroken.Encode()) {
			t.Fatalf("rejections %+v, want %+v", got, rejections)
		}
	})
}

func TestRejectionsBeyondTheLimitAreCounted(t *testing.T) {
	const all = 500_000
	var w annex.Writer
	for i := range all {
		w.Rejected(0, int64(i), state.UnknownOrder, &command.Transition{Kind: command.Cancel, Account: 9, Order: uint64(i)})
	}
	w, err := annex.Resume(w.Encode())
	w.Rejected(0, all, state.UnknownOrder, &command.Transition{})
	w.Accepted(0, all+1, 7)
	var r annex.Reader
	listed := uint64(0)
	d, unread := r.At(w.Encode(), 0, func(*annex.Rejection) { listed++ })
	if err != nil || unread != nil || d != (annex.Detail{TimeMs: all + 1, ClientID: 7}) || r.Omitted() == 0 ||
		listed+r.Omitted() != all+1 || w.Len() > annex.MaxRejectionBytes+100 {
		t.Errorf("%d listed, %d omitted, %d bytes, %+v: %v, %v", listed, r.Omitted(), w.Len(), d, err, unread)
	}
}

func TestAMalformedAnnexIsRefused(t *testing.T) {
	for _, encoded := range []string{"\x00", "\x02\x01\x01", "\x80", "\xfc\xff\xff\xff\x7f\x00"} {
		if _, err := annex.Resume([]byte(encoded)); !errors.Is(err, annex.ErrMalformed) {
			t.Errorf("%x: %v", encoded, err)
		}
	}
}
