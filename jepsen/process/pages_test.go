//go:build linux

package process_test

// The tests of procedures read today's pages, or those of the previous release. They always run today's binary.

import (
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

// release is the commit whose pages and examples are run, as the changelog names it; empty for the working tree.
var release = os.Getenv("HOLDFAST_RELEASE")

// git runs git at the repository's top level, and returns its output.
func git(t *testing.T, args ...string) string {
	t.Helper()
	var stderr strings.Builder
	cmd := exec.CommandContext(t.Context(), "git", args...)
	cmd.Dir, cmd.Stderr = "../..", &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, &stderr)
	}
	return string(out)
}

// checkOut returns a temporary checkout of a commit.
func checkOut(t *testing.T, commit string) string {
	t.Helper()
	dir := t.TempDir()
	git(t, "clone", "--quiet", "--shared", "--no-checkout", ".", dir)
	git(t, "-C", dir, "checkout", "--quiet", "--detach", commit)
	return dir
}

// pageText returns a page, whose path begins at the runbooks.
func pageText(t *testing.T, page string) string {
	t.Helper()
	name := path.Join("deploy/manual/runbooks", page)
	if release == "" {
		return source(t, name)
	}
	return git(t, "show", release+":"+name)
}
