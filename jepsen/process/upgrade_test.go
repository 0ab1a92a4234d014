//go:build linux

package process_test

// The next build differs from this one in its version numbers and in one rule: its program credits fees to
// another account. No receipt shows that, so the models still judge the load, but every root after a trade does.

import (
	"encoding/hex"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/state" //nolint:depguard // shows that the old rules differ; no checker uses it
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

const nextProgram = zkvm.NewestVersion + 1

// nextBuild builds this source as the release after it: the state machine and the program have the next version, and
// the guest of the version before is kept next to the new one. It also runs the state machine's test of the paths that
// execute a batch again, because only this source has a rule that differs between versions.
func nextBuild(t *testing.T) string {
	t.Helper()
	src := t.TempDir()
	copySource(t, src)
	const version, fees = "const Version uint32 = %d", "e.credit(FeeAccount, m.Quote, o.fees)"
	const program = "const ProgramVersion = "
	for file, edit := range map[string][2]string{
		"fsm/version.go":             {fmt.Sprintf(version, fsm.Version), fmt.Sprintf(version, fsm.Version+1)},
		"sync/zkvm/guest/version.go": {fmt.Sprint(program, zkvm.NewestVersion), fmt.Sprint(program, nextProgram)},
		"fsm/state/match.go": {
			fees, fmt.Sprintf("if e.rules >= %d { e.credit(%d, m.Quote, o.fees) } else { %s }",
				nextProgram, probeAccount, fees),
		},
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
		{src, []string{"test", "-buildvcs=false", "-vet=off", "-run", "^TestEveryPathKeepsTheRulesOfABatch$", "./fsm"}},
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

// Invariant 13. By runbooks/rolling-upgrade.md three nodes go to the next build under load; one goes back before the
// activation. The new version can be activated only when all nodes have it, and applies from one batch on. After that the
// old build does not run. Nothing acknowledged is lost, and L1 has batches of both versions in one chain.
func TestRollingUpgrade(t *testing.T) {
	skipWithoutRunbooks(t)
	if release != "" {
		t.Skip("TestRollingUpgradeFromTheRelease runs the same page")
	}
	next := nextBuild(t)
	t.Run("rules", func(t *testing.T) { upgradeUnderLoad(t, next) })
	t.Run("exchange", func(t *testing.T) { upgradeAnExchange(t, next) })
}

// upgradeAnExchange upgrades production's layout: the replicas, and then the prover and the watcher. The new program must
// wait there for 30 days, so only the minimum version is activated.
func upgradeAnExchange(t *testing.T, next string) {
	t.Helper()
	page := rollingPage(t)
	before, handOver, healthy, use, after := page[0], page[1], page[2], page[3], page[4]
	x := openExchange(rehearse(t, options{}))
	leader := x.awaitLeader()
	x.runBlock(adapted(leader, before))
	x.restartEach(x, leader, handOver, healthy, next)
	x.install(next)
	program := fmt.Sprint("--program ", nextProgram)
	x.runBlock([]string{"holdfast contract verifier --schedule --proofs development --key-file keys/owner " + program + onL1})
	if out, err := x.runLine("holdfast cluster upgrade activate " + program); err == nil || !strings.Contains(out, "the contract verifies version") {
		t.Errorf("a program whose delay has not passed: %v\n%s", err, out)
	}
	x.runBlock(adapted(leader, slices.Delete(use, 1, 2), " --program 2", ""))
	x.concludeUpgrade(x, binary(t), adapted(leader, after))
}

// upgradeUnderLoad has the fees that the next program treats differently.
func upgradeUnderLoad(t *testing.T, next string) {
	t.Helper()
	page := rollingPage(t)
	before, handOver, healthy, use, after := page[0], page[1], page[2], page[3], page[4]
	c, l := underLoad(t, options{guarded: true})
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before))

	first := c.followersOf(leader)[0]
	c.restart(l, first, next)
	c.runBlock(adapted(leader, healthy))
	raise := fmt.Sprintf("holdfast cluster upgrade activate --minimum %d --endpoints %s", fsm.Version+1, leader.rpc)
	if out, err := c.runLine(raise); err == nil || !strings.Contains(out, fmt.Sprint("version ", fsm.Version)) {
		t.Errorf("a minimum that two members do not have: %v\n%s", err, out)
	}
	c.restart(l, first, binary(t)) // and back
	c.runBlock(adapted(leader, healthy))
	c.restartEach(l, leader, handOver, healthy, next)
	c.awaitCommit() // batches of the old version, executed by the new build

	c.activate(leader, use, nextProgram)
	c.concludeUpgrade(l, binary(t), adapted(leader, after))
	c.checkVersions(nextProgram)
	c.checkRuleChanged()
}

// activate brings a program version into use by the runbook's commands, after checking that L1 must know it first.
func (c *cluster) activate(r *replica, commands []string, version uint32) {
	c.t.Helper()
	early := fmt.Sprintf("holdfast cluster upgrade activate --program %d --endpoints %s", version, r.rpc)
	out, err := c.runLine(early)
	if err == nil || !strings.Contains(out, fmt.Sprint("no verifier of version ", version)) {
		c.t.Errorf("a program version that L1 does not verify: %v\n%s", err, out)
	}
	c.key("owner", 2) // in a guarded cluster the guardian's account is also the owner
	adapter, err := c.contract.Program(c.t.Context(), version-1)
	must(c.t, err)
	c.runBlock(adapted(r, commands,
		"0x00000000000000000000000000000000000000bb", "0x"+hex.EncodeToString(adapter.Adapter[:]),
		"--version 2", fmt.Sprint("--version ", version), "--program 2", fmt.Sprint("--program ", version)))
}

// concludeUpgrade ends a test after the new version was activated: the cluster still anchors, the old build no longer runs,
// the runbook's last commands succeed, and all checks pass.
func (c *cluster) concludeUpgrade(l traffic, old string, last []string) {
	c.t.Helper()
	l.awaitProgress()
	c.awaitCommit()
	c.refusesToRun(l, old)
	c.awaitCaughtUp()
	c.runBlock(last)
	l.conclude()
}

// refusesToRun starts a follower with a build that is too old, which must end and say why. Then it starts the follower's own
// build again.
func (c *cluster) refusesToRun(l traffic, old string) {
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

// checkVersions checks that the batches on L1 switch once to a version, from the one before it.
func (c *cluster) checkVersions(to uint32) {
	c.t.Helper()
	switched := 0
	chain := c.anchoredChain()
	for i := range chain[1:] {
		was, is := chain[i].Header.ProgramVersion, chain[i+1].Header.ProgramVersion
		if was != is {
			switched++
		}
		if is < was {
			c.t.Errorf("batch %d is of program %d after %d", chain[i+1].Header.Number, is, was)
		}
	}
	first, last := chain[0].Header, chain[len(chain)-1].Header
	if switched != 1 || first.ProgramVersion != to-1 || last.ProgramVersion != to {
		c.t.Errorf("the versions of the batches on L1 switch %d times, from %d to %d", switched, first.ProgramVersion, last.ProgramVersion)
	}
}

// checkRuleChanged replays the batches on L1 under this build's rules. That must give their roots up to the first
// fee of the next version, and another root there.
func (c *cluster) checkRuleChanged() {
	c.t.Helper()
	records := tree.New(tree.Options{})
	store := state.NewTreeStore(records, state.NewMapIndex())
	for _, a := range c.anchoredChain() {
		paid := false
		must(c.t, state.Rules(zkvm.NewestVersion).ReplayEach(store, a.Payload, func(_ int, r *state.Receipt) {
			paid = paid || slices.ContainsFunc(r.Fills, func(f state.Fill) bool { return f.MakerFee+f.TakerFee > 0 })
		}))
		changed := paid && a.Header.ProgramVersion == nextProgram
		if differs := records.Root() != a.Header.PostRoot; differs != changed {
			c.t.Fatalf("batch %d of version %d, fees paid: %v; the old rules give another root: %v",
				a.Header.Number, a.Header.ProgramVersion, paid, differs)
		}
		if changed {
			return
		}
	}
	c.t.Error("no batch of the next version has a fee, so the new rule was never used")
}
