//go:build linux

package process_test

// The tests of procedures read today's pages, or those of the previous release after the changelog's
// upgrade steps. They always run today's binary.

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
	text, changelog := git(t, "show", release+":"+name), source(t, "CHANGELOG.md")
	for _, step := range pageSteps[path.Base(name)] {
		if !strings.Contains(text, step.was) || !strings.Contains(changelog, step.announced) {
			t.Fatalf("%s lacks %q, or the changelog lacks %q", name, step.was, step.announced)
		}
		text = strings.ReplaceAll(text, step.was, step.now)
	}
	return text
}

// pageStep is what a reader of the changelog changes in a page of the previous release.
type pageStep struct{ announced, was, now string }

const (
	closedStart  = "cluster resume --scope all --cause recovered"
	openDeposits = "the owner runs `contract deposits open`"
)

// pageSteps has the steps by the page's name. Everything else must work as it was written.
var pageSteps = map[string][]pageStep{
	"lost-cluster.md":   {{closedStart, "--wait 5m\n", "--wait 5m\nholdfast " + closedStart + " --reason checked\n"}},
	"disputed-roots.md": {{closedStart, "--cause held_back --reason", "--cause held_back,recovered --reason"}},
	"bootstrap-book.md": {{openDeposits, "--key-file keys/treasury\n", "--key-file keys/treasury\n" +
		"holdfast contract deposits open --asset 1 --config cluster/node1/holdfast.yaml --key-file keys/owner\n"}},
	"contract-migration.md": {{openDeposits, "--key-file keys/treasury\n", "--key-file keys/treasury\n" +
		"holdfast contract deposits open --asset 100 --config next/node1/holdfast.yaml --key-file keys/owner\n"}},
	"published-checkpoints.md": {{"Remove the timer", "```sh\nholdfast backup checkpoint publish " +
		"--config cluster/node1/holdfast.yaml --key-file keys/publisher --within 10d\n```", ""}},
	"devnet.md": {{"`--type market` for a market order", "place buy 0.01ETH", "place buy --type market 0.01ETH"}},
	"break-and-repair.md": {{
		"`cluster resume --cause` prints", "anchoring is no longer halted for the cause core_dispute", "anchoring is resumed",
	}, {"give the resume that follows `--scope all`", "resume --scope anchoring --cause core_dispute", "resume --scope all --cause core_dispute"}},
}
