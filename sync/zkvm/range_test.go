package zkvm_test

import (
	"bytes"
	"encoding/binary"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// rangeLedger returns a ledger of program version 2, and the inputs of its batches by number.
func rangeLedger(t *testing.T, batches, transitions int) (*ledger, [][]byte) {
	t.Helper()
	l, f := newLedger(batch.PayloadTransitions), newTraders(7, 4, 1)
	l.program = 2
	l.applyAll(t, f.setup())
	inputs := [][]byte{nil}
	for range batches {
		l.fill(f, transitions)
		inputs = append(inputs, must(zkvm.InputOf(l, l.seal().Header.Number, deployment)))
	}
	return l, inputs
}

func rangeOf(inputs ...[]byte) []byte {
	joined := guest.AppendRangePrefix(nil, uint32(len(inputs)))
	for _, input := range inputs {
		joined = guest.AppendRangeBatch(joined, input)
	}
	return joined
}

// edited returns a batch's input with another header or deployment.
func edited(input []byte, edit func(*batch.Header, *guest.Deployment)) []byte {
	in := must(guest.DecodeInput(input))
	h := must(batch.DecodeHeader(in.Header))
	edit(&h, &in.Deployment)
	in.Header = h.Append(nil)
	return in.Append(nil)
}

// A range has the journal that the contract rebuilds. In SP1, only the input takes more memory in a longer one.
func TestRangeHasOneJournalAndConstantMemory(t *testing.T) {
	if testing.Short() {
		t.Skip("the race detector makes the interpreter ten times slower, and it shares nothing")
	}
	l, inputs := rangeLedger(t, 21, 10)
	program, working := sp1Program(2), map[int]int{}
	for _, span := range [][2]int{{1, 1}, {2, 3}, {2, 21}} {
		first, last := span[0], span[1]
		input := rangeOf(inputs[first : last+1]...)
		expected := zkvm.ExpectedRange(l.batches[first].Header, l.batches[last].Header, deployment)
		want := expected.Append(nil)
		if got, err := guest.Run(input, guest.Host{}); err != nil || !bytes.Equal(got, want) || len(got) != guest.RangeJournalSize {
			t.Fatalf("batches %v: %x, %v; want %x", span, got, err, want)
		}
		run := must(program.Run(t.Context(), input))
		if run.Status != 0 || !bytes.Equal(run.Output, want) {
			t.Fatalf("batches %v in SP1: status %d, %x, %s; want %x", span, run.Status, run.Output, run.Messages, want)
		}
		working[last] = int(run.MemoryBytes) - len(input)
		t.Logf("batches %v: %d cycles, %d KiB of memory besides the input", span, run.Cycles, working[last]>>10)
	}
	if grown := working[21] - working[3]; grown > working[3]/20 {
		t.Errorf("ten times the batches take %d bytes more than %d", grown, working[3])
	}
}

// Whatever breaks the chain of headers, or the framing, leaves a range without output.
func TestBrokenRangeHasNoOutput(t *testing.T) {
	l, in := rangeLedger(t, 3, 5)
	l.program = 1
	l.fill(newTraders(8, 4, 1), 5)
	older := must(zkvm.InputOf(l, l.seal().Header.Number, deployment))
	// A wrong value in the middle, with a successor that names that header as its parent.
	var forgedHash [32]byte
	forged := edited(in[2], func(h *batch.Header, _ *guest.Deployment) { h.WithdrawalsRoot[0]++; forgedHash = h.Hash() })
	afterForged := edited(in[3], func(h *batch.Header, _ *guest.Deployment) { h.ParentHash = forgedHash })
	second := func(edit func(*batch.Header, *guest.Deployment)) []byte { return rangeOf(in[1], edited(in[2], edit)) }
	counted := func(batches uint32) []byte {
		input := rangeOf(in[1], in[2])
		binary.BigEndian.PutUint32(input[1:], batches)
		return input
	}
	whole := rangeOf(in[1], in[2])
	program := sp1Program(2)
	for name, c := range map[string]struct {
		input []byte
		code  guest.Code
	}{
		"a gap":                 {rangeOf(in[1], in[3]), guest.CodeRange},
		"swapped":               {rangeOf(in[2], in[1]), guest.CodeRange},
		"repeated":              {rangeOf(in[1], in[1]), guest.CodeRange},
		"altered in the middle": {rangeOf(in[1], forged, afterForged), guest.CodeRange},
		"altered at the end":    {second(func(h *batch.Header, _ *guest.Deployment) { h.PostRoot[0]++ }), guest.CodeRange},
		"another parent":        {second(func(h *batch.Header, _ *guest.Deployment) { h.ParentHash[0]++ }), guest.CodeRange},
		"two versions":          {rangeOf(in[3], older), guest.CodeRange},
		"a later version":       {second(func(h *batch.Header, _ *guest.Deployment) { h.ProgramVersion++ }), guest.CodeRange},
		"two chains":            {second(func(_ *batch.Header, d *guest.Deployment) { d.ChainID++ }), guest.CodeRange},
		"two contracts":         {second(func(_ *batch.Header, d *guest.Deployment) { d.Contract[0]++ }), guest.CodeRange},
		"no batches":            {rangeOf(), guest.CodeInput},
		"no prefix":             {whole[:3], guest.CodeInput},
		"cut short":             {whole[:len(whole)-1], guest.CodeInput},
		"a batch too few":       {counted(3), guest.CodeInput},
		"a batch too many":      {counted(1), guest.CodeInput},
		"a range in a range":    {rangeOf(whole), guest.CodeInput},
	} {
		if output, err := guest.Run(c.input, guest.Host{}); output != nil || guest.CodeOf(err) != c.code {
			t.Errorf("%s: output %x, error %v; want %v", name, output, err, c.code)
		}
		if testing.Short() {
			continue
		}
		if run := must(program.Run(t.Context(), c.input)); run.Status != 1 || len(run.Output) != 0 {
			t.Errorf("%s in SP1: status %d, output %x", name, run.Status, run.Output)
		}
	}
}
