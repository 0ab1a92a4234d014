//go:build linux

package process_test

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	_ "github.com/holdfast-rollup/holdfast/cmd/holdfast/node" // the drivers of buckets
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

// disasters strike one exchange in turn. Its operator knows lost-cluster.md and the remedies that the cluster prints.
type disasters struct {
	*exchange
	steps   [][]string
	archive *da.Archive
}

// With blobs, a bucket and a required core, no disaster loses an order that was archived, a setting, or any money.
func TestLostInEveryWay(t *testing.T) {
	skipWithoutRunbooks(t)
	x := &disasters{exchange: openExchange(rehearse(t, options{})), steps: runbook(t, "lost-cluster.md", 4)}
	cfg, err := config.Load(config.Sources{File: x.replicas[0].config})
	must(t, err)
	x.archive, err = da.OpenArchive(t.Context(), cfg.ArchiveURL(), da.ArchiveOptions{})
	must(t, err)
	defer func() { must(t, x.archive.Close()) }()
	for i, strike := range []func(){
		x.loseArchiveThenRecovery, x.loseAllButBackup, x.loseAllAndRevert, x.loseAllAndReturn, x.loseMajority,
	} {
		t.Log("disaster", i)
		strike()
		x.operate("contract unpause --key-file keys/owner" + onL1)
		x.takesNoOrders.Store(false)
		x.awaitProgress()
		x.awaitCommit()
	}
	x.conclude()
	x.loseDeposit()
}

// outrunL1 leaves acknowledged orders that the archive has, and L1 lacks.
func (x *disasters) outrunL1() {
	x.operate("contract pause --key-file keys/guardian" + onL1)
	x.awaitProgress()
	x.takesNoOrders.Store(true)
	for range 2 { // orders may be in flight during the first
		x.operate("batch synchronize --until published --wait 5m")
	}
}

func (x *disasters) wipe(replicas ...*replica) {
	for _, r := range replicas {
		x.killAndWipe(r)
	}
}

// recover follows the page, and takes the last remedy of each halt, which keeps the batches. It returns their causes.
func (x *disasters) recover(flags string) (causes []string) {
	x.t.Log(x.runBlock([]string{x.steps[1][0] + flags}))
	x.runBlock(append(slices.Clip(x.steps[2]), x.steps[3][0]))
	for halts := x.halts(); len(halts) > 0; halts = x.halts() {
		remedies := halts[0].GetRemedies()
		if causes = append(causes, halts[0].GetCause()); len(causes) > 3 {
			x.t.Fatalf("the remedies of %v leave %v", causes, halts)
		}
		x.runBlock(remedies[len(remedies)-1].GetCommands())
	}
	return causes
}

func (x *disasters) halts() []*pb.ActiveHalt {
	var status *pb.StatusResponse
	await(x.t, "the leader's status", func(ctx context.Context) (err error) {
		status, err = client.AskAt(ctx, x.client, x.awaitLeader().rpc, pb.NewAdminServiceClient,
			pb.AdminServiceClient.Status, &pb.StatusRequest{})
		return err
	})
	return status.GetActiveHalts()
}

func (x *disasters) awaitHalt(cause string) {
	awaitEvery(x.t, time.Second, "the halt "+cause, func(context.Context) error {
		if halts := x.halts(); !slices.ContainsFunc(halts, func(h *pb.ActiveHalt) bool { return h.GetCause() == cause }) {
			return fmt.Errorf("the halts are %v", halts)
		}
		return nil
	})
}

func (x *disasters) moveDisks(from, to string) {
	for _, r := range x.replicas {
		must(x.t, os.Rename(filepath.Join(r.dir, from), filepath.Join(r.dir, to)))
	}
}

// loseAllAndReturn loses all disks. Later the old cluster runs on them once more.
func (x *disasters) loseAllAndReturn() {
	x.outrunL1()
	x.killAll()
	x.moveDisks("data", "old")
	x.recover("")
	x.killAll()
	x.moveDisks("data", "new")
	x.moveDisks("old", "data")
	x.startAll()
	x.awaitHalt("superseded")
	x.wipe(x.replicas...)
	x.moveDisks("new", "data")
	x.startAll()
}

// loseMajority leaves a survivor that lags. The others restart empty before the operator comes.
func (x *disasters) loseMajority() {
	x.kill(x.replicas[0])
	x.outrunL1()
	x.wipe(x.replicas[1:]...)
	x.startAll()
	for _, r := range x.replicas { // the dry run would lock a directory that its replica has not opened yet
		x.statusOf(r)
	}
	x.repeat(x.steps[0][0] + " | grep 'node1, node2, node3 must be stopped'")
	x.killAll()
	x.recover("")
}

func (x *disasters) objects() (names []string) {
	must(x.t, x.archive.Entries(x.t.Context(), "", func(e da.Entry) error {
		names = append(names, e.Name)
		return nil
	}))
	return names
}

func (x *disasters) loseArchive() {
	for _, name := range x.objects() {
		remove := x.archive.Remove
		if da.IsBatch(name) {
			remove = x.archive.RemoveBatches
		}
		must(x.t, remove(x.t.Context(), name))
	}
}

// loseArchiveThenRecovery waits until a lost archive has healed. Then all disks are lost, and so is the first recovery.
func (x *disasters) loseArchiveThenRecovery() {
	x.loseArchive()
	awaitEvery(x.t, time.Second, "the archive to heal", func(context.Context) error {
		names := strings.Join(x.objects(), " ")
		for _, prefix := range []string{"checkpoints/", "decisions/", "marks/"} {
			if !strings.Contains(names, prefix) {
				return errors.New("it lacks " + prefix)
			}
		}
		return nil
	})
	x.repeat("holdfast verify recoverable")
	x.outrunL1()
	x.wipe(x.replicas...)
	x.runBlock([]string{x.steps[1][0] + " --dir mislaid"})
	x.recover("")
}

func (x *disasters) loseAllButBackup() {
	x.outrunL1()
	x.operate("backup --config cluster/node1/holdfast.yaml --out monday.tar --timeout 5m")
	x.wipe(x.replicas...)
	x.loseArchive()
	x.recover(" --backup monday.tar")
}

func (x *disasters) loseAllAndRevert() {
	const prover = "contract roles" + onL1 + " --key-file keys/owner --prover "
	x.operate(prover + devAddress(traderKey))
	x.awaitInFlight()
	x.outrunL1()
	x.wipe(x.replicas...)
	x.operate(prover + devAddress(proverKey))
	x.operate(fmt.Sprintf("contract revert --from %d --key-file keys/guardian", x.state().LastVerified+1) + onL1)
	if causes := x.recover(""); !slices.Contains(causes, "held_back") {
		x.t.Errorf("reverted batches are not held back: %v", causes)
	}
}

// loseDeposit has L1 take back a final deposit. All disks survive, and have it credited.
func (x *disasters) loseDeposit() {
	before, user := x.l1.Head().Number, x.users[saver]
	_, _, err := x.contract.Deposit(x.t.Context(), user, x.tokens[baseToken], user.Address(), big.NewInt(12345))
	must(x.t, err)
	x.awaitConsumed()
	x.killAll()
	x.l1.Stall(true)
	depth := x.l1.Head().Number - before
	_, err = x.l1.Reorg(depth, int(depth)+1)
	must(x.t, err)
	x.l1.DropPending()
	x.l1.Stall(false)
	x.startAll()
	x.awaitHalt("finality_reorg")
	x.killAll()
	x.recover("")
	x.runBlock(x.steps[3][2:]) // the checks after the resume
	_, err = x.contract.Send(x.t.Context(), user, x.contract.RequestExitOrder(saver, baseToken))
	must(x.t, err)
	x.awaitConsumed() // the contract takes batches only if they have its queue
}

func (x *disasters) awaitConsumed() {
	await(x.t, "a commit of L1's whole queue", func(context.Context) error {
		if s := x.state(); s.InboxConsumed < s.InboxLength {
			return fmt.Errorf("the contract's state is %+v", s)
		}
		return nil
	})
}
