// Package layer1 is Ethereum for everybody: a client for several endpoints, the contract (package contract) with its
// history, and single transactions. The leader's side is package anchoring, and package signer has the keys.
//
//	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: urls, ChainID: 1337})
//	deployed, err := layer1.Deploy(ctx, client, key, params)
//	seen, err := layer1.NewContract(client, deployed.Contract).Inspect(ctx, 0, layer1.Latest)
//
// The package's example runs this on an L1 in the process (package embedded). Package anchor is the small reader for clients.
// README.md leads to the faults and their tests.
//
// # How the chain is read
//
// A decision takes one head from [Client.Head], and reads all at that block's view, a [Tag] that names it by hash:
//
//	head, err := client.Head(ctx, last)
//	seen, err := contract.Inspect(ctx, n, head.View())
//
// So it needs no check of its own against reorganizations or load balancers. Logs count only if they explain the view's
// state. After [ErrBehind] or [ErrReorged] the caller waits and takes a new head.
//
// On a chain with slots a block usually costs two requests to each endpoint of the quorum: one for the head (slots.go), and
// one for all calls at that head (bundles.go).
//
// Commits, reverts, verifications and take-overs are read as one history, by a fold of the contract's events.
//
// With a quorum, blocks, receipts, transactions, logs and states need that many equal answers.
//
// # Why not subscribe
//
// Subscriptions and filters would be quicker than polls by number, but providers drop them silently.
//
// # What it assumes
//
// The node speaks plain Ethereum JSON-RPC over HTTP: eth_chainId, eth_getBlockByNumber, eth_getTransactionReceipt,
// eth_getTransactionByHash, eth_getTransactionCount, eth_getBalance, eth_call, eth_getLogs, eth_estimateGas, eth_blobBaseFee,
// eth_getCode, eth_getTransactionByBlockHashAndIndex,
// eth_sendRawTransaction and, if it has them, eth_feeHistory and eth_maxPriorityFeePerGas. It keeps the states of as many blocks as
// the configured depth. Without a quorum an endpoint is trusted about the chain that it serves, after it stated the configured chain
// id, but never about nonces alone.
//
// # Errors
//
// An [*AnswerError] is a node's answer, whatever the HTTP status. After a [*TransportError] the outcome is unknown. A refusal of a
// transaction is definite only if no pool can have the transaction. While the chain cannot be read, the caller waits and polls
// again. A wrong chain is a [*WrongChainError]. No error contains an endpoint's URL.
//
// # Units
//
// Fees are wei (per gas), times are milliseconds since the Unix epoch, depths and patience are L1 blocks.
package layer1
