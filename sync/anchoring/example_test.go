package anchoring_test

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/anchoring"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
)

// A follower turns the blocks and logs of L1 into events, and the caller commits each of them through Raft.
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
	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: []string{chain.URL()}, ChainID: chain.ChainID(), Timeout: time.Minute})
	check(err)
	defer client.Close()
	key, err := signer.NewKey(embedded.DevKey(0))
	check(err)
	deployed, err := layer1.Deploy(ctx, client, key, layer1.DeployParams{
		Owner: embedded.DevAddress(0), Submitter: embedded.DevAddress(1), Prover: embedded.DevAddress(2), Guardian: embedded.DevAddress(3),
		ProgramVersion: 1,
	})
	check(err)

	replicated := cursor.New() // stands in for the cluster
	check(replicated.Genesis([16]byte{7}, cursor.Context{}))
	record := func(_ context.Context, e cursor.Event) error { return replicated.Apply(e, cursor.Context{}) }
	config := anchoring.FollowerConfig{Contract: deployed.Contract, Depth: 2}
	follower, err := anchoring.NewFollower(config, client, replicated.Clone, record)
	check(err)
	check(follower.Poll(ctx))
	fmt.Println("the cursor follows L1:", replicated.Follow().Latest.Number >= deployed.Block)
	// Output: the cursor follows L1: true
}
