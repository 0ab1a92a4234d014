//go:build linux

package process_test

// These tests run a runbook's commands as they stand, with the test's own addresses. The test itself does the steps that a
// page gives in words, such as stopping a node.

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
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

// By runbooks/lost-quorum.md the cluster is recovered from one survivor, under a new lineage and with all its
// transitions.
func TestLostQuorum(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "lost-quorum.md", 4)
	c, l := finalizedCluster(t)
	w := newWriter(c, l)
	w.write(t) // acknowledged, and not on L1 yet
	c.awaitCaughtUp()
	survivor := c.replicas[0]
	c.killAndWipe(c.replicas[1])
	c.killAndWipe(c.replicas[2])
	c.stop(survivor)
	for _, commands := range page {
		c.runBlock(commands)
	}
	c.checkRecovered(l)
}

// By runbooks/lost-cluster.md a lost cluster comes back from L1 and DA, under a new lineage and with every anchored
// transition.
func TestLostCluster(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "lost-cluster.md", 4)
	c, l := finalizedCluster(t)
	for _, r := range c.replicas {
		c.killAndWipe(r)
	}
	for _, commands := range page {
		c.runBlock(commands)
	}
	c.checkRecovered(l)
}

// damageLog flips a bit in the first entry of the replica's log, which has the members' addresses.
func (r *replica) damageLog(t *testing.T) {
	t.Helper()
	segments, err := filepath.Glob(filepath.Join(r.dir, "data", "*", "*.wal"))
	if err != nil || len(segments) == 0 {
		t.Fatalf("found the log's files %v: %v", segments, err)
	}
	b, err := os.ReadFile(segments[0])
	must(t, err)
	at := bytes.Index(b, []byte("127.0.0.1:"))
	if at < 0 {
		t.Fatalf("%s has no address", segments[0])
	}
	b[at] ^= 0x10
	must(t, os.WriteFile(segments[0], b, 0o600))
}

// By runbooks/corrupted-node.md a damaged log is reported, and the node comes back under load. Nothing acknowledged
// is lost (invariant 6).
func TestCorruptedNode(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "corrupted-node.md", 4)
	look, others, start, after := page[0], page[1], page[2], page[3]
	c, l := underLoad(t, options{})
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
	c.conclude(l)
}

// By runbooks/l1-migration.md the nodes go over to another endpoint under load, and do
// without the old one afterwards.
func TestL1Migration(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "l1-migration.md", 4)
	before, configure, healthy, after := page[0], page[1], page[2], page[3]
	if before030() { // those pages lack the quotes around sed's script
		configure[0] = regexp.MustCompile(`s\|\S+`).ReplaceAllString(configure[0], "'$0'")
	}
	chain := startL1(t, blockInterval)
	target, err := url.Parse(chain.URL())
	must(t, err)
	old, next := httptest.NewServer(httputil.NewSingleHostReverseProxy(target)), httptest.NewServer(httputil.NewSingleHostReverseProxy(target))
	defer next.Close()
	defer old.Close()
	c := newCluster(t, options{chain: chain, l1: old.URL})
	address := c.contract.Address()
	names := []string{
		"http://127.0.0.1:8545", old.URL, "http://127.0.0.1:9545", next.URL,
		"0x00000000000000000000000000000000000000cc", "0x" + hex.EncodeToString(address[:]),
	}
	l := newLoad(c, 1)
	l.awaitProgress()
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before, names...))
	c.runBlock(adapted(leader, configure, names...))
	c.restartEach(l, leader, rollingPage(t)[1], healthy, binary(t))
	old.Close() // and every connection to it
	c.awaitCommit()
	c.runBlock(adapted(leader, after, names...))
	c.conclude(l)
}

// depositAndWithdraw leaves 1,000 units of ether in the contract, whose deposits it closes: 5 in an unclaimed withdrawal, 300 in
// an order of a halted market, and the rest available. It returns a reader of the payee's balance in wei.
func (c *cluster) depositAndWithdraw(l *load) (payee func() (int64, error)) {
	c.t.Helper()
	const at, account = " --config cluster/node1/holdfast.yaml --endpoints 127.0.0.1:7101", 1 << 32
	c.key("owner", 2)
	c.key("trader", 3)
	c.key("treasury", 4)
	c.runBlock([]string{
		"holdfast market asset register --asset 100 --token eth --decimals 9 --endpoints 127.0.0.1:7101",
		"holdfast contract list-token --asset 100 --token eth --scale 9 --key-file keys/owner" + at,
		"holdfast deposit 1000 --asset 100 --key-file keys/trader --wait-account 2m" + at,
		"holdfast contract deposits close --asset 100 --key-file keys/owner" + at,
	})
	to := command.Address{0xbe, 0xef}
	s, err := l.client.OpenSession(c.t.Context(), "trader")
	must(c.t, err)
	for _, t := range []command.Transition{
		{Kind: command.CreateMarket, Market: 100, Asset: 100, Quote: quoteAsset, Tick: 1e9, Lot: 1},
		{Kind: command.Place, Market: 100, Account: account, Side: command.Ask, Price: 1e9, Size: 300},
		{Kind: command.UpdateMarket, Market: 100, Status: command.Halted},
		{Kind: command.Withdraw, Account: account, Asset: 100, Amount: 5, Address: to},
	} {
		if r, failed := s.Submit(c.t.Context(), t); failed != nil || r.GetCode() != 0 {
			c.t.Fatalf("%+v: %v, %v", t, r, failed)
		}
	}
	return func() (int64, error) {
		l1, err := layer1.NewClient(layer1.ClientConfig{
			Endpoints: []string{c.l1.URL()}, ChainID: c.l1.ChainID(), Timeout: time.Minute,
		})
		if err != nil {
			return 0, err
		}
		defer l1.Close()
		wei, err := l1.Balance(c.t.Context(), to, layer1.Latest)
		if err != nil {
			return 0, err
		}
		return wei.Int64(), nil
	}
}

// By runbooks/contract-migration.md one command moves the tokens and writes the book, under a sequencer's lease and during
// a forced exit. A withdrawal limit interrupts it.
func TestContractMigrationByOneCommand(t *testing.T) {
	skipWithoutRunbooks(t)
	if release != "" {
		t.Skip("no release has this form yet")
	}
	page := runbook(t, "contract-migration.md", 6)
	c, l := finalizedCluster(t)
	exchange := checkModel(t, c.anchoredChain(), l.histories())
	c.depositAndWithdraw(l)
	const at = " --config cluster/node1/holdfast.yaml --endpoints 127.0.0.1:7101"
	c.runBlock([]string{
		"holdfast account open 77777 " + c.key("leaver", 5) + " --endpoints 127.0.0.1:7101",
		"holdfast account transfer 95 --asset 100 --from 4294967296 --to 77777 --endpoints 127.0.0.1:7101",
		"holdfast config set risk.daily_withdrawals.100 10 --endpoints 127.0.0.1:7101",
	})
	_, err := c.client.Lead(t.Context(), &pb.LeadRequest{Holder: "core", Mode: pb.CoreMode_CORE_MODE_CHECKED, DurationMs: 600_000})
	must(t, err)
	c.runBlock([]string{"holdfast exit request --account 77777 --asset 100 --key-file keys/leaver" + at})
	if out, failed := c.runLine(page[0][0]); failed == nil || !strings.Contains(out, "run this again") {
		t.Fatalf("under a withdrawal limit: %v: %s", failed, out)
	}
	if out, failed := c.runLine(strings.Replace(page[0][0], "treasury", "trader", 1)); !strings.Contains(out, "sign with "+devAddress(4)) {
		t.Errorf("by another account: %v: %s", failed, out)
	}
	c.operate("config unset risk.daily_withdrawals.100")
	out := c.runBlock(page[0])
	c.expectOutput(page[0][0], "swept") // a further run takes nothing more
	old, err := c.contract.Token(t.Context(), 100, layer1.Latest)
	must(t, err)
	next := c.succeed(page[1], page[2])
	moved, err := next.contract.Token(t.Context(), 100, layer1.Latest)
	// The exit came before the transfer of that balance, or after it. 5 units are an unclaimed withdrawal.
	if must(t, err); moved.Held != 900 && moved.Held != 995 || moved.Held+old.Held != 1000 {
		t.Errorf("the old contract holds %d units, and the new one %d:\n%s", old.Held, moved.Held, out)
	}
	next.expectOutput("grep -c '^order,100,4294967296,ask,' book.txt", "1")
	next.checkBooks(exchange, l)
	next.checkConsistent()
}

// With an exported book too, a new cluster under a new contract continues the old cluster's order book, with every market
// unchanged. The tokens move to the new contract, and no withdrawal stays unpaid in the old one.
func TestContractMigration(t *testing.T) {
	skipWithoutRunbooks(t)
	if before030() {
		t.Skip("TestContractMigrationWithoutASweep runs this release's page")
	}
	page := commandBlocks(t, "contract-migration.md")
	if release == "" {
		page = slices.Concat(page[3:], page[1:3])
	}
	halt, export, sweep, begin, after := page[0], page[1], page[2], page[3], page[4]
	c, l := finalizedCluster(t)
	exchange := checkModel(t, c.anchoredChain(), l.histories())
	payee := c.depositAndWithdraw(l)
	c.exportBook(halt, export)
	c.expectOutput(strings.Replace(export[1], "book.txt", "again.txt", 1), "5 units of asset 100 are unclaimed")
	c.runBlock(sweep)
	c.expectOutput(sweep[1], "995 units swept, 0 left") // a second run takes nothing more
	if paid, failed := payee(); failed != nil || paid != 5e9 {
		t.Errorf("the unclaimed withdrawal paid %d wei, %v", paid, failed)
	}
	next := c.succeed(begin, after)
	if token, failed := next.contract.Token(t.Context(), 100, layer1.Latest); failed != nil || token.Held != 995 {
		t.Errorf("the new contract holds %d of 995 units, %v", token.Held, failed)
	}
	out, err := next.runLine(strings.ReplaceAll(sweep[1], "cluster/", "next/"))
	if err == nil || !strings.Contains(out, "name the old contract") {
		t.Errorf("a sweep of the new cluster: %v: %s", err, out)
	}
	next.checkBooks(exchange, l)
	w := newWriter(next, l)
	w.write(t)
	next.awaitDrained()
	next.checkRoots(next.anchoredChain())
	next.checkConsistent()
}

// exportBook runs the blocks of a migration that halt the cluster and write its book.
func (c *cluster) exportBook(halt, export []string) {
	c.t.Helper()
	c.runBlock(halt)
	out, err := c.runLine("holdfast backup checkpoint list -o json --config cluster/node1/holdfast.yaml")
	must(c.t, err)
	c.runBlock(adapted(c.replicas[0], export, "CHECKPOINT",
		regexp.MustCompile(`"name": "([^"]+)"`).FindStringSubmatch(out)[1]))
}

// succeed stops the cluster, and runs the blocks of a migration that start and check the next one.
func (c *cluster) succeed(begin, after []string) *cluster {
	c.t.Helper()
	for _, r := range c.replicas {
		c.stop(r)
		r.process = nil // for good
	}
	c.key("submitter", 0)
	c.key("prover", 1)
	next := &cluster{t: c.t, dir: c.dir, l1: c.l1}
	next.initialize("next", begin[:1], options{})
	next.runBlock(begin[1:])
	next.awaitLeader()
	next.runBlock(after)
	if next.contract.Address() == c.contract.Address() {
		c.t.Error("the contract is the old one")
	}
	return next
}
