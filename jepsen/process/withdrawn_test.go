//go:build linux

package process_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract/testdata"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/replay"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

// By runbooks/withdrawn-verifier.md a batch that was committed after a gateway froze its route is verified, and
// nothing is reverted. A replica starts meanwhile, and logs the fault. Development proofs stand in for SP1's.
func TestWithdrawnVerifier(t *testing.T) {
	skipWithoutRunbooks(t)
	page := runbook(t, "withdrawn-verifier.md", 3)
	look, schedule, retire := page[0], page[1], page[2]
	chain := startL1(t, blockInterval)
	contract, adapter, freeze := deployBehindGateway(t, chain, false)
	c := newCluster(t, options{chain: chain, init: []string{"--proofs", "development", "--contract", contract}})
	c.key("owner", 2)
	leader := c.awaitLeader()
	worker := run(t, binary(t), filepath.Join(c.dir, "worker.txt"), nil,
		"proof", "worker", "--prover", "development", "--endpoints", strings.Join(c.client.Endpoints(), ","))
	defer func() { _ = worker.Signal(syscall.SIGKILL) }()
	c.operate("market asset register --asset 1 --token eth --decimals 9 --until proven --timeout 5m")

	freeze()
	c.operate("market asset register --asset 2 --token " + devAddress(5) +
		" --decimals 0 --force --until committed --timeout 5m")
	if out, err := c.runLine(look[0]); err == nil || !strings.Contains(out, "RouteIsFrozen") || !strings.Contains(out, adapter) {
		t.Errorf("doctor: %v\n%s", err, out)
	}
	c.expectOutput(look[1], adapter)
	follower := c.followersOf(leader)[0]
	c.stop(follower)
	c.start(follower)
	c.awaitCaughtUp()
	await(t, "the replica to log the verifier", func(context.Context) error {
		if log, _ := os.ReadFile(follower.logPath()); !strings.Contains(string(log), "a verifier on L1 is unusable") {
			return fmt.Errorf("it logged: %s", follower.logTail())
		}
		return nil
	})

	c.runBlock(adapted(leader, schedule, "--proofs sp1 --proof-key groth16_vk.bin", "--proofs development"))
	c.runBlock(adapted(leader, retire[:2], "ADAPTER", adapter))
	if out, _ := c.runLine(retire[2]); strings.Contains(out, adapter) || !strings.Contains(out, "passes the probe") {
		t.Errorf("doctor after the retirement:\n%s", out) // it may find faults of this machine
	}
	seen, err := c.contract.Inspect(t.Context(), 0, layer1.Latest)
	if err != nil || seen.State.LastVerified != 2 {
		t.Errorf("L1 has verified %d of 2 batches, %v", seen.State.LastVerified, err)
	}
}

// In production a spare adapter takes over at once, and the operator only retires the other one.
func TestWithdrawnVerifierOfAnExchange(t *testing.T) {
	skipWithoutRunbooks(t)
	page, chain := runbook(t, "withdrawn-verifier.md", 3), startL1(t, blockInterval)
	look, retire := page[0], page[2]
	contract, adapter, freeze := deployBehindGateway(t, chain, true)
	x := openExchange(rehearse(t, options{chain: chain, contract: contract}))

	freeze()
	if out, _ := x.runLine(look[0]); !strings.Contains(out, "RouteIsFrozen") || !strings.Contains(out, adapter) {
		t.Errorf("doctor:\n%s", out)
	}
	x.expectOutput(look[1], adapter)
	x.operate("batch synchronize --until proven --wait 5m") // by the spare
	x.runBlock(adapted(x.awaitLeader(), retire[:2], "ADAPTER", adapter))
	x.conclude()
}

// deployBehindGateway deploys contract 2 with an adapter that takes development proofs through a gateway. For production it
// has the terms that init demands, among them a spare adapter.
func deployBehindGateway(t *testing.T, chain *embedded.Chain, production bool) (contract, adapter string, freeze func()) {
	t.Helper()
	ctx := t.Context()
	l1, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute,
	})
	must(t, err)
	t.Cleanup(l1.Close)
	owner, err := signer.NewKey(embedded.DevKey(2))
	must(t, err)
	versions, err := develop.Key().OnChain()
	must(t, err)
	id, err := zkvm.ID(2)
	must(t, err)
	direct, err := layer1.DeployVerifier(ctx, l1, owner, versions[0], develop.Program(id), [20]byte{})
	must(t, err)
	gateway, err := layer1.Transact(ctx, l1, owner, nil, nil, testdata.Gateway(direct.Verifier))
	must(t, err)
	routed, err := layer1.DeployVerifier(ctx, l1, owner, versions[0], develop.Program(id), gateway.Contract)
	must(t, err)
	params := layer1.DeployParams{
		Owner: owner.Address(), Guardian: owner.Address(), Submitter: embedded.DevAddress(0), Prover: embedded.DevAddress(1),
		ProgramVersion: 2, ContractVersion: layer1.ContractVersion2, Verifier: routed.Adapter,
	}
	if production {
		_, empty, failed := replay.EmptyBook(fsm.Config{})
		must(t, failed)
		params.Guardian, params.Spare = embedded.DevAddress(guardianKey), direct.Adapter
		params.Rollup, params.GenesisRoot = true, empty.Root
		params.ProgramDelay, params.ExitDeadline = layer1.DefaultProgramDelay2, layer1.DefaultExitDeadline
	}
	d, err := layer1.Deploy(ctx, l1, owner, params)
	must(t, err)
	return fmt.Sprintf("%#x", d.Contract), fmt.Sprintf("%#x", routed.Adapter), func() {
		_, failed := layer1.Transact(ctx, l1, owner, &gateway.Contract, nil, testdata.StopGateway(testdata.RouteIsFrozen()))
		must(t, failed)
	}
}
