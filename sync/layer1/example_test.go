package layer1_test

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// Every read of the contract is of one block.
func Example() {
	ctx := context.Background()
	check := func(err error) {
		if err != nil {
			panic(err)
		}
	}
	chain, err := embedded.Start(ctx, embedded.Config{Interval: 50 * time.Millisecond}) // an L1 in this process
	check(err)
	defer func() { check(chain.Close()) }()
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: patience})
	check(err)
	defer client.Close()
	key, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	deployed, err := layer1.Deploy(ctx, client, key, layer1.DeployParams{
		Owner: embedded.DevAddress(0), Submitter: embedded.DevAddress(1), Prover: embedded.DevAddress(2), Guardian: embedded.DevAddress(3),
		ProgramVersion: 1,
	})
	check(err)

	seen, err := layer1.NewContract(client, deployed.Contract).Inspect(ctx, 0, layer1.Latest)
	check(err)
	fmt.Println("committed batches:", seen.State.LastCommitted)
	// Output: committed batches: 0
}
