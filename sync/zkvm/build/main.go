// Command build compiles cmd/guest for the executor (wasip1/wasm) and for the SP1 zkVM (RV64IM), and writes both programs
// with their manifests into the directory of their program version in sync/zkvm/program. It never writes a released
// version. Both builds are reproducible: the Go version is pinned, so the same source gives the same bytes in any
// directory on any machine.
//
//	go generate ./sync/zkvm               # builds the newest version, unless it is released
//	go run ./sync/zkvm/build reproduce    # builds each released version from its commit, and compares
package main

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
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

func main() { os.Exit(run(context.Background(), os.Args[1:], os.Stdout, os.Stderr)) }

func run(ctx context.Context, args []string, stdout, stderr io.Writer) int {
	err := errors.New("usage: build [reproduce]")
	switch {
	case len(args) == 0:
		err = generate(ctx, ".", zkvm.NewestVersion, stdout)
	case slices.Equal(args, []string{"reproduce"}):
		err = reproduceReleased(ctx, stdout)
	}
	if errors.Is(err, errReleased) { // `make generate` has nothing to do here, which is no failure
		_, err = fmt.Fprintln(stdout, err)
	}
	if err != nil {
		_, _ = fmt.Fprintln(stderr, "build:", err) // there is nowhere left to say that it failed
		return 1
	}
	return 0
}

// goVersion builds the unreleased program. Another patch release gives other bytes, so the go command downloads this
// one if it is not the installed one.
const goVersion = "go1.27.5"

var errReleased = errors.New("a released program is never rebuilt; `go doc ./sync/zkvm` says how to add a version")

// programDir is the directory of a version's programs and manifests.
func programDir(root string, version uint32) string {
	return filepath.Join(root, "program", strconv.FormatUint(uint64(version), 10))
}

// artifacts are the forms that the guest is committed in, by file name.
var artifacts = []struct {
	artifact zkvm.Artifact
	compile  func(context.Context) ([]byte, error)
}{
	{zkvm.Wasm, compileWasm},
	{zkvm.SP1, compileSP1},
}

// generate writes the guest's artifacts with their manifests as a version under root. It refuses a released version.
func generate(ctx context.Context, root string, version uint32, stdout io.Writer) error {
	for _, a := range artifacts {
		committed, err := a.artifact.ReadManifest(version)
		if err != nil && !errors.Is(err, zkvm.ErrProgramVersion) {
			return err
		}
		if committed.Commit != "" {
			return fmt.Errorf("program version %d is left unchanged: %w", version, errReleased)
		}
	}
	dir := programDir(root, version)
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
		manifest, err := describe(ctx, program, version)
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
func describe(ctx context.Context, program []byte, version uint32) (zkvm.Manifest, error) {
	builtBy, err := goCommand(ctx, target{}, "env", "GOVERSION")
	if err != nil {
		return zkvm.Manifest{}, err
	}
	id := sha256.Sum256(program)
	return zkvm.Manifest{
		SHA256: hex.EncodeToString(id[:]), Bytes: len(program),
		GoVersion: strings.TrimSpace(builtBy), Version: version,
	}, nil
}

// target is what the guest is built for: settings of the go command, and flags of its build.
type target struct {
	env, flags []string
	goroot     string // of the toolchain to use; empty for that of goVersion
}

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

// linkToolchain makes a link in dir to the toolchain that t selects, and returns t with that link as its root. The go
// command refuses an overlay for files in its module cache, which is where it keeps a toolchain that it downloaded.
func linkToolchain(ctx context.Context, t target, dir string) (target, error) {
	goroot, err := goCommand(ctx, t, "env", "GOROOT")
	if err != nil {
		return t, err
	}
	t.goroot = filepath.Join(dir, "goroot")
	return t, os.Symlink(strings.TrimSpace(goroot), t.goroot)
}

func goCommand(ctx context.Context, t target, args ...string) (string, error) {
	name := "go"
	env := append(os.Environ(), "CGO_ENABLED=0", "GOFLAGS=", "GOEXPERIMENT=", "GOFIPS140=off", "GODEBUG=")
	env = append(env, "GOTOOLCHAIN="+goVersion)
	env = append(env, t.env...)
	if t.goroot != "" {
		bin := filepath.Join(t.goroot, "bin")
		name = filepath.Join(bin, "go")
		env = append(env, "GOROOT="+t.goroot, "GOTOOLCHAIN=local")
		env = append(env, "PATH="+bin+string(os.PathListSeparator)+os.Getenv("PATH"))
	}
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = env
	return output(cmd)
}

// output runs a command and returns its standard output. An error includes its standard error.
func output(cmd *exec.Cmd) (string, error) {
	var stdout, stderr bytes.Buffer
	cmd.Stdout, cmd.Stderr = &stdout, &stderr
	if err := cmd.Run(); err != nil {
		return "", fmt.Errorf("%s: %w: %s", cmd, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return stdout.String(), nil
}
