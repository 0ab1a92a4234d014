package main

// Contracts name a program by two values that the Go toolchain cannot compute from a new build.

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os/exec"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// prover is where `make prover` puts it, seen from sync/zkvm.
const prover = "../../bin/prover-sp1"

// identify completes the manifest of a new build. A version keeps its id for good, and its key while the executable stays
// the same. Only SP1 derives the key of another executable.
func identify(ctx context.Context, a zkvm.Artifact, program []byte, m *zkvm.Manifest, stdout io.Writer) error {
	committed, err := a.ReadManifest(m.Version)
	if err != nil && !errors.Is(err, zkvm.ErrProgramVersion) {
		return err
	}
	if a == zkvm.Wasm {
		m.ID = cmp.Or(committed.ID, m.SHA256)
		return nil
	}
	if committed.SHA256 == m.SHA256 && committed.Key != "" {
		m.Key = committed.Key
		return nil
	}
	cmd := exec.CommandContext(ctx, prover, "key", "--elf", "/dev/stdin")
	cmd.Stdin = bytes.NewReader(program)
	key, err := output(cmd)
	if errors.Is(err, fs.ErrNotExist) {
		_, err = fmt.Fprintf(stdout, "%s has changed and has no key yet: run `make prover`, then generate again\n", a)
		return err
	}
	if err != nil {
		return fmt.Errorf("derive the key of %s: %w", a, err)
	}
	m.Key = strings.TrimSpace(key)
	return nil
}
