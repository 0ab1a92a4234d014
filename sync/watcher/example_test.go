package watcher_test

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/layer1/signer"
	"github.com/holdfast-rollup/holdfast/sync/watcher"
)

// A watcher needs only an endpoint, the contract's address, and a place for its own archive.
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

	dir, err := os.MkdirTemp("", "holdfast-example")
	check(err)
	defer func() { check(os.RemoveAll(dir)) }()
	w, err := watcher.Open(ctx, watcher.Config{
		Client: client, Contract: layer1.NewContract(client, deployed.Contract),
		DA: da.Config{Primary: da.ProviderArchive, Codec: da.CodecZstd, ArchiveURL: "file://" + dir},
	})
	check(err)
	defer func() { check(w.Close()) }()
	_, err = w.Step(ctx)
	check(err)
	fmt.Println("current:", w.Current(), "at batch", w.Machine().Position().Batch)
	// Output: current: true at batch 0
}
