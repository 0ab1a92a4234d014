// Command build compiles cmd/guest for the executor (wasip1/wasm) and for the SP1 zkVM (RV64IM), and writes both programs
// with their manifests into the directory of their program version in sync/zkvm/program. Those of earlier versions stay as
// they are. Both builds are reproducible: the same source and Go version give the same bytes, in any directory on any machine.
// It runs as `go generate ./sync/zkvm`.
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/klauspost/compress/zstd"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

func main() { os.Exit(run(context.Background(), os.Stdout, os.Stderr)) }

func run(ctx context.Context, stdout, stderr io.Writer) int {
	dir := filepath.Join("program", strconv.Itoa(zkvm.ProgramVersion))
	if err := generate(ctx, dir, stdout); err != nil {
		_, _ = fmt.Fprintln(stderr, "build:", err) // there is nowhere left to say that it failed
		return 1
	}
	return 0
}

// artifacts are the forms that the guest is committed in, by file name.
var artifacts = []struct {
	artifact zkvm.Artifact
	compile  func(context.Context) ([]byte, error)
}{
	{zkvm.Wasm, compileWasm},
	{zkvm.SP1, compileSP1},
}

// generate writes the guest's artifacts with their manifests into dir, which it makes.
func generate(ctx context.Context, dir string, stdout io.Writer) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("directory of the artifacts: %w", err)
	}
	encoder, err := zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedBestCompression), zstd.WithEncoderConcurrency(1))
	if err != nil {
		return fmt.Errorf("zstd encoder: %w", err)
	}
	for _, a := range artifacts {
		program, err := a.compile(ctx)
		if err != nil {
			return err
		}
		manifest, err := describe(ctx, program)
		if err != nil {
			return err
		}
		if err = identify(ctx, a.artifact, program, &manifest, stdout); err != nil {
			return err
		}
		encoded, err := json.MarshalIndent(manifest, "", "  ")
		if err != nil {
			return fmt.Errorf("encode the manifest: %w", err)
		}
		if err = os.WriteFile(filepath.Join(dir, a.artifact.Packed()), encoder.EncodeAll(program, nil), 0o644); err != nil {
			return fmt.Errorf("write the artifact: %w", err)
		}
		if err = os.WriteFile(filepath.Join(dir, a.artifact.Manifest()), append(encoded, '\n'), 0o644); err != nil {
			return fmt.Errorf("write the manifest: %w", err)
		}
		if _, err = fmt.Fprintf(stdout, "%s: %d bytes, %s, %s\n", a.artifact, len(program), manifest.SHA256, manifest.GoVersion); err != nil {
			return err
		}
	}
	return nil
}

// describe makes the manifest of a program that was built just now.
func describe(ctx context.Context, program []byte) (zkvm.Manifest, error) {
	version, err := goCommand(ctx, target{}, "env", "GOVERSION")
	if err != nil {
		return zkvm.Manifest{}, err
	}
	id := sha256.Sum256(program)
	return zkvm.Manifest{
		SHA256: hex.EncodeToString(id[:]), Bytes: len(program), GoVersion: strings.TrimSpace(version), Version: zkvm.ProgramVersion,
	}, nil
}

// target is what the guest is built for: settings of the go command, and flags of its build.
type target struct{ env, flags []string }

var wasip1 = target{env: []string{"GOOS=wasip1", "GOARCH=wasm", "GOWASM="}, flags: []string{"-ldflags=-s -w -buildid="}}

func compileWasm(ctx context.Context) ([]byte, error) { return build(ctx, wasip1) }

// build compiles the guest and gives its bytes. Settings of the caller's environment that change them are overridden.
func build(ctx context.Context, t target, flags ...string) (program []byte, err error) {
	dir, err := os.MkdirTemp("", "holdfast-guest-")
	if err != nil {
		return nil, fmt.Errorf("temporary directory: %w", err)
	}
	defer func() {
		if removeErr := os.RemoveAll(dir); err == nil {
			err = removeErr
		}
	}()
	out := filepath.Join(dir, "guest")
	args := slices.Concat([]string{"build", "-trimpath", "-buildvcs=false"}, t.flags, flags)
	if _, err = goCommand(ctx, t, append(args, "-o", out, "github.com/holdfast-rollup/holdfast/cmd/guest")...); err != nil {
		return nil, err
	}
	if program, err = os.ReadFile(out); err != nil {
		return nil, fmt.Errorf("read what was built: %w", err)
	}
	return program, nil
}

func goCommand(ctx context.Context, t target, args ...string) (string, error) {
	cmd := exec.CommandContext(ctx, "go", args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=", "GOEXPERIMENT=", "GOFIPS140=off", "GODEBUG=")
	cmd.Env = append(cmd.Env, t.env...)
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("go %s: %w: %s", args[0], err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}
