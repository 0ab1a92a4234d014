package solvency_test

import (
	"context"
	"fmt"
	"math/big"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

// A deposit is owed from the block in which it is queued, before the rollup knows of it.
func Example() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	chain, err := embedded.Start(ctx, embedded.Config{Interval: 50 * time.Millisecond, AllStates: true})
	check(err)
	defer func() { check(chain.Close()) }()
	client, err := layer1.NewClient(layer1.ClientConfig{
		Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: timeout,
	})
	check(err)
	defer client.Close()
	owner, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	me := owner.Address()
	deployed, err := layer1.Deploy(ctx, client, owner, layer1.DeployParams{
		Owner: me, Guardian: me, Submitter: me, Prover: embedded.DevAddress(1), ProgramVersion: 1,
	})
	check(err)
	bank := layer1.NewContract(client, deployed.Contract)
	_, err = bank.Send(ctx, owner, bank.ListTokenOrder(1, [20]byte{}, 9))
	check(err)
	_, _, err = bank.Deposit(ctx, owner, [20]byte{}, me, big.NewInt(5e9))
	check(err)

	machine := fsm.New(fsm.Config{})
	monitor := solvency.NewMonitor(solvency.Config{Rollup: machine, Client: client, Contract: deployed.Contract})
	for _, a := range monitor.Poll(ctx).Assets {
		fmt.Printf("asset %d is %s: %d owed, %d payable\n", a.ID, a.Finding, a.Owed, a.Payable)
	}
	// Output:
	// asset 1 is solvent: 5 owed, 5 payable
}
