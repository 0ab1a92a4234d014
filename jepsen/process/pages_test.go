//go:build linux

package process_test

// The tests of procedures read today's pages, or those of a release. They always run today's binary.

import (
	"os"
	"os/exec"
	"path"
	"strings"
	"testing"
)

// The commits of older releases.
const release020, release030, release040 = "9ea16e7", "c4ee68f", "8b990fc"

// release is the commit whose pages and examples are run, as the changelog names it; empty for the working tree.
var release = os.Getenv("HOLDFAST_RELEASE")

func before040() bool { return release == release030 }

// formerPaths gives the paths of pages in release 0.3.0.
var formerPaths = strings.NewReplacer(
	"deploy/manual/runbooks/", "deploy/runbooks/",
	"deploy/manual/start/devnet.md", "README.md",
	"deploy/manual/operate/tasks.md", "deploy/operating.md",
	"deploy/manual/operate/production.md", "deploy/production.md",
	"deploy/manual/integrate/sequencer.md", "rpc/INTEGRATING.md",
	"deploy/manual/users/exits.md", "rpc/EXITS.md",
)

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

// released reports whether the release has a file or a directory.
func released(t *testing.T, name string) bool {
	t.Helper()
	return git(t, "ls-tree", release, name) != ""
}

// pageText returns a page, whose path begins at the runbooks. It skips the test of a runbook that the release lacks.
func pageText(t *testing.T, page string) string {
	t.Helper()
	name := path.Join("deploy/manual/runbooks", page)
	if release == "" {
		return source(t, name)
	}
	if !released(t, name) {
		name = formerPaths.Replace(name)
	}
	if path.Dir(page) == "." && released(t, path.Dir(name)) && !released(t, name) {
		t.Skipf("%s has no %s", release, name)
	}
	return git(t, "show", release+":"+name)
}
