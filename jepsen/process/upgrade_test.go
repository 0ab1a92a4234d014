//go:build linux

package process_test

// The two builds differ only in their version numbers. The test is about how a version comes into use, not about its
// features.

import (
	"encoding/hex"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// nextBuild builds this source as the release after it: the state machine and the program have the next version, the guest
// of the version before is kept beside the new one.
func nextBuild(t *testing.T) string {
	t.Helper()
	src := t.TempDir()
	copySource(t, src)
	for file, edit := range map[string][2]string{
		"fsm/version.go":             {"const Version uint32 = 2", "const Version uint32 = 3"},
		"sync/zkvm/guest/version.go": {"const ProgramVersion = 1", "const ProgramVersion = 2"},
	} {
		path := filepath.Join(src, file)
		text, err := os.ReadFile(path)
		must(t, err)
		changed := strings.Replace(string(text), edit[0], edit[1], 1)
		if changed == string(text) {
			t.Fatalf("%s has no %q", file, edit[0])
		}
		must(t, os.WriteFile(path, []byte(changed), 0o600))
	}
	next := filepath.Join(t.TempDir(), "holdfast")
	for _, step := range []struct {
		dir  string
		args []string
	}{
		{filepath.Join(src, "sync", "zkvm"), []string{"run", "-buildvcs=false", "./build"}},
		{src, []string{"build", "-buildvcs=false", "-o", next, "./cmd/holdfast"}},
	} {
		cmd := exec.CommandContext(t.Context(), "go", step.args...)
		cmd.Dir = step.dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("go %v: %v\n%s", step.args, err, out)
		}
	}
	return next
}

// copySource copies the program's source.
func copySource(t *testing.T, to string) {
	t.Helper()
	root := filepath.Join("..", "..")
	must(t, filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		rel, relErr := filepath.Rel(root, path)
		switch {
		case err != nil:
			return err
		case relErr != nil:
			return relErr
		case d.IsDir() && (strings.HasPrefix(d.Name(), ".") && rel != "." || d.Name() == "node_modules" || rel == "bin" || rel == filepath.Join("jepsen", "peers")):
			return filepath.SkipDir
		case d.IsDir():
			return os.MkdirAll(filepath.Join(to, rel), 0o750)
		case !d.Type().IsRegular():
			return nil
		}
		b, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		return os.WriteFile(filepath.Join(to, rel), b, 0o600)
	}))
}

// Invariant 13. By deploy/runbooks/rolling-upgrade.md three nodes go to the next build under load; one goes back before the
// activation. The new version can be activated only when all nodes have it, and applies from one batch on. After that the
// old build does not run. Nothing acknowledged is lost, and L1 has batches of both versions in one chain.
func TestRollingUpgrade(t *testing.T) {
	skipWithoutRunbooks(t)
	next := nextBuild(t)
	page := rollingPage(t)
	before, handOver, healthy, use, after := page[0], page[1], page[2], page[3], page[4]
	c, l := underLoad(t, options{guarded: true})
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before))

	first := c.followersOf(leader)[0]
	c.restart(l, first, next)
	c.runBlock(adapted(leader, healthy))
	if out, err := c.runLine("holdfast upgrade activate --minimum 3 --endpoints " + leader.rpc); err == nil || !strings.Contains(out, "version 2") {
		t.Errorf("a minimum that two members do not have: %v\n%s", err, out)
	}
	c.restart(l, first, binary(t)) // and back
	c.runBlock(adapted(leader, healthy))
	c.restartEach(l, leader, handOver, healthy, next)
	c.awaitCommit() // batches of the old version, executed by the new build

	if out, err := c.runLine("holdfast upgrade activate --program 2 --endpoints " + leader.rpc); err == nil || !strings.Contains(out, "no verifier of version 2") {
		t.Errorf("a program version that L1 does not verify: %v\n%s", err, out)
	}
	adapter, err := c.contract.Program(t.Context(), 1)
	must(t, err)
	verifier := "0x" + hex.EncodeToString(adapter.Adapter[:])
	c.runBlock(adapted(leader, use, "0x00000000000000000000000000000000000000bb", verifier))
	c.concludeUpgrade(l, binary(t), adapted(leader, after))
	c.checkVersions()
}

// concludeUpgrade ends a test after the new version was activated: the cluster still anchors, the old build no longer runs,
// the runbook's last commands succeed, and all checks pass.
func (c *cluster) concludeUpgrade(l *load, old string, last []string) {
	c.t.Helper()
	l.awaitProgress()
	c.awaitCommit()
	c.refusesToRun(l, old)
	c.awaitCaughtUp()
	c.runBlock(last)
	c.conclude(l)
}

// refusesToRun starts a follower with a build that is too old, which must end and say why. Then it starts the follower's own
// build again.
func (c *cluster) refusesToRun(l *load, old string) {
	c.t.Helper()
	r := c.followersOf(c.awaitLeader())[0]
	own := r.program
	c.stop(r)
	r.program = old
	c.start(r)
	if status := r.process.Wait(); status <= 0 || !strings.Contains(r.logTail(), "older than the cluster's minimum version") {
		c.t.Errorf("the old build ended with status %d:\n%s", status, r.logTail())
	}
	l.awaitProgress()
	r.program = own
	c.start(r)
}

// checkVersions checks that the batches on L1 switch once from version 1 to version 2.
func (c *cluster) checkVersions() {
	c.t.Helper()
	switched := 0
	chain := c.anchoredChain()
	for i := range chain[1:] {
		was, is := chain[i].header.ProgramVersion, chain[i+1].header.ProgramVersion
		if was != is {
			switched++
		}
		if is < was {
			c.t.Errorf("batch %d is of program %d after %d", chain[i+1].header.Number, is, was)
		}
	}
	first, last := chain[0].header, chain[len(chain)-1].header
	if switched != 1 || first.ProgramVersion != 1 || last.ProgramVersion != 2 {
		c.t.Errorf("the versions of the batches on L1 switch %d times, from %d to %d", switched, first.ProgramVersion, last.ProgramVersion)
	}
}
