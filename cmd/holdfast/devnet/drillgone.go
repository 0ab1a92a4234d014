package devnet

// In the drill operator-gone the cluster never comes back. Its traders get their money with the commands that users
// have, and the drill compares what they receive with amounts that it knows from their trades. The history begins with a
// book, and its blobs expire, so they need the checkpoint that was published on L1.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/child"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// goneDeadline is the contract's exit deadline in the drill.
const goneDeadline = 10 * time.Second

// Payout is what one party was owed of an asset when the operator was gone, and what it got, in the asset's units.
type Payout struct {
	Who      string `json:"who"`
	Asset    uint32 `json:"asset"`
	Owed     uint64 `json:"owed"`
	Received uint64 `json:"received"`
}

// goneDrill is a run of the drill.
type goneDrill struct {
	*drill
	dir      string
	contract *layer1.Contract
	tokens   map[uint32]layer1.Token
	session  *client.Session
	accounts map[party]uint64
}

// operatorGone runs the drill. A freeze is final, so it has one round.
func operatorGone(ctx context.Context, d *drill, dir string) (_ *DrillReport, err error) {
	defer func() { err = errors.Join(err, d.close()) }()
	d.run.o.Rollup, d.run.o.ExitDeadline = true, goneDeadline
	d.run.o.DA, d.run.o.core.Required, d.run.o.core.Name = da.ProviderBlob.String(), false, ""
	d.run.o.keepBlobs = true // or the checkpoint's blobs could expire before a slow machine has started the watcher
	d.round, d.began = 1, time.Now()
	g := &goneDrill{drill: d, dir: dir, accounts: map[party]uint64{}}
	for _, step := range []func(context.Context) error{
		g.startExchange, g.trade, g.forceExit, g.publish, g.leaveUnverified, g.destroy, g.startWatcher, g.freeze,
	} {
		limit, cancel := context.WithTimeout(ctx, max(d.o.Settle, startLimit))
		err = step(limit)
		if cancel(); err != nil {
			return nil, errors.Join(interrupted(ctx, err), d.replicasFailure())
		}
	}
	rep := &DrillReport{Drill: d.kind.name, Rounds: 1, Replicas: d.o.Replicas, Broken: []string{}}
	if err = g.payEverybody(ctx, rep); err != nil {
		return nil, interrupted(ctx, err)
	}
	rep.Timeline = d.timeline
	return rep, nil
}

func (d *drill) replicasFailure() error {
	if d.replicas == nil {
		return nil
	}
	return d.replicas.failure()
}

// destroy kills every replica, and removes their directories and the archive.
func (g *goneDrill) destroy(ctx context.Context) error {
	var err error
	for _, m := range g.replicas.members {
		err = errors.Join(err, g.replicas.kill(m), child.RemoveAll(m.config.Node.DataDir), os.Remove(m.path))
	}
	if err = errors.Join(err, child.RemoveAll(g.replicas.members[0].config.DA.Archive)); err != nil {
		return fmt.Errorf("destroy the cluster: %w", err)
	}
	g.event("all replicas killed; their disks, their configurations and the archive are gone")
	return g.deposit(ctx, dave, dollars, 500*dollar)
}

// startWatcher starts a watcher that knows only the L1 and the contract. It takes the ports of the first replica.
func (g *goneDrill) startWatcher(ctx context.Context) error {
	first := g.replicas.members[0].config
	dir := filepath.Join(g.dir, "watcher")
	if err := os.Mkdir(dir, 0o750); err != nil {
		return fmt.Errorf("make the watcher's directory: %w", err)
	}
	log, err := os.Create(filepath.Join(dir, logFile))
	if err != nil {
		return fmt.Errorf("open the watcher's log: %w", err)
	}
	process := exec.Command(g.o.Executable, g.onL1("exit", "watcher", "--dir", dir,
		"--beacon", g.chain.beacon, "--rpc", first.RPC.Bind, "--http", first.HTTP.Bind, "--poll", g.o.BlockTime.String())...)
	process.Stdout, process.Stderr = log, log
	child.OwnGroup(process)
	ended := make(chan error, 1)
	ctx, stopWaiting := context.WithCancel(ctx)
	defer stopWaiting()
	if err = child.Start(process, func(end error) {
		ended <- errors.Join(end, log.Close())
		stopWaiting()
	}); err != nil {
		return errors.Join(fmt.Errorf("start the watcher: %w", err), log.Close())
	}
	g.atClose(func() error {
		_ = process.Process.Signal(os.Interrupt) // it may have ended already
		if end := <-ended; end != nil {
			said, unread := os.ReadFile(log.Name()) // the drill's directory may be removed
			return errors.Join(fmt.Errorf("the watcher ended: %w; its log:\n%s", end, said), unread)
		}
		return nil
	})
	var status *pb.StatusResponse
	err = until(ctx, startLimit, func(ctx context.Context) (failed error) {
		status, failed = client.AskAt(ctx, g.client, first.RPC.Bind,
			pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
		if failed == nil && !status.GetReady() {
			failed = errors.New("the watcher has not caught up")
		}
		return failed
	})
	if err != nil {
		return err
	}
	g.event("a new watcher has the state of batch %d from L1 alone; %d batches are verified",
		status.GetHeads().GetSealed(), status.GetHeads().GetProven())
	return g.awaitAlert(ctx, "HoldfastContractChanged") // the prover's role was taken away to stop verification
}

// onL1 returns a command line with the flags that name the L1, the contract and the server.
func (g *goneDrill) onL1(args ...string) []string {
	return append(args, "--l1", g.chain.url, "--chain-id", strconv.FormatUint(g.chain.chainID, 10),
		"--contract", fmt.Sprintf("0x%x", g.chain.contract), "--endpoints", g.replicas.members[0].config.RPC.Bind,
		"--timeout", g.o.Settle.String())
}

// signed runs a command that a party signs.
func (g *goneDrill) signed(ctx context.Context, by party, args ...string) error {
	_, err := g.command(ctx, g.onL1(append(args, "--key-file", g.keyFile(by))...)...)
	return err
}

// freeze makes a request that nobody answers, and freezes the contract after its deadline.
func (g *goneDrill) freeze(ctx context.Context) error {
	if err := g.signed(ctx, alice, "exit", "request"); err != nil {
		return err
	}
	g.event("alice requested her exit on L1")
	if err := g.awaitAlert(ctx, "HoldfastExitRequestLate"); err != nil {
		return err
	}
	err := until(ctx, startLimit, func(ctx context.Context) error {
		s, failed := client.Ask(ctx, g.client, pb.NewAdminServiceClient, pb.AdminServiceClient.Status,
			&pb.StatusRequest{})
		if failed != nil {
			return failed
		}
		head, failed := g.chain.client.Block(ctx, layer1.Latest)
		if failed == nil && head.TimeMs <= s.GetContract().GetUrgentExitDeadlineMs() {
			failed = errors.New("the deadline has not passed")
		}
		return failed
	})
	if err == nil {
		err = g.signed(ctx, stranger, "exit", "freeze")
	}
	if err != nil {
		return err
	}
	g.event("the deadline passed, and a stranger froze the contract")
	return g.awaitAlert(ctx, "HoldfastContractFrozen")
}

// awaitAlert waits until the watcher raises an alert.
func (g *goneDrill) awaitAlert(ctx context.Context, name string) error {
	err := until(ctx, startLimit, func(ctx context.Context) error {
		resp, failed := client.AskAt(ctx, g.client, g.replicas.members[0].config.RPC.Bind,
			pb.NewAlertServiceClient, pb.AlertServiceClient.ListAlerts, &pb.ListAlertsRequest{})
		if failed == nil &&
			!slices.ContainsFunc(resp.GetAlerts(), func(a *pb.Alert) bool { return a.GetName() == name }) {
			failed = fmt.Errorf("the watcher does not raise %s", name)
		}
		return failed
	})
	if err == nil {
		g.event("the watcher raises %s", name)
	}
	return err
}

// payEverybody has everybody paid, and compares the payments and the contract's remainder with what they must be.
func (g *goneDrill) payEverybody(ctx context.Context, rep *DrillReport) error {
	for _, p := range []party{alice, bob, carol, dave, treasury} {
		before, err := g.holdings(ctx, embedded.DevAddress(int(p)))
		if err != nil {
			return err
		}
		if err = g.pay(ctx, p); err != nil {
			return err
		}
		after, err := g.holdings(ctx, embedded.DevAddress(int(p)))
		if err != nil {
			return err
		}
		for _, asset := range []uint32{ether, dollars} {
			got, token := new(big.Int).Sub(after[asset], before[asset]), g.tokens[asset]
			x := Payout{
				Who: p.String(), Asset: asset, Owed: owed[p][asset],
				Received: new(big.Int).Div(got, token.Unit).Uint64(),
			}
			if rep.Payouts = append(rep.Payouts, x); got.Cmp(token.Amount(x.Owed)) != 0 {
				rep.Broken = append(rep.Broken,
					fmt.Sprintf("%s was owed %d of asset %d, and got %d", p, x.Owed, asset, x.Received))
			}
		}
	}
	left, err := g.holdings(ctx, g.chain.contract)
	for asset, amount := range left {
		if amount.Sign() != 0 {
			rep.Broken = append(rep.Broken, fmt.Sprintf("the contract still has %s of asset %d", amount, asset))
		}
	}
	rep.Audited = fmt.Sprintf("the L1 balances of %d addresses and of the contract, "+
		"which has %s wei and %s of the token left",
		len(owed), left[ether], left[dollars])
	return err
}

// pay runs the commands for what `exit status` finds of a party. The stranger pays the gas, so that the party's ether
// changes by exactly its money.
func (g *goneDrill) pay(ctx context.Context, p party) error {
	address := fmt.Sprintf("0x%x", embedded.DevAddress(int(p)))
	out, err := g.command(ctx, g.onL1("exit", "status", address, "-o", "json")...)
	if err != nil {
		return err
	}
	var status struct{ Items []struct{ Kind string } }
	if err = json.Unmarshal(out, &status); err != nil {
		return fmt.Errorf("read the exit status of %s: %w", p, err)
	}
	commands := map[string][]string{
		"withdrawal": {"claim", "all"}, "balance": {"exit", "withdraw"}, "deposit": {"exit", "refund"},
	}
	for _, item := range slices.Compact(status.Items) {
		command := commands[item.Kind]
		if err = g.signed(ctx, stranger, slices.Concat(command, []string{"--address", address})...); err != nil {
			return err
		}
		g.event("`holdfast %s %s` paid %s", command[0], command[1], p)
	}
	return nil
}

// holdings returns an address's balance on L1 of each asset, in the token's smallest units.
func (g *goneDrill) holdings(ctx context.Context, address [20]byte) (all map[uint32]*big.Int, err error) {
	all = map[uint32]*big.Int{}
	for asset, token := range g.tokens {
		if all[asset], err = g.chain.client.TokenBalance(ctx, token.Address, address, layer1.Latest); err != nil {
			return nil, err
		}
	}
	return all, nil
}
