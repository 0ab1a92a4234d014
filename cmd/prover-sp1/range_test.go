package prover_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/rv64im"
)

const rangeProgram = 2

// kept returns a file of the range that the tests of package proof seal, and finalize with its proof.
func kept(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join("../../sync/zkvm/proof/testdata/range", name))
	must(t, err)
	return content
}

// tradeRange is the first two batches of a rollup, with two deposits, a trade and a withdrawal.
type tradeRange struct {
	input, journal []byte
}

func newTradeRange(t *testing.T) tradeRange {
	t.Helper()
	input := kept(t, "range.input")
	journal, err := guest.Run(input, guest.Host{})
	must(t, err)
	return tradeRange{input, journal}
}

// sp1Key returns the key of the range's program.
func sp1Key(t *testing.T) [32]byte {
	t.Helper()
	text, err := zkvm.SP1Key(rangeProgram)
	must(t, err)
	key, err := hex.DecodeString(text[2:])
	must(t, err)
	return [32]byte(key)
}

// A worker's development prover executes a range batch by batch, and proves only the journal that results.
func TestDevelopmentProverTakesTheRange(t *testing.T) {
	x := newTradeRange(t)
	job := prover.Job{
		System: "development", First: 1, Batch: 2, Public: x.journal,
		Range: io.NewSectionReader(bytes.NewReader(x.input), 0, int64(len(x.input))),
	}
	_, err := prover.Development{}.Prove(t.Context(), job)
	must(t, err)
	job.Batch = 1
	if _, err = (prover.Development{}).Prove(t.Context(), job); err == nil {
		t.Error("half of the range proves its journal")
	}
}

// Both executors of SP1 give a range the journal that the contract rebuilds, in as many instructions as our interpreter.
func TestExecutorsRunARange(t *testing.T) {
	r, x := programRig(t, rangeProgram), newTradeRange(t)
	elf, _, err := zkvm.SP1Program(rangeProgram)
	must(t, err)
	program, err := rv64im.Load(elf)
	must(t, err)
	want, err := program.Run(t.Context(), x.input)
	must(t, err)
	check := func(t *testing.T, report []byte) {
		t.Helper()
		t.Logf("%s", report)
		var got struct {
			Instructions uint64
			Public       string `json:"public_values"`
		}
		must(t, json.Unmarshal(report, &got))
		if got.Public != hex.EncodeToString(x.journal) || got.Instructions != want.Cycles {
			t.Errorf("want %d instructions and the journal %x", want.Cycles, x.journal)
		}
	}
	check(t, r.output("execute", x.input))
	t.Run("x86", func(t *testing.T) {
		path := os.Getenv("HOLDFAST_SP1_X86")
		if path == "" {
			t.Skip("`make test-prover` builds that executor on Linux for x86-64")
		}
		cmd := exec.CommandContext(t.Context(), path, filepath.Join(r.dir, "sp1.elf"))
		cmd.Stdin, cmd.Stderr = bytes.NewReader(x.input), t.Output()
		report, failed := cmd.Output()
		must(t, failed)
		check(t, report)
	})
}
