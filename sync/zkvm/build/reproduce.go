package main

// A released program is reproduced by the generator of its own commit, so later changes to this one do not matter.

import (
	"archive/zip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// reproduceReleased checks that every released program is what its manifest's commit and Go version give.
func reproduceReleased(ctx context.Context, stdout io.Writer) error {
	for _, version := range zkvm.Versions() {
		m, err := zkvm.Wasm.ReadManifest(version)
		if err != nil {
			return err
		}
		if m.Commit == "" {
			continue
		}
		if err = reproduce(ctx, m, stdout); err != nil {
			return fmt.Errorf("reproduce program version %d: %w", version, err)
		}
	}
	return nil
}

// reproduce builds the version that m describes, and compares both of its programs with their manifests. The go command
// downloads the toolchain if the installed one is another.
func reproduce(ctx context.Context, m zkvm.Manifest, stdout io.Writer) (err error) {
	dir, err := os.MkdirTemp("", "holdfast-reproduce-")
	if err != nil {
		return fmt.Errorf("temporary directory: %w", err)
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	source := filepath.Join(dir, "source")
	if err = exportCommit(ctx, m.Commit, source); err != nil {
		return fmt.Errorf("read commit %s, which a shallow clone may lack: %w", m.Commit, err)
	}
	toolchain, err := linkToolchain(ctx, target{env: []string{"GOTOOLCHAIN=" + m.GoVersion}}, dir)
	if err != nil {
		return fmt.Errorf("get %s: %w", m.GoVersion, err)
	}
	// The generator writes under its working directory. At the top of the source no committed file can pass for its
	// output.
	if _, err = goCommand(ctx, toolchain, "-C", source, "run", "./sync/zkvm/build"); err != nil {
		return err
	}
	for _, a := range artifacts {
		want, err := a.artifact.ReadManifest(m.Version)
		if err != nil {
			return err
		}
		got, err := readManifest(source, a.artifact, m.Version)
		if err != nil {
			return err
		}
		if got.SHA256 != want.SHA256 {
			return fmt.Errorf("%s hashes to %s, released was %s", a.artifact, got.SHA256, want.SHA256)
		}
		_, err = fmt.Fprintf(stdout, "%s of version %d: %s, reproduced from %.8s with %s\n",
			a.artifact, m.Version, got.SHA256, m.Commit, got.GoVersion)
		if err != nil {
			return err
		}
	}
	return nil
}

// exportCommit writes the files of a commit of this repository into dir.
func exportCommit(ctx context.Context, commit, dir string) error {
	top, err := output(exec.CommandContext(ctx, "git", "rev-parse", "--show-toplevel"))
	if err != nil {
		return err
	}
	top = strings.TrimSpace(top)
	archive, err := output(exec.CommandContext(ctx, "git", "-C", top, "archive", "--format=zip", commit))
	if err != nil {
		return err
	}
	files, err := zip.NewReader(strings.NewReader(archive), int64(len(archive)))
	if err != nil {
		return err
	}
	return os.CopyFS(dir, files)
}

// readManifest reads a manifest that a generator wrote under root.
func readManifest(root string, a zkvm.Artifact, version uint32) (m zkvm.Manifest, err error) {
	b, err := os.ReadFile(filepath.Join(programDir(root, version), a.Manifest()))
	if err == nil {
		err = json.Unmarshal(b, &m)
	}
	return m, err
}
