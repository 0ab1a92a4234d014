//go:build linux

package process_test

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// released is the commit of the newest release.
const released = "9ea16e7"

// releasedBuild builds the release from the repository's history.
func releasedBuild(t *testing.T) string {
	t.Helper()
	src := t.TempDir()
	program := filepath.Join(src, "holdfast")
	for _, args := range [][]string{
		{"git", "clone", "--quiet", "--shared", "--no-checkout", filepath.Join("..", ".."), src},
		{"git", "-C", src, "checkout", "--quiet", "--detach", released},
		{"go", "-C", src, "build", "-buildvcs=false", "-o", program, "./cmd/holdfast"},
	} {
		if out, err := exec.CommandContext(t.Context(), args[0], args[1:]...).CombinedOutput(); err != nil {
			t.Fatalf("%v: %v\n%s", args, err, out)
		}
	}
	return program
}

// A cluster that the release made and runs goes to this build by deploy/runbooks/rolling-upgrade.md, under the load of this
// build's client. While the builds are mixed each of them leads and anchors, and a replica goes back. Nothing acknowledged is lost.
func TestRollingUpgradeFromTheRelease(t *testing.T) {
	skipWithoutRunbooks(t)
	old := releasedBuild(t)
	page := rollingPage(t)
	before, handOver, healthy, after := page[0], page[1], page[2], page[4]
	c, l := underLoad(t, options{program: old})
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before))
	lead := func(r *replica) {
		c.runBlock(adapted(r, healthy))
		c.runBlock(adapted(r, handOver, "node1", r.id))
		l.awaitProgress()
		c.awaitCommit()
	}

	first := c.followersOf(leader)[0]
	c.restart(l, first, binary(t))
	lead(first)
	if out, err := c.runLine("holdfast upgrade activate --minimum 3 --endpoints " + first.rpc); err == nil || !strings.Contains(out, "version 2") {
		t.Errorf("a minimum that two members do not have: %v\n%s", err, out)
	}
	killed(c, l, first, 0)
	c.runBlock(adapted(leader, healthy))
	c.restart(l, first, old) // it reads what this build wrote
	lead(first)

	c.restartEach(l, first, handOver, healthy, binary(t))
	c.runBlock(adapted(leader, []string{"holdfast upgrade activate --endpoints 127.0.0.1:7101"}))
	c.concludeUpgrade(l, old, adapted(leader, after))
}
