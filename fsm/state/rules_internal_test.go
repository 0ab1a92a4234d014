package state

import (
	"errors"
	"math"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Every kind has a row, and the kinds of a released version never change.
func TestEveryKindHasItsVersion(t *testing.T) {
	for n := range 256 {
		k := command.Kind(n)
		if got, want := Rules(math.MaxUint32).Allows(k), k >= 1 && k <= command.NewestKind; got != want {
			t.Errorf("%v: the newest version allows it: %v", k, got)
		}
		for _, v := range []Rules{0, Version1} {
			if got, want := v.Allows(k), n >= 1 && n <= 13; got != want {
				t.Errorf("%v: version %d allows it: %v", k, v, got)
			}
		}
		if got, want := Version2.Allows(k), n >= 1 && n <= 17; got != want {
			t.Errorf("%v: version 2 allows it: %v", k, got)
		}
	}
}

func TestKindIsMalformedBeforeItsVersion(t *testing.T) {
	payload := []command.Transition{{Kind: command.OpenAccount, Account: 1, Address: command.Address{1}}}
	for v, want := range []Code{Malformed, Malformed, Accepted, Accepted} {
		var r Receipt
		out := Rules(v).Apply(NewNative(1), &payload[0], &r, nil)
		if r.Code != want || (len(out) == 1) != (want == Accepted) {
			t.Errorf("version %d applies it as %v with %v, want %v", v, out, r.Code, want)
		}
		got := Accepted
		if refusal, ok := errors.AsType[*ReplayError](Rules(v).Replay(NewNative(1), payload)); ok {
			got = refusal.Code
		}
		if got != want {
			t.Errorf("version %d replays it with %v, want %v", v, got, want)
		}
	}
}
