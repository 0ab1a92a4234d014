// Package watcher follows L1 without a cluster, for users and auditors. A [Watcher] is a recovery from L1 that never
// ends. It keeps an [fsm.Mirror] at the newest batch that L1 holds, copies each payload into an archive of its own
// (batches.go), and saves its state there (checkpoints.go). It draws no lineage and sends nothing to L1.
//
//	w, err := watcher.Open(ctx, watcher.Config{Client: client, Contract: contract, DA: providers})
//	err = w.Run(ctx, time.Second) // meanwhile, w.Machine() answers reads
//
// It compares its batches with the contract's by their header hashes, and not by the blocks that they came in. So one
// rule covers a reorg, the guardian's revert, a take-over and any time that it was away: go back to the newest batch
// that L1 still holds, and execute the later ones.
//
// Its tests are in package recovery, whose rig builds the histories for both.
package watcher
