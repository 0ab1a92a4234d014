package main

import (
	"encoding/json"
	"go/parser"
	"go/token"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// The artifacts and their SHA-256 are committed; CI rebuilds and compares.
func TestCommittedGuestIsWhatTheSourceGives(t *testing.T) {
	for _, a := range artifacts {
		t.Run(string(a.artifact), func(t *testing.T) {
			committed := readManifest(t, filepath.Join("..", "program", strconv.Itoa(zkvm.ProgramVersion)), a.artifact)
			if committed.GoVersion != runtime.Version() {
				if os.Getenv("CI") == "true" {
					t.Fatalf("the committed guest was built by %s, CI has %s", committed.GoVersion, runtime.Version())
				}
				t.Skipf("the committed guest was built by %s, this is %s", committed.GoVersion, runtime.Version())
			}
			program, err := a.compile(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			built, err := describe(t.Context(), program)
			if err != nil {
				t.Fatal(err)
			}
			if built.ID, built.Key = committed.ID, committed.Key; built != committed {
				t.Fatalf("the source gives %+v, committed is %+v: run `go generate ./sync/zkvm`", built, committed)
			}
		})
	}
	for _, unpack := range []func(uint32) ([]byte, [32]byte, error){zkvm.Program, zkvm.SP1Program} {
		if _, _, err := unpack(zkvm.ProgramVersion); err != nil {
			t.Error(err)
		}
	}
}

func readManifest(t *testing.T, dir string, a zkvm.Artifact) (m zkvm.Manifest) {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(dir, a.Manifest()))
	if err != nil {
		t.Fatal(err)
	}
	if err = json.Unmarshal(b, &m); err != nil {
		t.Fatal(err)
	}
	return m
}

// generate writes the files that package zkvm embeds and reads.
func TestGenerateWritesTheArtifacts(t *testing.T) {
	if testing.Short() {
		t.Skip("it builds what TestCommittedGuestIsWhatTheSourceGives has built")
	}
	dir := filepath.Join(t.TempDir(), "program", "1")
	var out strings.Builder
	if err := generate(t.Context(), dir, &out); err != nil {
		t.Fatal(err)
	}
	for _, a := range artifacts {
		manifest := readManifest(t, dir, a.artifact)
		packed, err := os.ReadFile(filepath.Join(dir, a.artifact.Packed()))
		if err != nil || len(packed) == 0 || manifest.Bytes <= len(packed) {
			t.Fatalf("%s: %d bytes packed, manifest %+v, %v", a.artifact, len(packed), manifest, err)
		}
		if c, _ := a.artifact.ReadManifest(zkvm.ProgramVersion); manifest.ID != c.ID || manifest.SHA256 == c.SHA256 && manifest.Key != c.Key {
			t.Fatalf("%s: %+v has lost the id or the key of %+v", a.artifact, manifest, c)
		}
		if !strings.Contains(out.String(), manifest.SHA256) {
			t.Fatalf("%s: printed %q", a.artifact, out.String())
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
