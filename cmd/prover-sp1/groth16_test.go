package prover_test

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// steps is a directory with the results of proving steps. A step whose result is there does not run again.
type steps struct {
	t   *testing.T
	dir string
}

func (s steps) path(name string) string { return filepath.Join(s.dir, name) }

// result returns the content of a file, and first makes it if it is missing.
func (s steps) result(name string, produce func() []byte) []byte {
	s.t.Helper()
	content, err := os.ReadFile(s.path(name))
	if errors.Is(err, fs.ErrNotExist) {
		s.t.Logf("making %s", name)
		content = produce()
		err = durable.WriteFile(s.path(name), content, 0o600)
	}
	must(s.t, err)
	return content
}

// given saves what the steps begin with. Results that were made from something else are refused.
func (s steps) given(name string, content []byte) {
	s.t.Helper()
	if !bytes.Equal(s.result(name, func() []byte { return content }), content) {
		s.t.Fatalf("%s is of another version of Holdfast; use that version, or an empty PROOF_DIR", s.path(name))
	}
}

// run runs a command as a step. Its messages also go to a file next to its result.
func (s steps) run(name string, cmd *exec.Cmd) []byte {
	s.t.Helper()
	return s.result(name, func() []byte {
		log, err := os.Create(s.path(name + ".log"))
		must(s.t, err)
		cmd.Stderr = io.MultiWriter(log, s.t.Output())
		output, err := cmd.Output()
		if p := cmd.ProcessState; p != nil {
			_, failed := fmt.Fprintf(cmd.Stderr, "%s took %.0f s of CPU time, and at most %.1f GiB (on Linux)\n",
				name, (p.UserTime() + p.SystemTime()).Seconds(), float64(p.SysUsage().(*syscall.Rusage).Maxrss)/(1<<20))
			err = errors.Join(err, failed)
		}
		must(s.t, errors.Join(err, log.Close()))
		return output
	})
}

// prover runs a mode of prover-sp1 as a step, in the tester's environment.
func (s steps) prover(name, mode string, input []byte) []byte {
	s.t.Helper()
	args := append([]string{mode, "--elf", s.path("sp1.elf")}, strings.Fields(os.Getenv("HOLDFAST_PROVER_FLAGS"))...)
	cmd := exec.CommandContext(s.t.Context(), proverPath(s.t), args...)
	cmd.Stdin = bytes.NewReader(input)
	return s.run(name, cmd)
}

// gnark returns a command of the program in ./circuit. Arguments with a dot are files of the steps.
func (s steps) gnark(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "go", "run", "-C", "circuit", ".")
	for _, arg := range args {
		if strings.Contains(arg, ".") {
			arg = s.path(arg)
		}
		cmd.Args = append(cmd.Args, arg)
	}
	cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
	return cmd
}

// proveWithALocalKey compiles circuit.json, generates keys for it, and proves witness.json.
func (s steps) proveWithALocalKey() []byte {
	s.t.Logf("%s", s.run("compiled.txt", s.gnark("compile", "circuit.json", "witness.json", "local.r1cs")))
	s.run("setup.txt", s.gnark("setup", "local.r1cs", "local.pk", "local.vk"))
	return s.run("local.proof", s.gnark("prove", "local.r1cs", "local.pk", "local.vk", "witness.json"))
}

// publicInputs are those of SP1's circuit, in decimal.
type publicInputs struct {
	Program  string `json:"vkey_hash"`
	Digest   string `json:"committed_values_digest"`
	ExitCode string `json:"exit_code"`
	Root     string `json:"vk_root"`
	Nonce    string `json:"proof_nonce"`
}

// checkInputs checks that a witness has the public inputs that Holdfast's verifiers compute for the range.
func checkInputs(t *testing.T, witness []byte) {
	t.Helper()
	versions, err := proof.Key{System: proof.SP1, File: built(t, "groth16_vk.bin")}.OnChain()
	must(t, err)
	decimal := func(b [32]byte) string { return new(big.Int).SetBytes(b[:]).String() }
	digest := proof.PublicDigest(newTradeRange(t).journal)
	want := publicInputs{decimal(sp1Key(t)), decimal(digest), "0", decimal(versions[0].Root), "0"}
	var got publicInputs
	must(t, json.Unmarshal(witness, &got))
	if got != want {
		t.Fatalf("the witness has the public inputs %+v, Holdfast's are %+v", got, want)
	}
}

// rangeSteps returns the steps in PROOF_DIR, or skips a test that was not started by its target.
func rangeSteps(t *testing.T, target string) steps {
	t.Helper()
	s := steps{t, os.Getenv("HOLDFAST_PROOF_DIR")}
	if s.dir == "" {
		t.Skipf("run `make %s`", target)
	}
	must(t, os.MkdirAll(s.dir, 0o750))
	elf, _, err := zkvm.SP1Program(rangeProgram)
	must(t, err)
	s.given("sp1.elf", elf)
	s.given("range.input", newTradeRange(t).input)
	return s
}

// witness returns the witness that `make prove-range` has left in the directory, or else the one in the repository.
func (s steps) witness() []byte {
	s.t.Helper()
	witness := s.result("witness.json", func() []byte {
		packed, err := gzip.NewReader(bytes.NewReader(kept(s.t, "witness.json.gz")))
		must(s.t, err)
		text, err := io.ReadAll(packed)
		must(s.t, err)
		return text
	})
	checkInputs(s.t, witness)
	return witness
}

// checkWitness has gnark check the witness against SP1's circuit.
func (s steps) checkWitness() {
	s.t.Helper()
	s.witness()
	s.prover("circuit.json", "circuit", built(s.t, "sp1-template.wrap"))
	s.t.Logf("%s", s.run("satisfied.txt", s.gnark("circuit.json", "witness.json")))
}

func TestProveRange(t *testing.T) {
	s, x, program := rangeSteps(t, "prove-range"), newTradeRange(t), sp1Key(t)
	t.Setenv("HOLDFAST_PROGRAM", hex.EncodeToString(program[:])) // prover-sp1 checks both before it proves
	t.Setenv("HOLDFAST_PUBLIC_VALUES", hex.EncodeToString(x.journal))
	compressed := s.prover("compressed.proof", "compressed", x.input)
	s.prover("witness.json", "witness", s.prover("wrap.proof", "wrap", compressed))
	s.checkWitness()
}

func TestProveWithALocalKey(t *testing.T) {
	s := rangeSteps(t, "prove-local-key")
	s.checkWitness()
	s.proveWithALocalKey()
}

// The target goes on with TestProofUnderThePublishedKey of package proof.
func TestProveWithSP1sKey(t *testing.T) {
	s := rangeSteps(t, "prove-groth16")
	s.prover("groth16.proof", "finish", s.witness())
}

func TestKeptWitnessSatisfiesTheCircuit(t *testing.T) {
	proverPath(t)
	s := steps{t, t.TempDir()}
	s.checkWitness()

	const digest = `"committed_values_digest":"`
	s.given("forged.json", bytes.Replace(s.witness(), []byte(digest), []byte(digest+"1"), 1))
	said, err := s.gnark("circuit.json", "forged.json").CombinedOutput()
	if err == nil || !bytes.Contains(said, []byte("not satisfied")) {
		t.Errorf("a witness with another digest: %v\n%s", err, said)
	}
}

// The steps of `make prove-local-key` take hours, so this tries them on a small circuit with SP1's five public inputs.
func TestLocalKeyOnASmallCircuit(t *testing.T) {
	proverPath(t)
	s, circuit := steps{t, t.TempDir()}, "["
	for i, input := range []string{"VkeyHash", "CommitedValuesDigest", "ExitCode", "VkRoot", "ProofNonce"} {
		circuit += fmt.Sprintf(`{"opcode":"WitnessV","args":[["v"],["%d"]]},{"opcode":"Commit%s","args":[["v"]]},`, i, input)
	}
	circuit += `{"opcode":"WitnessE","args":[["e"],["0"]]},{"opcode":"InvE","args":[["i"],["e"]]}]`
	s.given("circuit.json", []byte(circuit))
	s.given("witness.json", []byte(`{"vars":["1","2","0","3","4"],"felts":[],"exts":[["5","6","7","8"]],`+
		`"vkey_hash":"1","committed_values_digest":"2","exit_code":"0","vk_root":"3","proof_nonce":"4"}`))
	made := s.proveWithALocalKey()
	hash := sha256.Sum256(s.result("local.vk", nil))
	want := slices.Concat(hash[:4], make([]byte, 63), []byte{3}, make([]byte, 31), []byte{4})
	if len(made) != 356 || !bytes.HasPrefix(made, want) {
		t.Errorf("the proof is %x, want 356 bytes that begin with %x", made, want)
	}
}

// The step after the wrap proof, on the one that SP1 made its circuit from.
func TestWitnessOfSP1sTemplate(t *testing.T) {
	template := built(t, "sp1-template.wrap")
	s := steps{t, t.TempDir()}
	s.prover("circuit.json", "circuit", template)
	s.prover("witness.json", "witness", template)
	if said := s.run("satisfied.txt", s.gnark("circuit.json", "witness.json")); !bytes.Contains(said, []byte("satisfies")) {
		t.Errorf("gnark says %q", said)
	}
}

// A script stands in for gnark in Docker. It also logs to the prover's standard output, as SP1's Go library does in a
// native build.
func TestFinishWritesOnlyTheProof(t *testing.T) {
	r, vk := programRig(t, rangeProgram), built(t, "groth16_vk.bin")
	circuits := filepath.Join(r.dir, "v6.1.0")
	must(t, os.Mkdir(circuits, 0o750))
	r.write("v6.1.0/.complete", nil)
	r.write("v6.1.0/groth16_vk.bin", vk)
	made := r.write("made", groth16Artifact(1, []byte("....the proof")))
	r.write("docker", []byte(`#!/bin/sh
echo Setting up >>/proc/$PPID/fd/1
for arg; do case $arg in *:/output) /bin/cat `+made+` >"${arg%:*}";; esac; done
`))
	witness := `{"vars":[],"felts":[],"exts":[],"vkey_hash":"1","committed_values_digest":"2","exit_code":"0",` +
		`"vk_root":"3","proof_nonce":"0"}`
	got, hash := r.output("finish SP1_GROTH16_CIRCUIT_PATH="+r.dir, []byte(witness)), sha256.Sum256(vk)
	if want := slices.Concat(hash[:4], []byte("the proof")); !bytes.Equal(got, want) {
		t.Errorf("standard output is %q, want %q", got, want)
	}
}
