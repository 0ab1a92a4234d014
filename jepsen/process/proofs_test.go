//go:build linux

package process_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/specimen"
)

// By runbooks/proofs.md a running cluster goes from execution to a rehearsal of SP1 and back, and loses nothing.
// The dry runs need HOLDFAST_PROVER_SP1. A test cannot make Groth16 proofs of SP1, so development proofs show that a proof
// ends a batch's wait in a rehearsal.
func TestProofsAndBack(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "proofs.md", 6)
	dry, check, waiting, back, demand := page[0], page[1], page[2], page[4], page[5]
	key, err := zkvm.SP1Key(zkvm.ProgramVersion)
	must(t, err)
	names := []string{"KEY", key, "/etc/holdfast/groth16_vk.bin", filepath.Join(specimen.Directory(t), "sp1_v6.1.0_groth16_vk.hex")}
	c, l := finalizedCluster(t)
	w := newWriter(c, l)
	c.expectOutput(dry[0], `"sp1_key": "`+key)
	c.expectOutput(dry[1], "execution at 0x")
	c.runBlock(dry[2:])

	reconfigure := c.reconfigurer(w)
	text := pageText(t, "proofs.md")
	keys := regexp.MustCompile("(?s)```yaml\nzkvm:\n(.*?)```").FindStringSubmatch(text)[1]
	reconfigure(strings.NewReplacer(names...).Replace(keys))
	c.runBlock(check)
	c.awaitUnproved(w)
	c.expectOutput(waiting[0], "sp1")
	if out := c.runBlock([]string{c.commandLine("status")}); strings.Contains(out, "names no key") {
		t.Errorf("the rehearsal can prove nothing:\n%s", out)
	}
	if prover := os.Getenv("HOLDFAST_PROVER_SP1"); prover != "" {
		t.Setenv("PATH", filepath.Dir(prover)+":"+os.Getenv("PATH"))
		execute := exec.CommandContext(t.Context(), "sh", "-ec",
			regexp.MustCompile(`(?m)^prover-sp1 .*`).FindString(text))
		execute.Dir = c.dir
		if out, failed := execute.CombinedOutput(); failed != nil || !strings.Contains(string(out), "public_values") {
			t.Errorf("%s: %v\n%s", execute, failed, out)
		}
		c.expectOutput(waiting[1], "units of prover gas")
	}

	const lease = 2 * time.Second
	reconfigure(fmt.Sprintf("  proofs: development\n  rehearsal: true\n  lease: %v\n", lease))
	stuck := c.awaitUnproved(w)
	time.Sleep(lease) // for so long the new leader keeps the oldest jobs back, and would hand out a later one
	c.runBlock([]string{"holdfast proof worker --prover development --jobs 1 --endpoints " + c.awaitLeader().rpc})
	await(t, "the proved batch to be verified on L1", func(ctx context.Context) error {
		s, failed := c.status(ctx, c.replicas[0])
		if proven := s.GetHeads().GetProven(); failed == nil && proven != stuck+1 {
			return fmt.Errorf("the proven head is %d, and was %d before one proof", proven, stuck)
		}
		return failed
	})

	reconfigure("")
	c.runBlock(back)
	c.awaitDrained()
	c.checkReceipts(c.anchoredChain(), l.histories())

	c.key("submitter", 3)
	c.key("prover", 4)
	demand = adapted(c.replicas[0], demand, append(names, "http://127.0.0.1:8545", c.l1.URL(), "7000", strconv.Itoa(freePorts(t)))...)
	c.runBlock(demand[:1])
	c.expectOutput(demand[1], "the key for SP1, with selector 0x4388a21c")
	rehearsing := run(t, binary(t), filepath.Join(c.dir, "next.txt"), []string{"HOLDFAST_ZKVM_REHEARSAL=true", "HOLDFAST_ZKVM_CACHE_DIR=" + guestCache()},
		"node", "--config", filepath.Join(c.dir, "next", "node1", "holdfast.yaml"))
	defer func() { _ = rehearsing.Signal(syscall.SIGKILL) }()
	await(t, "a rehearsal to be refused under a contract that demands proofs", func(context.Context) error {
		if log, _ := os.ReadFile(filepath.Join(c.dir, "next.txt")); rehearsing.Running() || !strings.Contains(string(log), "zkvm.rehearsal is only for") {
			return fmt.Errorf("the node logged: %s", log)
		}
		return nil
	})
}

// reconfigurer returns a function that restarts each replica with its present configuration and more keys in its
// section zkvm. An order is accepted while each replica is down.
func (c *cluster) reconfigurer(w *writer) func(keys string) {
	c.t.Helper()
	present := map[string][]byte{}
	for _, r := range c.replicas {
		text, err := os.ReadFile(r.config)
		must(c.t, err)
		present[r.config] = text
	}
	return func(keys string) {
		leader := c.awaitLeader()
		for _, r := range append(c.followersOf(leader), leader) {
			before, after, _ := strings.Cut(string(present[r.config]), "\nzkvm:\n")
			must(c.t, os.WriteFile(r.config, []byte(before+"\nzkvm:\n"+keys+after), 0o600))
			c.stop(r)
			w.write(c.t)
			c.start(r)
			c.awaitCaughtUp()
		}
	}
}

// awaitUnproved writes until L1 has three further batches while the proven head stands still, and returns the proven head.
func (c *cluster) awaitUnproved(w *writer) (proven uint64) {
	c.t.Helper()
	var committed uint64 // when the proven head last moved
	await(c.t, "batches to wait for proofs", func(ctx context.Context) error {
		s, err := c.status(ctx, c.replicas[0])
		if err != nil {
			return err
		}
		h := s.GetHeads()
		if committed == 0 || h.GetProven() != proven {
			proven, committed = h.GetProven(), h.GetCommitted()
		}
		if h.GetCommitted() < committed+3 {
			if h.GetCommitted() == h.GetSealed() && s.GetOpenBatch().GetTransitions() == 0 {
				w.write(c.t)
			}
			return fmt.Errorf("the heads are %v", h)
		}
		return nil
	})
	return proven
}
