package prover_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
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

// solver returns the command that checks a witness against the circuit.
func (s steps) solver(witness string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "go", "run", "-C", "circuit", ".", s.path("circuit.json"), s.path(witness))
	cmd.Env = append(os.Environ(), "CGO_ENABLED=1")
	return cmd
}

// publicInputs are those of SP1's circuit, in decimal.
type publicInputs struct {
	Program  string `json:"vkey_hash"`
	Digest   string `json:"committed_values_digest"`
	ExitCode string `json:"exit_code"`
	Root     string `json:"vk_root"`
	Nonce    string `json:"proof_nonce"`
}

// expectedInputs returns what Holdfast's verifiers put into the circuit for a statement.
func expectedInputs(t *testing.T, key proof.Key, program [32]byte, journal []byte) publicInputs {
	t.Helper()
	versions, err := key.OnChain()
	must(t, err)
	decimal := func(b [32]byte) string { return new(big.Int).SetBytes(b[:]).String() }
	return publicInputs{decimal(program), decimal(proof.PublicDigest(journal)), "0", decimal(versions[0].Root), "0"}
}

// TestProveRange is `make prove-range` and `make prove-groth16`.
func TestProveRange(t *testing.T) {
	s := steps{t, os.Getenv("HOLDFAST_PROOF_DIR")}
	if s.dir == "" {
		t.Skip("takes hours; run `make prove-range`")
	}
	must(t, os.MkdirAll(s.dir, 0o750))
	x, program, key := newTradeRange(t), sp1Key(t), proof.Key{System: proof.SP1, File: built(t, "groth16_vk.bin")}
	elf, _, err := zkvm.SP1Program(rangeProgram)
	must(t, err)
	s.given("sp1.elf", elf)
	s.given("range.input", x.input)
	t.Setenv("HOLDFAST_PROGRAM", hex.EncodeToString(program[:])) // prover-sp1 checks both before it proves
	t.Setenv("HOLDFAST_PUBLIC_VALUES", hex.EncodeToString(x.journal))

	compressed := s.prover("compressed.proof", "compressed", x.input)
	witness := s.prover("witness.json", "witness", s.prover("wrap.proof", "wrap", compressed))
	var got publicInputs
	must(t, json.Unmarshal(witness, &got))
	if want := expectedInputs(t, key, program, x.journal); got != want {
		t.Fatalf("the witness has the public inputs %+v, Holdfast's are %+v", got, want)
	}
	t.Logf("the witness has Holdfast's public inputs: %+v", got)
	s.prover("circuit.json", "circuit", built(t, "sp1-template.wrap"))
	t.Logf("%s", s.run("satisfied.txt", s.solver("witness.json")))
	if os.Getenv("HOLDFAST_GROTH16") == "" {
		return
	}

	groth16 := s.prover("groth16.proof", "finish", witness)
	registry, err := proof.NewRegistry(x.deployment.ChainID, key)
	must(t, err)
	must(t, registry.Verify(proof.SP1, proof.Statement{Program: program, Public: x.journal}, groth16))
	must(t, x.commit(t, key, program)(groth16))
	t.Logf("a replica's verifier and the contract accept %s", s.path("groth16.proof"))
}

// The steps after the wrap proof, on the one that SP1 made its circuit from.
func TestCircuitOnSP1sTemplate(t *testing.T) {
	template := built(t, "sp1-template.wrap")
	s := steps{t, t.TempDir()}
	s.prover("circuit.json", "circuit", template)
	witness := s.prover("witness.json", "witness", template)
	s.run("satisfied.txt", s.solver("witness.json"))

	const digest = `"committed_values_digest":"`
	s.given("forged.json", bytes.Replace(witness, []byte(digest), []byte(digest+"1"), 1))
	if said, err := s.solver("forged.json").CombinedOutput(); err == nil || !bytes.Contains(said, []byte("not satisfied")) {
		t.Errorf("a witness with another digest: %v\n%s", err, said)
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
