//go:build linux

package process_test

import (
	"context"
	"fmt"
	"math/big"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// awaitConsumed waits until the contract shows the deposits so far as consumed, as the page asks before a sweep.
func (c *cluster) awaitConsumed() {
	c.t.Helper()
	closed := c.state().InboxLength
	await(c.t, "the deposits to be consumed", func(context.Context) error {
		if n := c.state().InboxConsumed; n < closed {
			return fmt.Errorf("%d of %d are", n, closed)
		}
		return nil
	})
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
	c.awaitConsumed()
	to := command.Address{0xbe, 0xef}
	s, err := l.client.OpenSession(c.t.Context(), "trader")
	must(c.t, err)
	for _, t := range []command.Transition{
		{Kind: command.CreateMarket, Market: 100, Asset: 100, Quote: quoteAsset, Tick: 1e9, Lot: 1},
		{Kind: command.Place, Market: 100, Account: account, Side: command.Ask, Price: 1e9, Size: 300},
		{Kind: command.UpdateMarket, Market: 100, Status: command.Halted, Explicit: true},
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
	page := runbook(t, "contract-migration.md", 6)
	c, l := finalizedCluster(t)
	exchange := checkModel(t, c.anchoredChain(), l.histories())
	c.depositAndWithdraw(l)
	const at = " --config cluster/node1/holdfast.yaml --endpoints 127.0.0.1:7101"
	c.runBlock([]string{
		"holdfast account open 77777 " + c.key("leaver", 5) + " --endpoints 127.0.0.1:7101",
		"holdfast account transfer 95 --asset 100 --from 4294967296 --to 77777 --endpoints 127.0.0.1:7101",
		"holdfast config set risk.daily_withdrawals.100 10 --endpoints 127.0.0.1:7101",
		"holdfast config set core.required false --endpoints 127.0.0.1:7101",
	})
	_, err := c.client.Lead(t.Context(), &pb.LeadRequest{
		Holder: "core", Mode: pb.CoreMode_CORE_MODE_CHECKED, DurationMs: 600_000, Protocol: 2,
	})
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
	page := runbook(t, "contract-migration.md", 6)
	halt, export, sweep, begin, after := page[3], page[4], page[5], page[1], page[2]
	c, l := finalizedCluster(t)
	exchange := checkModel(t, c.anchoredChain(), l.histories())
	payee := c.depositAndWithdraw(l)
	export[1] += " --force" // unlike a cluster of program 1, this one has a contract that can be frozen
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

// An exchange in production's layout moves to a new contract while a user keeps forcing exits. In the end both contracts
// are empty, and every user has its money.
func TestContractMigrationOfAnExchange(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "contract-migration.md", 6)
	old := openExchange(rehearse(t, options{}))
	old.key("treasury", newKey)
	for asset := range old.tokens {
		old.runBlock([]string{fmt.Sprintf("holdfast contract deposits close --asset %d --key-file keys/owner", asset)})
	}
	old.awaitConsumed()
	old.takesNoOrders.Store(true)
	old.operate(fmt.Sprint("config unset risk.daily_withdrawals.", quoteToken))
	old.operate("config set core.required false")
	old.runBlock([]string{page[0][0] + asSequencer, page[0][1]})
	old.stopUsers()
	old.saving.Wait()
	old.empty()
	for _, r := range old.replicas {
		old.stop(r)
		r.process = nil // for good
	}
	old.runBlock([]string{"mv cluster old"})

	c := &cluster{t: t, dir: old.dir, l1: old.l1}
	next := &exchange{
		rehearsal: c.rehearse(options{init: []string{"--book", "book.txt"}}), users: old.users, tokens: old.tokens, rounds: old.rounds,
	}
	for asset, token := range next.tokens {
		next.runBlock(adapted(c.replicas[0], page[2][1:5], "next/", "cluster/", "--asset 100", fmt.Sprint("--asset ", asset),
			"eth --scale 9", fmt.Sprintf("%#x --scale 0", token)))
		for _, user := range next.users {
			must(t, next.contract.Approve(t.Context(), user, token, big.NewInt(wealth)))
		}
	}
	next.runBlock(page[2][5:])
	next.begin("--book", "book.txt")
	next.conclude()
}
