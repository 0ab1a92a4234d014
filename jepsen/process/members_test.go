//go:build linux

package process_test

// The runbooks' own commands are run, while the flow goes on.

import (
	"bytes"
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/sync/child"
)

// A replica is killed and its disk is gone; runbooks/replace-node.md brings it back
// under load: it waits for its invitation, gets a snapshot, and votes again. Then the cluster stands on its vote. Nothing
// acknowledged is lost, and all roots are equal.
func TestReplaceAMember(t *testing.T) {
	skipWithoutRunbooks(t)
	env := []string{
		"HOLDFAST_RAFT_SNAPSHOT_ENTRIES=200", "HOLDFAST_RAFT_TRAILING_ENTRIES=50", "HOLDFAST_RAFT_SNAPSHOT_INTERVAL=500ms",
		"HOLDFAST_LOG_LEVEL=debug", // which names each snapshot
	}
	c, l := underTraffic(t, options{env: env})
	c.awaitCommit()
	leader := c.awaitLeader()
	victim, other := c.followersOf(leader)[0], c.followersOf(leader)[1]
	c.kill(victim)
	must(t, child.RemoveAll(filepath.Join(victim.dir, "data")))
	await(t, "the leader to drop the log's first entries", func(context.Context) error {
		log, err := os.ReadFile(leader.logPath())
		if err == nil && !bytes.Contains(log, []byte("snapshot complete up to")) {
			err = errors.New("no snapshot yet")
		}
		return err
	})
	for _, commands := range commandBlocks(t, "replace-node.md") {
		c.runBlock(adapted(other, commands, "node3", victim.id))
		l.awaitProgress()
	}
	if log, err := os.ReadFile(victim.logPath()); err != nil || !strings.Contains(strings.ToLower(string(log)), "installed remote snapshot") {
		t.Errorf("%s did not get a snapshot (%v)", victim.id, err)
	}
	killed(c, l, other, 0) // the load goes on with the replaced one's vote
	l.conclude()
}

// A member is replaced by a replica of another name under load; the new
// one votes before the old one goes.
func TestReplaceByAnother(t *testing.T) {
	skipWithoutRunbooks(t)
	c, l := underTraffic(t, options{env: []string{"HOLDFAST_RAFT_SNAPSHOT_ENTRIES=200", "HOLDFAST_RAFT_TRAILING_ENTRIES=50"}})
	c.awaitCommit()
	leader := c.awaitLeader()
	victim, other := c.followersOf(leader)[0], c.followersOf(leader)[1]
	replacement, address := c.replacementFor(victim)
	if len(c.dial) > 0 {
		c.runBlock([]string{"holdfast cluster tls issue --authority cluster/ca --node node4 --out cluster/node4/tls"})
	}
	c.start(replacement)
	c.runBlock([]string{"holdfast cluster members replace " + victim.id + " --with node4 --raft-address " + address + " --wait 5m"})
	c.stop(victim)
	c.mu.Lock()
	c.replicas = append(c.followersOf(victim), replacement) // all but the victim
	c.mu.Unlock()
	l.awaitProgress()
	c.runBlock([]string{"holdfast cluster members list --wait 5m"})
	killed(c, l, other, 0) // the load goes on with the new one's vote
	l.conclude()
}

// replacementFor copies a member's configuration for a replica named node4, on ports of its own. It returns that replica and
// its Raft address.
func (c *cluster) replacementFor(r *replica) (replacement *replica, address string) {
	c.t.Helper()
	replacement = &replica{id: "node4", dir: filepath.Join(filepath.Dir(r.dir), "node4"), program: r.program}
	replacement.env = append(slices.Clone(r.env), "HOLDFAST_RAFT_JOIN=true")
	replacement.config = filepath.Join(replacement.dir, filepath.Base(r.config))
	text, err := os.ReadFile(r.config)
	must(c.t, err)
	_, port, err := net.SplitHostPort(r.rpc)
	must(c.t, err)
	old, err := strconv.Atoi(port) // ends in 1, 2 or 3, as those of Raft and HTTP do
	must(c.t, err)
	next := old - old%10 + 4
	at := func(port int) string { return "127.0.0.1:" + strconv.Itoa(port) }
	address, replacement.rpc = at(next-100), at(next)
	for _, change := range [][2]string{
		{"  id: " + r.id, "  id: node4"},
		{"  bind: " + at(old-100), "  bind: " + address},
		{"  bind: " + at(old), "  bind: " + replacement.rpc},
		{"  bind: " + at(old+100), "  bind: " + at(next+100)},
		{"  peers:\n", "  peers:\n  - id: node4\n    address: " + address + "\n    rpc_address: " + replacement.rpc + "\n"},
	} {
		before := string(text)
		if text = []byte(strings.Replace(before, change[0], change[1], 1)); string(text) == before {
			c.t.Fatalf("%s has no %q", r.config, change[0])
		}
	}
	must(c.t, os.MkdirAll(replacement.dir, 0o750))
	must(c.t, os.WriteFile(replacement.config, text, 0o600))
	return replacement, address
}

// A rolling restart by runbooks/rolling-upgrade.md, the leader last, loses nothing.
func TestRollingRestart(t *testing.T) {
	skipWithoutRunbooks(t)
	c, l := underTraffic(t, options{})
	page := rollingPage(t)
	before, handOver, healthy, after := page[0], page[1], page[2], page[4]
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before))
	c.restartEach(l, leader, handOver, healthy, binary(t))
	c.runBlock(adapted(leader, after))
	l.conclude()
}

// rollingPage returns the five blocks of the runbook: before the upgrade, hand over, wait for health, activate, and
// afterwards.
func rollingPage(t *testing.T) [][]string {
	t.Helper()
	return runbook(t, "rolling-upgrade.md", 5)
}

// restartEach restarts every replica under load with a program, the leader last after it handed over, and waits after each.
func (c *cluster) restartEach(l traffic, leader *replica, handOver, healthy []string, program string) {
	c.t.Helper()
	for _, r := range append(c.followersOf(leader), leader) {
		asked := c.followersOf(r)[0]
		if r == leader {
			c.runBlock(adapted(asked, handOver, "node1", asked.id))
		}
		c.restart(l, r, program)
		c.runBlock(adapted(asked, healthy))
	}
}

// restart ends a replica as an operator does, and starts it again with a program.
func (c *cluster) restart(l traffic, r *replica, program string) {
	c.t.Helper()
	c.stop(r)
	if status := r.process.Wait(); status != 0 {
		c.t.Errorf("%s ended with status %d:\n%s", r.id, status, r.logTail())
	}
	l.awaitProgress()
	r.program = program
	c.start(r)
}

func (c *cluster) followersOf(leader *replica) []*replica {
	var out []*replica
	for _, r := range c.replicas {
		if r != leader {
			out = append(out, r)
		}
	}
	return out
}
