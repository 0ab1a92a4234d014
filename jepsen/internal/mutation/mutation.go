// Package mutation builds the program with a deliberate defect, without changing the checkout. The fault suites show
// with such mutants that their checks can fail.
package mutation

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// Overlay returns a file for the go command's flag -overlay, which applies edits to the source file at path. Each key
// of edits must stand once in the file, and is replaced by its value.
func Overlay(t *testing.T, path string, edits map[string]string) string {
	t.Helper()
	return write(t, map[string]string{path: edited(t, path, edits)})
}

func edited(t *testing.T, path string, edits map[string]string) string {
	t.Helper()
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
	return text
}

// write returns an overlay that gives each path a text.
func write(t *testing.T, files map[string]string) string {
	t.Helper()
	dir, replace := t.TempDir(), map[string]string{}
	for path, text := range files {
		original, err := filepath.Abs(path)
		replacement := filepath.Join(dir, fmt.Sprint(len(replace), ".go"))
		if err = errors.Join(err, os.WriteFile(replacement, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
		replace[original] = replacement
	}
	overlay := filepath.Join(dir, "overlay.json")
	index, err := json.Marshal(map[string]any{"Replace": replace})
	if err = errors.Join(err, os.WriteFile(overlay, index, 0o600)); err != nil {
		t.Fatal(err)
	}
	return overlay
}
