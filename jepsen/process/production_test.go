//go:build linux

package process_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

// By deploy/manual/operate/production.md a cluster starts on a chain that is not for development, lacks nothing, and
// commits a batch in blobs. The replicas wait less than the page's, and the prover is a program that fails: no test can
// make its proof.
func TestGoingToProduction(t *testing.T) {
	skipWithoutRunbooks(t)
	page := readerPath(t, "deploy/manual/operate/production.md", 6)
	binary(t)
	chain, err := embedded.Start(t.Context(),
		embedded.Config{ChainID: 4242, Interval: time.Second, SafeDepth: 1, FinalizedDepth: 2})
	must(t, err)
	t.Cleanup(func() { _ = chain.Close() })
	c := &cluster{t: t, dir: workDir(t), l1: chain}
	c.writeKeystores()
	proofKey := filepath.Join(specimen.Directory(t), "sp1_v6.1.0_groth16_vk.hex")
	if _, err = zkvm.SP1Key(zkvm.NewestVersion); errors.Is(err, zkvm.ErrNoKey) {
		proofKey += fmt.Sprintf(" --custom-prover --program %d:0x%064x", zkvm.NewestVersion, 1)
	}
	here := strings.NewReplacer(
		"a.example,b.example,c.example", "127.0.0.1", "a.example", "127.0.0.1", "s3://book", "archive",
		"https://second.example", provider(t, chain).URL, "https://third.example", provider(t, chain).URL,
		"--chain-id 1 ", "--chain-id 4242 ", "http://127.0.0.1:5052", chain.BeaconURL(), "groth16_vk.bin", proofKey,
		"OWNER", devAddress(2), "GUARDIAN", devAddress(3), "--sp1", "--exec false", "--until finalized", "--until committed")
	for _, commands := range page {
		for i := range commands {
			commands[i] = here.Replace(commands[i])
		}
	}
	deploy, start, check, prove, first, list := page[0], page[1], page[2], page[3], page[4], page[5]
	c.initialize("cluster", deploy, options{tls: true, env: []string{
		"HOLDFAST_L1_COMMIT_WAIT=1s", "HOLDFAST_L1_BLOB_WAIT=2s", "HOLDFAST_ZKVM_RANGE_AGE=3s",
	}})
	c.runBlock(start)
	c.runBlock(check[:1])
	// Doctor also finds faults of this machine, and the replicas' shorter waits.
	out, _ := c.runLine(check[1] + " -o json")
	ours := regexp.MustCompile(`"part": "(l1|verifiers|payloads|production)",\s+"check": "[^"]+",\s+"state": "(\w+)"`)
	if found := fmt.Sprint(ours.FindAllString(out, -1)); strings.Contains(found, "wrong") || !strings.Contains(found, "production") {
		t.Errorf("doctor:\n%s", out)
	}
	awaitWorker := c.startLine(adapted(c.replicas[0], prove)[0])
	c.runBlock(first)
	awaitWorker("leased batch 1")
	c.expectOutput(list[0]+" || true", "L1 has verified no batch yet")
	c.expectOutput(list[0]+" --force", "call data")
}

// By deploy/manual/operate/rehearsal.md a withdrawal is paid in production's layout. The same cluster then runs an exchange,
// and gets a delayed owner and a published checkpoint by their pages. In the end it is lost, with its blobs.
func TestRehearsal(t *testing.T) {
	skipWithoutRunbooks(t)
	c := rehearse(t, options{})
	c.runBlock(c.page[withdrawalBlock])
	if token, err := c.contract.Token(t.Context(), 1, layer1.Latest); err != nil || token.Held != 600 {
		t.Fatalf("the contract holds %d units after the claim, %v", token.Held, err)
	}
	c.repeat("curl -s " + c.worker + `/metrics | grep 'holdfast_prover_events_total{event="proved"} [1-9]'`)
	c.expectOutput("holdfast doctor --production --config cluster/node1/holdfast.yaml || true", "REHEARSAL")
	c.runBlock(c.page[withdrawalBlock][4:5]) // a withdrawal that stays unclaimed
	x := openExchange(c)

	spare := func(n int) string { return fmt.Sprintf("0x%040d", n) }
	owner := c.operatorsPage("owner.md", 3,
		"SUBMITTER2", spare(6), "PROVER2", spare(7), "GUARDIAN2", spare(8), "GUARDIAN3", spare(9))
	delayed := regexp.MustCompile(`delayed owner +(0x\w+)`).FindStringSubmatch(c.runBlock(owner[0]))
	c.runBlock(adapted(c.replicas[0], slices.Concat(owner[1], owner[2]), "DELAYED", delayed[1]))
	c.repeat("holdfast cluster top --count 1 | grep -i 'Approved " + spare(9) + " as guardian'")
	x.conclude()

	c.key("publisher", newKey)
	publish, old := c.operatorsPage("published-checkpoints.md", 1), c.l1.Head().Number
	c.runBlock(publish[0])
	c.killAll()
	must(t, c.l1.ExpireBlobs(old))
	alone := fmt.Sprintf(" --endpoints= --l1 %s --contract 0x%x --beacon %s", c.l1.URL(), c.contract.Address(), c.l1.BeaconURL())
	c.runBlock([]string{"rm -r cluster", "export HOLDFAST_CONTEXT=", "holdfast claim all --key-file keys/user" + alone})
	if token, err := c.contract.Token(t.Context(), 1, layer1.Latest); err != nil || token.Held != 200 {
		t.Errorf("the contract holds %d units after the second claim, %v", token.Held, err)
	}
	c.expectOutput("holdfast exit status "+devAddress(traderKey)+alone, "only L1 and a consensus client")
}
