//go:build linux

package process_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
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
	keys := filepath.Join(c.dir, "keys")
	must(t, os.Mkdir(keys, 0o700))
	must(t, os.WriteFile(filepath.Join(keys, "passphrase"), []byte("secret"), 0o600))
	for i, name := range []string{"submitter.json", "prover.json"} {
		must(t, os.WriteFile(filepath.Join(keys, name), testdata.Keystore(embedded.DevKey(i), "secret"), 0o600))
	}
	proofKey := filepath.Join(specimen.Directory(t), "sp1_v6.1.0_groth16_vk.hex")
	if _, err = zkvm.SP1Key(zkvm.NewestVersion); errors.Is(err, zkvm.ErrNoKey) {
		proofKey += fmt.Sprintf(" --custom-prover --program %d:0x%064x", zkvm.NewestVersion, 1)
	}
	here := strings.NewReplacer(
		"a.example,b.example,c.example", "127.0.0.1", "a.example", "127.0.0.1", "s3://book", "archive",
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
	c.expectOutput(list[0], "call data")
}
