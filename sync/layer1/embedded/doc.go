// Package embedded runs an Ethereum L1 inside the process, for devnets, drills and tests: go-ethereum with a real JSON-RPC
// endpoint over HTTP on the loopback interface. Unlike a public L1, it offers blocks on demand, side branches, reorganizations
// of any depth, a chain that stalls, and an endpoint that refuses, hangs or swallows answers.
//
//	chain, err := embedded.Start(ctx, embedded.Config{}) // clients ask chain.URL()
//	old, err := chain.Mine(3)
//	head, err := chain.Reorg(2, 3) // three empty blocks replace the newest two
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Close the chain. All methods may be called concurrently.
//   - Build blocks only through this package.
//   - Use the development keys only on development chains: they are public.
//
// # How the chain behaves
//
// Every fork up to Amsterdam is active from the genesis block on, unless Config.AmsterdamBlock says otherwise.
//
// A block's timestamp is at least its parent's + 1 s, so with an interval below one second the chain's clock runs ahead of the
// wall clock. The tags safe and finalized trail the head by fixed numbers of blocks. Until the chain is long enough, the
// endpoint answers them with an error, as a real node does before the first finality.
//
// In addition to JSON-RPC it serves the part of the Beacon API by which a reader gets the blobs of its own blocks: genesis,
// specification (slots of one second) and /eth/v1/beacon/blobs/{slot}, for Config.BlobRetention blocks.
package embedded
