//go:build linux

package process_test

// These tests run a runbook's commands as they stand, with the test's own addresses. The test itself does the steps that a
// page gives in words, such as stopping a node.

import (
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/child"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func skipWithoutRunbooks(t *testing.T) {
	t.Helper()
	if os.Getenv("HOLDFAST_RUNBOOKS") == "" {
		t.Skip("set HOLDFAST_RUNBOOKS=1: half a minute a page")
	}
}

// killAndWipe kills a replica and deletes its data directory.
func (c *cluster) killAndWipe(r *replica) {
	c.t.Helper()
	c.kill(r)
	must(c.t, child.RemoveAll(filepath.Join(r.dir, "data")))
}

// finalizedCluster returns a cluster with a separate guardian, after a load whose transitions are all final.
func finalizedCluster(t *testing.T) (*cluster, *load) {
	t.Helper()
	c, l := underLoad(t, options{guarded: true})
	c.awaitCommit()
	l.finish()
	c.awaitDrained()
	return c, l
}

// beforeALoss returns a cluster that is about to lose replicas, and the function that checks it after the recovery. In
// production's layout the traffic goes on all the time. mayLose says that the recovery loses what L1 lacks.
func beforeALoss(t *testing.T, mayLose bool) (_ *cluster, checkRecovered func()) {
	t.Helper()
	x := openExchange(rehearse(t, options{}))
	x.mayLose = mayLose
	lost := x.state().Lineage
	return x.cluster, func() {
		if x.conclude(); x.state().Lineage == lost {
			t.Error("the contract still has the lineage that was lost")
		}
	}
}

// checkRecovered writes to a recovered cluster, and checks all transitions that were acknowledged before and after the
// recovery against L1 (invariant 9).
func (c *cluster) checkRecovered(l *load) {
	c.t.Helper()
	c.recovered = true
	w := newWriter(c, l)
	for range 20 {
		w.write(c.t)
	}
	c.awaitDrained()
	chain := c.anchoredChain()
	c.checkRoots(chain)
	c.checkReceipts(chain, l.histories())
	c.checkBooks(checkModel(c.t, chain, l.histories()), l)
	c.checkConsistent()
	first, last := chain[0].Header, chain[len(chain)-1].Header
	if first.Lineage == last.Lineage {
		c.t.Errorf("the last batch on L1, %d, is of the lineage that was lost", last.Number)
	}
}

// initialize runs a block with `holdfast init`, and makes the result the cluster of the test.
func (c *cluster) initialize(dir string, commands []string, o options) {
	c.t.Helper()
	report := initReport{base: freePorts(c.t)}
	for i := range 3 {
		report.Configs = append(report.Configs, filepath.Join(c.dir, dir, fmt.Sprintf("node%d", i+1), "holdfast.yaml"))
		report.Endpoints = append(report.Endpoints, fmt.Sprintf("127.0.0.1:%d", report.base+100+i+1))
	}
	first := &replica{rpc: report.Endpoints[0]} // nothing else of it is known before
	c.replicas = []*replica{first}
	c.runBlock(adapted(first, commands, "127.0.0.1:8545", strings.TrimPrefix(c.l1.URL(), "http://"),
		"--base-port 7000", "--base-port "+strconv.Itoa(report.base), "0x00000000000000000000000000000000000000aa", c.guardian()))
	c.replicas = nil
	config, err := os.ReadFile(report.Configs[0])
	must(c.t, err)
	report.Contract = regexp.MustCompile("0x[0-9a-f]{40}").FindString(string(config[strings.Index(string(config), "contract:"):]))
	c.adopt(report, o)
}

// By runbooks/bootstrap.md three nodes with certificates start, and their first transition becomes final on L1 and is
// recoverable.
func TestBootstrap(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "bootstrap.md", 5)
	c := &cluster{t: t, dir: workDir(t), l1: startL1(t, blockInterval)}
	c.key("submitter", 0)
	c.key("prover", 1)
	c.initialize("cluster", page[0], options{tls: true})
	for _, commands := range page[1:] {
		c.runBlock(commands)
	}
	c.awaitDrained()
	if chain := c.anchoredChain(); len(chain) == 0 || chain[0].Header.Transitions != 1 {
		t.Errorf("%d batches on L1, the first of them %+v", len(chain), chain)
	}
}

// By runbooks/bootstrap-book.md a cluster begins with an existing order book, and the contract holds the funds of its
// accounts.
func TestABookBootstrap(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "bootstrap-book.md", 3)
	begin, assets, after := page[0], page[1], page[2]
	c := &cluster{t: t, dir: workDir(t), l1: startL1(t, blockInterval)}
	c.key("submitter", 0)
	c.key("prover", 1)
	c.key("owner", 2) // the account that initialize names
	c.key("treasury", 4)
	must(t, os.WriteFile(filepath.Join(c.dir, "book.txt"), []byte("holdfast book 1\nasset,1,9,0x0000000000000000000000000000000000000000,700\n"+
		"account,7,0x0000000000000000000000000000000000000007\nbalance,7,1,700\nend,3\n"), 0o600))
	c.initialize("cluster", begin[:2], options{}) // check and init
	for _, commands := range [][]string{begin[2:], assets, after} {
		c.runBlock(commands)
	}
	if token, err := c.contract.Token(t.Context(), 1, layer1.Latest); err != nil || token.Held != 700 {
		t.Errorf("the contract holds %d of the book's 700 units, %v", token.Held, err)
	}
}

// By runbooks/lost-cluster.md the cluster is recovered from one survivor, under a new lineage and with all its
// transitions.
func TestLostQuorum(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "lost-cluster.md", 4)
	c, checkRecovered := beforeALoss(t, false)
	survivor := c.replicas[0]
	if c.awaitLeader() != survivor { // only the leader is sure to have every acknowledged transition
		c.operate("cluster leader transfer --member node1")
	}
	c.killAndWipe(c.replicas[1])
	c.killAndWipe(c.replicas[2])
	c.stop(survivor)
	for _, commands := range page {
		c.runBlock(commands)
	}
	checkRecovered()
}

// By runbooks/lost-cluster.md a lost cluster comes back from L1 and DA, under a new lineage and with every anchored
// transition.
func TestLostCluster(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "lost-cluster.md", 4)
	c, checkRecovered := beforeALoss(t, true)
	for _, r := range c.replicas {
		c.killAndWipe(r)
	}
	for _, commands := range page {
		c.runBlock(commands)
	}
	checkRecovered()
}

// By operate/backups.md a lost cluster comes back from a backup, and from the batches that were sealed since.
func TestLostClusterWithABackup(t *testing.T) {
	skipWithoutRunbooks(t)
	page, lost := commandBlocks(t, "../operate/backups.md"), runbook(t, "lost-cluster.md", 4)
	c, checkRecovered := beforeALoss(t, true)
	c.runBlock(page[0][:2])
	c.awaitCommit()
	for _, r := range c.replicas {
		c.killAndWipe(r)
	}
	c.runBlock(adapted(c.replicas[0], slices.Concat(page[0][2:], slices.Concat(lost...)),
		"restored", "recovered", "recover --config", "recover --backup monday.tar --config"))
	checkRecovered()
}

// damageLog flips a bit in an early entry of the replica's log: that of the members, or of an operator's first call.
func (r *replica) damageLog(t *testing.T) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(r.dir, "data", "*", "*.wal"))
	if err != nil || len(segments) == 0 {
		t.Fatalf("found the log's files %v: %v", segments, err)
	}
	b, err := os.ReadFile(segments[0])
	must(t, err)
	at := regexp.MustCompile(`127\.0\.0\.1:|client/operator`).FindIndex(b)
	if at == nil {
		t.Fatalf("%s has no such entry", segments[0])
	}
	b[at[0]] ^= 0x10
	must(t, os.WriteFile(segments[0], b, 0o600))
}

// By runbooks/corrupted-node.md a damaged log is reported, and the node comes back under load. Nothing acknowledged
// is lost (invariant 6).
func TestCorruptedNode(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "corrupted-node.md", 4)
	look, others, start, after := page[0], page[1], page[2], page[3]
	c, l := underTraffic(t, options{})
	c.awaitCommit()
	leader := c.awaitLeader()
	victim, other := c.followersOf(leader)[0], c.followersOf(leader)[1]
	c.stop(victim)
	victim.damageLog(t)
	names := []string{"node3", victim.id}
	out, err := c.runLine(adapted(other, look, names...)[0])
	if failed, ok := errors.AsType[*exec.ExitError](err); !ok || failed.ExitCode() != 5 || !strings.Contains(out, "damaged") {
		t.Errorf("a damaged log: %v\n%s", err, out)
	}
	for _, commands := range [][]string{others, start, after} {
		c.runBlock(adapted(other, commands, names...))
		l.awaitProgress()
	}
	killed(c, l, other, 0) // the load goes on with the vote of the one that came back
	l.conclude()
}

// By runbooks/l1-migration.md the nodes go over to another endpoint under load, and do
// without the old one afterwards.
func TestL1Migration(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "l1-migration.md", 4)
	before, configure, healthy, after := page[0], page[1], page[2], page[3]
	x := openExchange(rehearse(t, options{}))
	c, old := x.cluster, x.providers[0]
	x.providers[1].Close() // so that the quorum needs the new endpoint
	next := provider(t, c.l1)
	address := c.contract.Address()
	names := []string{
		"http://127.0.0.1:8545", old.URL, "http://127.0.0.1:9545", next.URL,
		"0x00000000000000000000000000000000000000cc", "0x" + hex.EncodeToString(address[:]),
	}
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before, names...))
	c.runBlock(adapted(leader, configure, names...))
	c.restartEach(x, leader, rollingPage(t)[1], healthy, binary(t))
	old.Close() // and every connection to it
	c.awaitCommit()
	c.runBlock(adapted(leader, after, names...))
	x.conclude()
}
