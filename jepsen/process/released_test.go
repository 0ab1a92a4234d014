//go:build linux

package process_test

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/history"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// lastRelease is 0.5.0, the only release that may run next to this build.
const lastRelease = "e12bc50"

// releasedBuild builds the last release from the repository's history.
func releasedBuild(t *testing.T) string {
	t.Helper()
	src := checkOut(t, lastRelease)
	program := filepath.Join(src, "holdfast")
	cmd := exec.CommandContext(t.Context(), "go", "-C", src, "build", "-buildvcs=false",
		"-o", program, "./cmd/holdfast")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return program
}

// A cluster that 0.5.0 made on program 1 goes to this build by runbooks/rolling-upgrade.md, under the load of this
// build's client. While the two are mixed each of them leads and anchors, and a replica goes back. Then program
// version 2 is activated and used. At last the cluster is lost, and recovered from a history that has both versions.
// Nothing acknowledged is lost.
func TestRollingUpgradeFromTheRelease(t *testing.T) {
	skipWithoutRunbooks(t)
	old := releasedBuild(t)
	page := rollingPage(t)
	before, handOver, healthy, use, after := page[0], page[1], page[2], page[3], page[4]
	c, l := underLoad(t, options{program: old, guarded: true, init: []string{"--program", "1"}})
	c.awaitCommit()
	leader := c.awaitLeader()
	c.runBlock(adapted(leader, before))
	lead := func(r *replica) {
		c.runBlock(adapted(r, healthy))
		c.runBlock(adapted(r, handOver, "node1", r.id))
		l.awaitProgress()
		c.awaitCommit()
	}

	first := c.followersOf(leader)[0]
	c.restart(l, first, binary(t))
	lead(first)
	if out, err := c.runLine("holdfast cluster upgrade activate --minimum 6 --endpoints " + first.rpc); err == nil ||
		!strings.Contains(out, "version 5") {
		t.Errorf("a minimum that two members do not have: %v\n%s", err, out)
	}
	killed(c, l, first, 0)
	c.runBlock(adapted(leader, healthy))
	c.restart(l, first, old) // it reads what this build wrote
	lead(first)

	c.restartEach(l, first, handOver, healthy, binary(t))
	early := c.commandLine("account transfer 1 --from 1 --to 2 --asset 1")
	if out, err := c.runLine(early); err == nil || !strings.Contains(out, "needs program version 2") {
		t.Errorf("a transfer before the activation: %v\n%s", err, out)
	}
	c.activate(leader, use, 2)
	l.transfer()
	c.concludeUpgrade(l, old, adapted(leader, after))
	c.checkVersions(2)

	for _, r := range c.replicas {
		c.killAndWipe(r)
	}
	for _, commands := range runbook(t, "lost-cluster.md", 4) {
		c.runBlock(commands)
	}
	l.transfer()
	c.checkRecovered(l)
}

// In a cluster of 0.5.0 and this build, each of them leads, anchors, and resyncs the other after the loss of its disk.
func TestRollingUpgradeFromTheLastRelease(t *testing.T) {
	skipWithoutRunbooks(t)
	page := rollingPage(t)
	handOver, healthy := page[1], page[2]
	c, l := underLoad(t, options{program: releasedBuild(t)})
	c.awaitCommit()
	pair := c.followersOf(c.awaitLeader())
	c.restart(l, pair[0], binary(t))
	for i, leader := range pair {
		c.runBlock(adapted(leader, healthy))
		c.runBlock(adapted(leader, handOver, "node1", leader.id))
		c.killAndWipe(pair[1-i])
		l.awaitProgress()
		c.start(pair[1-i])
		c.awaitCommit()
		c.awaitCaughtUp()
	}
	c.runBlock(adapted(pair[1], healthy))
	killed(c, l, pair[1], 0)
	l.conclude()
}

// transfer waits for program version 2, and submits transfers between the accounts of the first flow in a new session.
// All must be accepted.
func (l *load) transfer() {
	t := l.c.t
	t.Helper()
	await(t, "program version 2", func(ctx context.Context) error {
		return l.c.client.Read(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			v, err := pb.NewUpgradeServiceClient(conn).Versions(ctx, &pb.VersionsRequest{})
			if err == nil && v.GetProgramVersion() != 2 {
				err = fmt.Errorf("batch %d has version %d", v.GetOpenBatch(), v.GetProgramVersion())
			}
			return err
		})
	})
	flow, err := workload.Generator(1, workload.Options{Accounts: accountsOfFlow, Transfers: 100})
	must(t, err)
	transfers := make([]command.Transition, 50)
	for i := range transfers {
		flow.Next(&transfers[i])
	}
	s, err := l.c.client.OpenSession(t.Context(), "transfers")
	must(t, err)
	h := &history.Session{ID: s.State().ID}
	l.others = append(l.others, h)
	must(t, h.SetUp(t.Context(), s, transfers))
}
