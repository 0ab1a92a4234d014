// Package contract holds the L1 contract of Holdfast: its Solidity sources, the compiler's artifacts and the Go bindings made
// from them. The bindings pack and unpack, and send nothing: package layer1 talks to a chain.
//
//	holdfast := contract.NewHoldfast()
//	answer, _, err := runtime.Call(address, holdfast.PackInspect(0), evm)
//	seen, err := holdfast.UnpackInspect(answer) // seen.State.LastCommitted is the newest batch
//
// The package's example runs this on a bare EVM. README.md has the design, its trade-offs and the gas table.
//
// # After a change of the sources
//
// Holdfast.sol and Verifiers.sol are the sources. The solc that package.json pins compiles them to Holdfast.json and
// Holdfast2.json (ABI, creation and runtime code, settings), and abigen makes the bindings from those. All are committed, so a
// build needs only Go. Run "make generate" to make them anew (it needs Node); CI checks that this changes nothing. "make gas"
// prints the gas of the calls.
//
// Bulletin.sol and Owner.sol are optional companions, in Companions.json. Readers recognize them by their code, so a
// test pins that too.
//
// The source is version 2 of the contract. The code of version 1 is pinned in Holdfast.json, and never compiled again.
// [Holdfast] creates version 1, and binds what both versions have. [Holdfast2] creates version 2, and binds what it adds.
//
// # What the contract promises
//
// Batch numbers run from 1 without gaps. Every batch's parent hash and pre-root
// are the header hash and post-root of the batch before it, its lineage is the
// registered one, and the epoch never falls within a lineage, except that version 2
// resets it for a new submitter. Headers come as the
// 274 bytes of package batch. The contract stores only the header's SHA-256. A
// caller that verifies, claims or reverts sends the header again, and the contract
// checks it against that hash. From the header it rebuilds the journal (package
// guest) that a proof must have:
//
//	headerHash 32 | preRoot 32 | postRoot 32 | payloadKind 1 | payloadHash 32 |
//	inboxFrom 8 | inboxTo 8 | inboxHash 32 | withdrawalsRoot 32 | batch 8 |
//	chainID 8 | contract 20 | programVersion 4      (249 bytes, big-endian)
//
// The journal goes to the verifier adapter of the batch's program version, so public
// inputs never come from the caller. Adapters call SP1's verifiers and gateways
// (Ziren's have the same interface) or RISC Zero's. For chains where their makers have
// none, there are SP1Verifier and RiscZeroVerifier, which call a Groth16Verifier with
// the published key. DevelopmentVerifier has SP1's interface and checks the proofs of
// package develop, only on development chains.
//
// The contract checks references to the commit transaction's own data: blobs against
// blobhash, and call data against its bytes (package da has the layouts). It does not
// check that blobs or archive objects hold the batch's payload. The payload's hash is
// in the header, and the proof covers that hash.
//
// Deposits are queued under the rolling hash of package state ("L1 queue"), and the
// contract keeps the hash after each deposit. A batch states how far it consumed the
// queue, and the contract compares the hashes. It pays each withdrawal of a verified
// batch once, against a proof under the withdrawals root of package batch. It never
// pays more of a token than was deposited or funded. Funds are for the balances of an
// order book that the history began with, and are credited to no account.
package contract

//go:generate npm ci --silent
//go:generate node compile.mjs
//go:generate go tool -modfile=../../../.tools/geth/go.mod abigen --v2 --combined-json Holdfast.json --pkg contract --out bindings.go
//go:generate go tool -modfile=../../../.tools/geth/go.mod abigen --v2 --combined-json Holdfast2.json --pkg contract --out bindings2.go
//go:generate go tool -modfile=../../../.tools/geth/go.mod abigen --v2 --combined-json Tools.json --pkg contract --out bindings_tools.go
//go:generate go tool -modfile=../../../.tools/geth/go.mod abigen --v2 --combined-json Companions.json --pkg contract --out bindings_companions.go
