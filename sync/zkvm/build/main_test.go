package main

import (
	"errors"
	"go/parser"
	"go/token"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// An unreleased program follows the source. Its bytes can be compared only with the Go version that built them.
func TestCommittedGuestIsWhatTheSourceGives(t *testing.T) {
	for _, a := range artifacts {
		t.Run(string(a.artifact), func(t *testing.T) {
			committed := manifestIn(t, "..", a.artifact, zkvm.NewestVersion)
			switch {
			case committed.Commit != "":
				t.Skip("the newest version is released, so the source is compared with it by results")
			case runtime.Version() != goVersion:
				t.Skipf("the guest needs %s, and this is %s", goVersion, runtime.Version())
			}
			program, err := a.compile(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			built, err := describe(t.Context(), program, zkvm.NewestVersion)
			if err != nil {
				t.Fatal(err)
			}
			if built.ID, built.Key = committed.ID, committed.Key; built != committed {
				t.Fatalf("the source gives %+v, committed is %+v: run `go generate ./sync/zkvm`", built, committed)
			}
		})
	}
}

func manifestIn(t *testing.T, root string, a zkvm.Artifact, version uint32) zkvm.Manifest {
	t.Helper()
	m, err := readManifest(root, a, version)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

func TestGenerateRefusesAReleasedVersion(t *testing.T) {
	root := t.TempDir()
	if err := generate(t.Context(), root, 1, io.Discard); !errors.Is(err, errReleased) {
		t.Errorf("generate: %v", err)
	}
	if written, err := os.ReadDir(root); err != nil || len(written) != 0 {
		t.Errorf("wrote %v, %v", written, err)
	}
}

// Today's source builds as the next version, into the files that package zkvm embeds and reads.
func TestGenerateWritesTheArtifacts(t *testing.T) {
	if testing.Short() {
		t.Skip("it compiles the guest twice")
	}
	const next = zkvm.NewestVersion + 1
	root := t.TempDir()
	var out strings.Builder
	if err := generate(t.Context(), root, next, &out); err != nil {
		t.Fatal(err)
	}
	for _, a := range artifacts {
		m := manifestIn(t, root, a.artifact, next)
		packed, err := os.ReadFile(filepath.Join(programDir(root, next), a.artifact.Packed()))
		if err != nil || len(packed) == 0 || m.Bytes <= len(packed) {
			t.Fatalf("%s: %d bytes packed, manifest %+v, %v", a.artifact, len(packed), m, err)
		}
		if m.Version != next || m.Commit != "" || (m.ID == m.SHA256) != (a.artifact == zkvm.Wasm) {
			t.Fatalf("%s: %+v is not the manifest of a new, unreleased version", a.artifact, m)
		}
		if !strings.Contains(out.String(), m.SHA256) {
			t.Fatalf("%s: printed %q", a.artifact, out.String())
		}
	}
}

// A version that is built again keeps its id, and its key while the executable is the same.
func TestIdentifyKeepsIDAndKey(t *testing.T) {
	for _, a := range artifacts {
		want := manifestIn(t, "..", a.artifact, 1)
		got := zkvm.Manifest{SHA256: want.SHA256, Version: 1}
		err := identify(t.Context(), a.artifact, nil, &got, io.Discard)
		if err != nil || got.ID != want.ID || got.Key != want.Key {
			t.Errorf("%s: %+v has lost the id or the key of %+v: %v", a.artifact, got, want, err)
		}
	}
}

// The guest stays free of anything that linux/mipsle, which provers execute, could not do.
func TestGuestBuildsForMIPSProvers(t *testing.T) {
	mipsle := target{env: []string{"GOOS=linux", "GOARCH=mipsle", "GOMIPS=softfloat"}, flags: []string{"-ldflags=-s -w -buildid="}}
	program, err := build(t.Context(), mipsle)
	if err != nil {
		t.Fatal(err)
	}
	if len(program) < 4 || string(program[:4]) != "\x7fELF" {
		t.Fatal("not an executable")
	}
}

// The guest imports pure packages only: no time, randomness, goroutines, I/O or logging.
func TestGuestImportsPurePackagesOnly(t *testing.T) {
	const module = "github.com/holdfast-rollup/holdfast/"
	allowed := []string{
		"bytes", "crypto/sha256", "encoding/binary", "errors", "fmt",
		module + "fsm/batch", module + "fsm/command", module + "fsm/state", module + "fsm/tree",
	}
	files, err := filepath.Glob("../guest/*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			path, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				t.Fatal(err)
			}
			if !slices.Contains(allowed, path) {
				t.Errorf("%s imports %s", name, path)
			}
		}
	}
}
