package prover

// prover-sp1 holds no program. It gets this build's program with each job, so it outlasts upgrades of Holdfast.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

// SP1 proves batches with prover-sp1, the program that cmd/prover-sp1 builds.
type SP1 struct {
	Path   string    // of prover-sp1
	Flags  []string  // further flags for it
	Stderr io.Writer // if nil, the output is discarded
	// ExecuteOnly runs the batch in SP1's executor. Prove then returns the executor's report, which is no proof.
	ExecuteOnly bool
}

// ErrWrongProgram says that the cluster wants proofs of a program that this build lacks. A retry cannot fix that.
var ErrWrongProgram = errors.New("this build does not have the program that the cluster wants proofs of")

// FindSP1 returns the path of prover-sp1: in the directory of the running program, or else in PATH.
func FindSP1() (string, error) {
	const name = "prover-sp1"
	if self, err := os.Executable(); err == nil {
		if path, missing := exec.LookPath(filepath.Join(filepath.Dir(self), name)); missing == nil {
			return path, nil
		}
	}
	path, err := exec.LookPath(name)
	if err != nil {
		return "", fmt.Errorf("%s is neither next to holdfast nor in PATH; `make prover` builds it", name)
	}
	return path, nil
}

// Prove implements Prover.
func (s SP1) Prove(ctx context.Context, job Job) ([]byte, error) {
	if job.System != string(proof.SP1) {
		return nil, fmt.Errorf("%w: %s", ErrWrongSystem, job.System)
	}
	key, err := zkvm.SP1Key(job.ProgramVersion)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrWrongProgram, err)
	}
	if want := fmt.Sprintf("%#x", job.Program); key != want {
		return nil, fmt.Errorf("%w: zkvm.program has the key %s for version %d, this build has %s", ErrWrongProgram, want, job.ProgramVersion, key)
	}
	program, _, err := zkvm.SP1Program(job.ProgramVersion)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "holdfast-sp1-")
	if err != nil {
		return nil, fmt.Errorf("write the program for prover-sp1: %w", err)
	}
	defer func() { _ = os.RemoveAll(dir) }() // a leftover file is no reason to discard a proof
	elf := filepath.Join(dir, string(zkvm.SP1))
	if err = os.WriteFile(elf, program, 0o600); err != nil {
		return nil, fmt.Errorf("write the program for prover-sp1: %w", err)
	}
	mode := "groth16"
	if s.ExecuteOnly {
		mode, job.MaxProofBytes = "execute", maxReportBytes
	}
	return Exec{Command: append([]string{s.Path, mode, "--elf", elf}, s.Flags...), Stderr: s.Stderr}.Prove(ctx, job)
}

// maxReportBytes bounds the executor's report, which has a few counts and the journal.
const maxReportBytes = 1 << 16
