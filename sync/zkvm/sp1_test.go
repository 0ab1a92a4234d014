package zkvm_test

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/jepsen/dataset"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

// sp1Program loads a committed program for SP1, which checks it word by word.
func sp1Program(version uint32) *rv64im.Program {
	executable, _, err := zkvm.SP1Program(version)
	check(err)
	return must(rv64im.Load(executable))
}

// agree runs batch n of a ledger in the executor and as SP1 does, and wants journal and diff to be the same bytes.
func agree(t *testing.T, e *zkvm.Executor, l *ledger, n uint64) {
	t.Helper()
	input := must(zkvm.InputOf(l, n, deployment))
	result, err := e.Execute(t.Context(), input)
	if err != nil {
		t.Fatal(err)
	}
	run, err := sp1Program(l.program).Run(t.Context(), input)
	if err != nil {
		t.Fatalf("batch %d: %v", n, err)
	}
	// The public values are exactly those that replicas and contract rebuild from the header.
	expected := zkvm.Expected(l.batches[n].Header, deployment)
	if want := expected.Append(nil); run.Status != 0 || !bytes.Equal(run.Output, want) || result.Journal != expected {
		t.Fatalf("batch %d: status %d, public values %x, want %x; messages: %s", n, run.Status, run.Output, want, run.Messages)
	}
	if !bytes.Equal(run.Hints, result.Diff) {
		t.Fatalf("batch %d: diff %x, the executor's is %x", n, run.Hints, result.Diff)
	}
	// The precompiles hash the same blocks as the wasm guest's host: an extension and two compressions for each.
	if blocks := result.Stats.HashedBlocks; run.Extends != blocks+1 || run.Compresses != 2*blocks {
		t.Fatalf("batch %d: %d extensions and %d compressions for %d blocks", n, run.Extends, run.Compresses, blocks)
	}
	t.Logf("batch %d: %d transitions, %d cycles, %d hashed blocks, %d KiB of memory",
		n, result.Stats.Transitions, run.Cycles, result.Stats.HashedBlocks, run.MemoryBytes>>10)
}

// Today's source, the executor's program and the one that SP1 proves give the same journal and diff, in every version.
func TestSP1ProgramAgreesWithTheExecutor(t *testing.T) {
	if testing.Short() {
		t.Skip("the race detector makes the interpreter ten times slower, and it shares nothing")
	}
	e := executor(t, zkvm.Config{})
	for _, version := range zkvm.Versions() {
		t.Run(fmt.Sprint("version ", version), func(t *testing.T) { agreeOnFlows(t, e, version) })
	}
}

func agreeOnFlows(t *testing.T, e *zkvm.Executor, version uint32) {
	t.Helper()
	for seed, kind := range []batch.PayloadKind{batch.PayloadTransitions, batch.PayloadDiff} {
		t.Run(kind.String(), func(t *testing.T) {
			l, f := newLedger(kind), newTraders(uint64(seed)+21, 12, 2)
			l.program = version
			l.applyAll(t, f.setup())
			l.seal()
			for _, size := range []int{1, 40, 300} {
				l.fill(f, size)
				l.seal()
			}
			for n := uint64(1); n < uint64(len(l.batches)); n++ {
				agree(t, e, l, n)
			}
		})
	}
	t.Run("generated", func(t *testing.T) {
		options := workload.Options{Accounts: 100, Live: 400, Transfers: 5} // version 1 rejects those
		l, f := newLedger(batch.PayloadTransitions), must(workload.Generator(5, options))
		l.program = version
		l.applyAll(t, f.Setup())
		l.seal()
		l.play(f, 700)
		agree(t, e, l, l.seal().Header.Number)
	})
	t.Run("recorded", func(t *testing.T) {
		f, closeFlow, err := workload.OpenBitstamp(dataset.OrderFlow.Require(t))
		check(err)
		defer func() { check(closeFlow()) }()
		l := newLedger(batch.PayloadTransitions)
		l.program = version
		l.applyAll(t, f.Setup())
		l.seal()
		for range 2 {
			l.play(f, 250)
			agree(t, e, l, l.seal().Header.Number)
		}
		l.play(f, 20_000) // too many for the interpreter
		if _, err = e.Execute(t.Context(), must(zkvm.InputOf(l, l.seal().Header.Number, deployment))); err != nil {
			t.Fatal(err)
		}
	})
}

// A refused input gives no output. The run ends with a status that no verifier accepts.
func TestSP1ProgramRefusesWhatTheGuestRefuses(t *testing.T) {
	l, f := newLedger(batch.PayloadTransitions), newTraders(3, 4, 1)
	l.applyAll(t, f.setup())
	l.seal()
	input := must(zkvm.InputOf(l, 1, deployment))
	forged := bytes.Clone(input)
	forged[len(forged)-1] ^= 1
	deep := must(guest.DecodeInput(input)) // as deep as a tree can be, so that the program's stack has to grow
	deep.Witness = nil
	for label := range byte(248) {
		deep.Witness = append(deep.Witness, 2, label)
	}
	deep.Witness = append(deep.Witness, bytes.Repeat([]byte{0xff}, 249*32)...)
	e, program := executor(t, zkvm.Config{}), sp1Program(l.program)
	for name, bad := range map[string][]byte{"empty": nil, "cut short": input[:len(input)-5], "forged witness": forged, "deep": deep.Append(nil)} {
		_, refusal := guest.Run(bad, guest.Host{})
		run, err := program.Run(t.Context(), bad)
		if refusal == nil || err != nil {
			t.Fatalf("%s: the guest says %v, the run %v", name, refusal, err)
		}
		// The wording is that of the committed programs. The executor decodes an input itself, in today's words.
		_, err = e.Execute(t.Context(), bad)
		wasm, ok := errors.AsType[*zkvm.RefusalError](err)
		if !ok || wasm.Code != guest.CodeOf(refusal) {
			t.Fatalf("%s: the guest says %v, the executor %v", name, refusal, err)
		}
		worded := string(run.Messages) == wasm.Message+"\n" || wasm.Code == guest.CodeInput && len(run.Messages) > 0
		if run.Status != 1 || len(run.Output) != 0 || !worded {
			t.Errorf("%s: status %d, output of %d bytes, message %q; the executor says %v",
				name, run.Status, len(run.Output), run.Messages, err)
		}
	}
}
