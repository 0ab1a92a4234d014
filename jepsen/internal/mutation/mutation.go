// Package mutation builds the program with a deliberate defect, without changing the checkout. The fault suites show
// with such mutants that their checks can fail.
package mutation

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Overlay returns a file for the go command's flag -overlay, which applies edits to the source file at path. Each key
// of edits must stand once in the file, and is replaced by its value.
func Overlay(t *testing.T, path string, edits map[string]string) string {
	t.Helper()
	path, err := filepath.Abs(path)
	if err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	text := string(raw)
	for from, to := range edits {
		if n := strings.Count(text, from); n != 1 {
			t.Fatalf("%s has %q %d times, want once; adapt the mutant, and run it again", path, from, n)
		}
		text = strings.Replace(text, from, to, 1)
	}
	dir := t.TempDir()
	source, overlay := filepath.Join(dir, "mutant.go"), filepath.Join(dir, "overlay.json")
	replace, err := json.Marshal(map[string]any{"Replace": map[string]string{path: source}})
	err = errors.Join(err, os.WriteFile(source, []byte(text), 0o600), os.WriteFile(overlay, replace, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	return overlay
}
