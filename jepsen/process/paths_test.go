//go:build linux

package process_test

// README.md and the manual have paths for a new reader. These tests, and production_test.go, run each shell block of
// them in an empty directory.

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

const repository = "../../../" // from deploy/manual/runbooks

// readerPath is runbook for a page of which no line may go untested: each block must name its language.
func readerPath(t *testing.T, page string, want int) [][]string {
	t.Helper()
	for _, b := range codeBlocks(t, repository+page) {
		if !slices.Contains([]string{"sh", "json", "yaml", "text"}, b.language) {
			t.Fatalf("%s has a block in the language %q:\n%s", page, b.language, b.text)
		}
	}
	return runbook(t, repository+page, want)
}

// startDevnet runs a page's devnet on free ports. It returns a shell with that devnet's context, and the replacements
// for the page's other lines.
func startDevnet(t *testing.T, line string) (*cluster, []string) {
	t.Helper()
	c := &cluster{t: t, dir: workDir(t)}
	line, _, _ = strings.Cut(line, "#")
	opening := c.startLine(line + " --base-port 0")(`(?s)console +(\S+).*another shell:\n +(export [^\n]+)\n`)
	c.runBlock(opening[2:])
	return c, []string{"http://127.0.0.1:7201", opening[1]}
}

// expectShown checks that the output has each line of a page's block. Numbers, durations and spacing may differ, and "…"
// stands for any text.
func expectShown(t *testing.T, shown codeBlock, output string) {
	t.Helper()
	number := regexp.MustCompile(`\d[\d.m]*s?`)
	plain := func(s string) string { return number.ReplaceAllString(strings.Join(strings.Fields(s), " "), "0") }
	for line := range strings.Lines(shown.text) {
		pattern := strings.ReplaceAll(regexp.QuoteMeta(plain(line)), "…", ".*")
		if !regexp.MustCompile(pattern).MatchString(plain(output)) {
			t.Errorf("the page shows %q, but the output is\n%s", line, output)
		}
	}
}

// The gate runs `make test`, and TestPathToTryIt runs the devnet. This test's own build stands for bin/holdfast.
func TestPathOfTheReadme(t *testing.T) {
	skipWithoutRunbooks(t)
	drill := readerPath(t, "README.md", 2)[1]
	c := &cluster{t: t, dir: workDir(t)}
	out := c.runBlock(adapted(&replica{}, drill, "bin/holdfast", "holdfast"))
	expectShown(t, codeBlocks(t, repository+"README.md")[2], out)
}

func TestPathToBreakAndRepair(t *testing.T) {
	skipWithoutRunbooks(t)
	const page = "deploy/manual/start/break-and-repair.md"
	c, names := startDevnet(t, readerPath(t, page, 5)[0][0])
	var out string
	for _, b := range codeBlocks(t, repository+page)[1:] {
		if b.language == "sh" {
			out = c.runBlock(adapted(&replica{}, b.commands(), names...))
			continue
		}
		expectShown(t, b, out)
		if head := regexp.MustCompile(`(?m)^attested +(\d+)`).FindStringSubmatch(out); head != nil {
			names = append(names, "--batch 1", "--batch "+head[1])
		}
	}
	if strings.Contains(out, " 1USDC") {
		t.Errorf("the wrong order is still in the book:\n%s", out)
	}
}

func TestPathToTryIt(t *testing.T) {
	skipWithoutRunbooks(t)
	page := readerPath(t, "deploy/manual/start/devnet.md", 4)
	c, names := startDevnet(t, strings.Replace(page[0][0], "make", "holdfast", 1)) // 0.3.0 ran it from a clone
	names = append(names, "bin/holdfast", "holdfast")
	for i, want := range []string{"paid", `"accepted"`, `"caughtUp"`} {
		if out := c.runBlock(adapted(&replica{}, page[i+1], names...)); !strings.Contains(out, want) {
			t.Errorf("%q printed no %s:\n%.2000s", page[i+1], want, out)
		}
	}
}

// Each value of a JSON block is in the output of the commands before it.
func TestPathToConnectASequencer(t *testing.T) {
	skipWithoutRunbooks(t)
	const page = "deploy/manual/integrate/sequencer.md"
	c, names := startDevnet(t, readerPath(t, page, 8)[0][0])
	names = append(names, "diff core.book", "diff core.book || [ $? = 5 ]")
	c.runBlock([]string{"holdfast batch synchronize --until sealed"}) // a reader takes longer than that
	value := regexp.MustCompile(`"\w+":(?:"[^"…]*"|\w+)`)
	var out string
	for _, b := range codeBlocks(t, repository+page)[1:] {
		if b.language == "sh" {
			out = strings.ReplaceAll(c.runBlock(adapted(&replica{}, b.commands(), names...)), " ", "")
			continue
		}
		for _, want := range value.FindAllString(b.text, -1) {
			if !strings.Contains(out, want) {
				t.Errorf("the page has %s, but the answer is\n%s", want, out)
			}
		}
	}
	if !strings.Contains(out, "0.007ETH0.006ETH") {
		t.Errorf("core diff does not name the order that differs:\n%s", out)
	}
}

// The user has money in every place when the operator disappears, and afterwards the contract holds none of it.
func TestPathToGetYourMoneyOut(t *testing.T) {
	skipWithoutRunbooks(t)
	const page, userKey = "deploy/manual/users/exits.md", 3
	blocks := slices.Concat(readerPath(t, page, 4), readerPath(t, "deploy/manual/users/watcher.md", 1))
	status, claim, request, freeze, watcher := blocks[0], blocks[1], blocks[2], blocks[3], blocks[4]
	c := newCluster(t, options{guarded: true, init: []string{"--rollup", "--exit-deadline", "1s"}})
	user := c.key("user", userKey)
	saved := strings.NewReplacer("https://YOUR-ENDPOINT", c.l1.URL(),
		"chain-id: 1", fmt.Sprint("chain-id: ", c.l1.ChainID()),
		"CONTRACT", fmt.Sprintf("%x", c.contract.Address()), "keystore: me.json, passphrase: me.txt", "file: keys/user",
		"127.0.0.1:7101", c.replicas[0].rpc).Replace(codeBlocks(t, repository+page)[0].text)
	must(t, os.WriteFile(filepath.Join(c.dir, "context.yaml"), []byte(saved), 0o600))
	const withdraw = "holdfast withdraw 100 --asset 1 --account 4294967296 --until proven --timeout 5m"
	c.runBlock(status[:1])
	c.runBlock([]string{
		"holdfast market asset register --asset 1 --token eth --decimals 9 --timeout 5m",
		"holdfast contract list-token --asset 1 --token eth --scale 9 --key-file keys/guardian",
		"holdfast deposit 1000 --asset 1 --wait-account 5m", withdraw,
	})
	c.runBlock(claim)
	c.runBlock([]string{withdraw})
	c.killAll()
	c.runBlock([]string{"holdfast deposit 50 --asset 1"})

	c.expectOutput(status[1], "800")
	c.runBlock(request)
	c.expectOutput(status[1]+" "+user+" | grep ^balance", "see the request below")
	c.repeat(freeze[0]) // until the deadline has passed
	c.runBlock(freeze[1:])
	held := fmt.Sprintf(
		`curl -s --json '{"jsonrpc":"2.0","id":1,"method":"eth_getBalance","params":["0x%x","latest"]}' %s`,
		c.contract.Address(), c.l1.URL())
	c.expectOutput(held, `"result":"0x0"`)

	base := freePorts(t)
	c.startLine(fmt.Sprintf("%s --rpc 127.0.0.1:%d --http 127.0.0.1:%d", watcher[0], base+101, base+201))
	c.repeat(fmt.Sprintf("curl -s 127.0.0.1:%d/v1/alerts | grep HoldfastContractFrozen", base+201))
}

// The test's own chain and keys stand in for anvil's.
func TestPathToOperate(t *testing.T) {
	skipWithoutRunbooks(t)
	page := slices.Concat(readerPath(t, "deploy/manual/operate/tasks.md", 4),
		readerPath(t, "deploy/manual/operate/monitoring.md", 1))
	c := &cluster{t: t, dir: workDir(t), l1: startL1(t, blockInterval)}
	setup := page[0][1:]
	for i := range 4 {
		setup[i] = strings.Replace(setup[i], strings.Fields(setup[i])[1], fmt.Sprintf("%x", embedded.DevKey(i)), 1)
	}
	c.initialize("trial", adapted(&replica{}, setup, "31337", "1337 --base-port 7000",
		"0x3c44cdddb6a900fa2b585dd299e03d12fa4293bc", devAddress(2)), options{})
	c.runBlock(page[1])
	c.awaitLeader()
	c.runBlock(page[2])
	if out := c.runBlock(page[3]); strings.Count(out, "available 300000000") < 2 {
		t.Errorf("the proofs do not show 0.3 ETH:\n%s", out)
	}
	// Doctor also finds faults of this machine.
	c.runBlock(adapted(c.replicas[0], page[4], "cluster top", "cluster top --count 1",
		"node1/holdfast.yaml", "node1/holdfast.yaml || [ $? = 1 ]"))
}
