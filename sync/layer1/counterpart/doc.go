// Package counterpart runs L1s of other makes for tests: geth and ethrex, driven
// over the Engine API, and anvil. It is for tests and development; the holdfast binary
// does not import it.
//
//	.ci/l1-programs # puts geth and anvil into bin/
//	HOLDFAST_L1=geth HOLDFAST_GETH=$PWD/bin/geth go test -count 1 ./sync/layer1
//	HOLDFAST_L1=anvil HOLDFAST_ANVIL=$PWD/bin/anvil go run ./sync/layer1/counterpart/devchain
//
// A test calls [Start] with the kind that [Chosen] reads from the environment, and must
// close the chain. The methods of a [Chain] may be called concurrently.
//
// # How the nodes are driven
//
// Each L1 is a process of its own, with a data directory of its own, on reserved ports of
// the loopback interface. It ends with Close, or with the process that started it.
// Before each stands a front that serves JSON-RPC and the Beacon API on one URL. The
// front can be put into the faults of package embedded. So a test treats every [Chain]
// in the same way.
//
// Geth and ethrex have no consensus client: this package does that client's work, as far
// as tests need it. It has the node build a block (testing_buildBlockV1), hands the block
// over (engine_newPayload), and adopts it with the safe and the finalized block
// (engine_forkchoiceUpdated). It keeps and serves the blobs of each block. For a
// reorganization it chooses the head of a side branch that it handed over before. Neither
// node rewinds below its finalized block: that is [ErrCannot]. Engine API:
// https://github.com/ethereum/execution-apis/tree/main/src/engine.
//
// Geth's pool follows a new head in the background. Mine, Reorg and Adopt wait until its pool of plain transactions has reached
// that head. To show when it has, each block has one withdrawal, to an account that nothing else uses.
//
// Ethrex publishes libraries and no program as crates, so the directory ethrex has a
// small one over them. Ethrex forgets the transactions of an abandoned branch. This
// package sends them again, as it does for anvil.
//
// Only geth and the embedded chain run the Amsterdam fork ([Kind.HasAmsterdam]).
//
// Anvil has no side branches and enforces no finality. For a reorganization it rolls
// blocks back and mines others. A branch that is not adopted is [ErrCannot]. Anvil
// forgets the transactions that it rolls back, but a network would still have them, so
// this package sends them again. It cannot do so for blob transactions, because their
// blobs are gone. Anvil's tags safe and finalized are N and 2N blocks behind the head,
// and its slots are block numbers.
package counterpart
