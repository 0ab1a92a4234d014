package zkvm_test

import (
	"crypto/sha256"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// Results of a program version never change. Nor do its inputs, which provers of an older release execute, nor its id, which
// contracts for development proofs hold. The wanted values are those of commit 7c274d5's guest.
func TestVersion1IsAsReleased(t *testing.T) {
	if testing.Short() {
		t.Skip("it executes 12,000 transitions")
	}
	e := executor(t, zkvm.Config{})
	inputs, outputs := sha256.New(), sha256.New()
	for seed, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		l, f := newLedger(kind), newTraders(uint64(seed), 200, 3)
		l.applyAll(t, f.setup())
		for _, size := range []int{0, 3000, 5, 50, 500, 5, 2000} {
			l.fill(f, size)
			sealed := l.seal()
			input := must(zkvm.InputOf(l, sealed.Header.Number, deployment))
			result := must(e.Execute(t.Context(), input))
			inputs.Write(input)
			outputs.Write(append(result.Journal.Append(nil), result.Diff...))
		}
	}
	for _, c := range []struct {
		what string
		got  any
		want string
	}{
		{"inputs", inputs.Sum(nil), "994c1ee7644617f6549c4d8d7e695c3a52e4786ac73949ac1d072ad53f535e00"},
		{"journals and diffs", outputs.Sum(nil), "8d5c12969a8ac7f4e226f299983af5a3daab1d517c75d4465d8540339c14196a"},
		{"id", must(zkvm.ID(1)), "2c0f38a40a26f77220f126571919a5713362cdd1957d9773446bc63248dfe119"},
	} {
		if got := fmt.Sprintf("%x", c.got); got != c.want {
			t.Errorf("%s: %s, released was %s", c.what, got, c.want)
		}
	}
}
