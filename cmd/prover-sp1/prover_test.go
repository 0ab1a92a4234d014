// These tests run the real prover-sp1, as `make test-prover` does. They skip unless HOLDFAST_PROVER_SP1 names the program.
package prover_test

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/figures"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// rig is prover-sp1 with the program and with batches of the generated flow.
type rig struct {
	t       *testing.T
	dir     string
	batches []figures.ProveBatch
}

func proverPath(t *testing.T) string {
	t.Helper()
	path := os.Getenv("HOLDFAST_PROVER_SP1")
	if path == "" {
		t.Skip("run `make test-prover`")
	}
	return path
}

// built returns a file that `make prover` puts next to prover-sp1.
func built(t *testing.T, name string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(filepath.Dir(proverPath(t)), name))
	must(t, err)
	return content
}

// programRig has a version of the program, and no batches.
func programRig(t *testing.T, version uint32) *rig {
	t.Helper()
	proverPath(t)
	r := &rig{t: t, dir: t.TempDir()}
	program, _, err := zkvm.SP1Program(version)
	must(t, err)
	r.write("sp1.elf", program)
	return r
}

// write writes an executable file into the rig's directory, which is the prover's PATH, and returns its path.
func (r *rig) write(name string, content []byte) string {
	r.t.Helper()
	path := filepath.Join(r.dir, name)
	must(r.t, os.WriteFile(path, content, 0o700))
	return path
}

// newRig makes one batch for each number of submitted transitions.
func newRig(t *testing.T, sizes ...int) *rig {
	t.Helper()
	proverPath(t)
	o := figures.DefaultProve()
	o.Batches, o.Out = sizes, t.TempDir()
	report, err := figures.Prove(t.Context(), o, func(string, ...any) {})
	must(t, err)
	return &rig{t, o.Out, report.Batches}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// batch returns a batch's input, and the journal that the guest computes natively, in hexadecimal.
func (r *rig) batch(size int) (input []byte, journal string) {
	r.t.Helper()
	input, err := os.ReadFile(filepath.Join(r.dir, fmt.Sprintf("%d.input", size)))
	must(r.t, err)
	output, err := guest.Run(input, guest.Host{})
	must(r.t, err)
	return input, hex.EncodeToString(output[:guest.JournalSize])
}

// run runs prover-sp1. The words of line are its environment and its arguments. It inherits no variable, so it finds neither
// Docker nor the tester's account on the prover network.
func (r *rig) run(line string, stdin []byte) (stdout []byte, stderr string, err error) {
	cmd := exec.CommandContext(r.t.Context(), os.Getenv("HOLDFAST_PROVER_SP1"), "--elf", filepath.Join(r.dir, "sp1.elf"), "--memory", "11")
	cmd.Env = []string{"PATH=" + r.dir}
	for word := range strings.FieldsSeq(line) {
		if strings.Contains(word, "=") {
			cmd.Env = append(cmd.Env, word)
		} else {
			cmd.Args = append(cmd.Args, word)
		}
	}
	var said bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(stdin), io.MultiWriter(&said, r.t.Output())
	if stdout, err = cmd.Output(); cmd.ProcessState != nil {
		r.t.Logf("%.1f s of processor time", (cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()).Seconds())
	}
	return stdout, said.String(), err
}

func (r *rig) output(line string, stdin []byte) []byte {
	r.t.Helper()
	stdout, _, err := r.run(line, stdin)
	must(r.t, err)
	return stdout
}

func (r *rig) refuses(line string, stdin []byte, why string) {
	r.t.Helper()
	if stdout, stderr, err := r.run(line, stdin); err == nil || len(stdout) > 0 || !strings.Contains(stderr, why) {
		r.t.Errorf("%s: %v with %d bytes of output; want a refusal with %q", line, err, len(stdout), why)
	}
}

func TestCommittedKeyIsSP1s(t *testing.T) {
	for _, version := range zkvm.Versions() {
		got := strings.TrimSpace(string(programRig(t, version).output("key", nil)))
		if want, err := zkvm.SP1Key(version); err != nil || got != want {
			t.Errorf("SP1 derives %s for version %d, committed is %q (%v)", got, version, want, err)
		}
	}
}

// SP1's executor gives the native journal, and counts the instructions and hashes that our interpreter counts.
func TestExecutor(t *testing.T) {
	sizes := []int{1, 120, 1180, 20_000} // the flow's rejected transitions are in no batch
	r := newRig(t, sizes...)
	table := "| transitions | trades | instructions | SHA-256 calls | cycles a transition | prover gas |\n"
	for i, want := range r.batches {
		input, journal := r.batch(sizes[i])
		var got struct {
			Instructions uint64
			Hashes       uint64 `json:"sha256_calls"`
			Gas          uint64 `json:"prover_gas"`
			Public       string `json:"public_values"`
		}
		must(t, json.Unmarshal(r.output("execute", input), &got))
		if got.Public != journal || got.Instructions != want.Instructions || got.Hashes != want.Hashes {
			t.Errorf("SP1 gives %+v; want %+v and the journal %s", got, want, journal)
		}
		table += fmt.Sprintf("| %d | %d | %d | %d | %.0f | %d |\n",
			want.Transitions, want.Trades, got.Instructions, got.Hashes, want.CyclesPerTransition, got.Gas)
	}
	t.Log("\n" + table)
}

// No proof is begun that the cluster would refuse, or that this machine cannot finish.
func TestRefusals(t *testing.T) {
	r := newRig(t, 1)
	input, _ := r.batch(1)
	r.refuses("core", input[:len(input)-1], "the program refused the input")
	r.refuses("core HOLDFAST_PUBLIC_VALUES=00", input, "the job wants 00 (HOLDFAST_PUBLIC_VALUES)")
	r.refuses("core HOLDFAST_PROGRAM=00", input, "the job wants 00 (HOLDFAST_PROGRAM)")
	r.refuses("core HOLDFAST_SYSTEM=risc0", input, "the job wants risc0")
	r.refuses("groth16 SP1_PROVER=mock", input, "must be cpu or network")
	r.refuses("groth16", input, "needs Docker")
	r.refuses("groth16 SP1_PROVER=cuda", input, "needs a GPU")
	r.refuses("groth16 SP1_PROVER=reserved --max-cost 1", input, "has no price")
	r.refuses("verify", input, "no proof of SP1")
	r.refuses("wrap", input, "no proof of SP1")
	r.refuses("witness", input, "no wrap proof")
	r.refuses("finish", input, "no witness")
	// The circuit files come before all other work, or this input would be refused. They cannot be put below a file.
	r.refuses("groth16 SP1_GROTH16_CIRCUIT_PATH="+r.write("docker", []byte("#!/bin/sh\n")), nil, "install SP1's circuit files")
}

// SP1 proves a batch with a trade. Its verifier accepts the proof for the native journal, and refuses changed copies.
func TestProof(t *testing.T) {
	r := newRig(t, 1, 2, 3)
	if r.batches[2].Trades == 0 {
		t.Fatalf("the batch has no trade: %+v", r.batches[2])
	}
	input, journal := r.batch(3)
	public, err := hex.DecodeString(journal)
	must(t, err)
	other := &rig{t: t, dir: t.TempDir()} // has a program in which one letter of a message differs
	elf, err := os.ReadFile(filepath.Join(r.dir, "sp1.elf"))
	must(t, err)
	must(t, os.WriteFile(filepath.Join(other.dir, "sp1.elf"), bytes.Replace(elf, []byte("is too long"), []byte("is too lung"), 1), 0o600))

	proof := r.output("core HOLDFAST_PUBLIC_VALUES="+journal, input)
	t.Logf("%+v: a proof of %d bytes", r.batches[2], len(proof))
	flipped := func(at int) []byte {
		changed := bytes.Clone(proof)
		changed[at] ^= 1
		return changed
	}
	var checks sync.WaitGroup
	defer checks.Wait()
	checks.Go(func() { r.refuses("verify", flipped(bytes.LastIndex(proof, public)), "Invalid public values") })
	checks.Go(func() { r.refuses("verify", flipped(len(proof)/2), "proof") }) // it does not hold, or cannot be read
	checks.Go(func() { r.refuses("verify", proof[:len(proof)-1], "no proof of SP1") })
	checks.Go(func() { other.refuses("verify", proof, "does not hold") })
	if got := strings.TrimSpace(string(r.output("verify", proof))); got != journal {
		t.Errorf("the proof is of %s, want %s", got, journal)
	}
}
