// Package cost estimates the cost of a transaction before it is sent, and decides whether to wait for cheaper blobs. It is pure:
// prices and lag come in as arguments, and the same arguments give the same answer.
//
//	estimate := cost.Model{}.Estimate(cost.CommitWork(make([]byte, 640), 1, 1)) // call data, batches, blobs
//	fmt.Println(cost.Ether(estimate.Wei(next)), "ether")
//	cost.Decide(estimate, next, recent, lag, limits).Send // false while a wait may pay
//
// The package's example runs this.
//
// # Duties of the caller
//
// Pass the prices that a node states for the next block (eth_feeHistory, eth_blobBaseFee), in wei per gas. This package does not
// compute them, because the rules for the blob base fee differ from fork to fork.
//
// # Gas
//
// A transaction pays a base, its call data, and the execution of the contract's code; or the base and a floor price for
// its call data, if that is more. The floor decides the cost of a commit with envelopes in its call data. Each blob costs
// 131,072 blob gas (EIP-4844), at a price of its own. [Work] counts bytes and storage slots, with measured figures for the
// rest of the execution. A [Model] prices that for a fork, and learns from receipts what it has missed: a verifier that
// costs more than most, or a fork that it does not know. A test compares estimates with receipts for every DA mode under
// both forks, and a metric does so for every anchor (PerMille).
//
// # Waiting
//
// Decide sends a commit at once in three cases: blobs are cheap in comparison with recent blocks, or they are a small part of the
// commit's cost, or committing lags too far behind. The accepted price rises with the lag. So the wait ends at the limit of the
// lag at the latest, and in most markets before it.
package cost
