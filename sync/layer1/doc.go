// Package layer1 is Holdfast's side of the L1: a client, a follower that turns blocks and logs into cursor events, a
// transaction manager that sends anchors, signers, and the deployment of the contract (package contract).
//
//	client, err := layer1.NewClient(layer1.ClientConfig{Endpoints: urls, ChainID: 1337})
//	deployed, err := layer1.Deploy(ctx, client, signer, params)
//	follower, err := layer1.NewFollower(layer1.FollowerConfig{Contract: deployed.Contract, Depth: 2}, client, cursors, record)
//	err = follower.Poll(ctx) // records new blocks, deposits and receipts
//
// The package's example runs this on an L1 in the process (package embedded). Package anchor is the small reader for clients.
// README.md leads to the faults and their tests.
//
// # Duties of the caller
//
// The follower and the managers act on the leader alone, in its duties' context:
//
//   - Call [Follower.Poll] at an interval.
//   - Choose the anchor epoch from the contract's counter ([Contract.Inspect]) before the first new intent.
//   - Run one [TxManager] for each kind of anchor, each with an account of its own. Call Maintain before anything else after a
//     failover, and at every interval. Call Commit and Verify for the batches that the cursor allows, while Free is positive.
//     Call CancelStale while anchoring is halted. After a failed Check (a signer that is down, a wrong role) begin no anchors of
//     that kind.
//   - Give a manager whose commits carry blobs a source of them ([Blobs]) that builds the same blobs from the retained payloads on
//     every replica. Give the follower a Readable that fetches and decodes the payloads that a commit carried.
//   - A record function commits an event through Raft and returns when it is applied locally, so that the next look at the cursor
//     sees it. A fence function confirms leadership in the current term.
//
// # How an anchor survives a crash
//
// The manager signs a transaction and records it in the cursor, with its bytes, as an intent. Then it confirms its leadership
// (the fence), and sends. It reads the anchors in flight from the cursor alone, so every replica can continue from there. The
// leader may die at any point:
//
//   - Before the intent is recorded, nothing was sent.
//   - Between intent and send, the next leader sends the recorded bytes at the recorded nonce. It builds blobs again from the
//     payloads, and they must match the transaction's hashes.
//   - After the send, the next leader looks for the receipt of every recorded attempt. It sends an attempt again only if the node
//     does not know it.
//   - While a fee is raised, the replacement is recorded before it is sent. Either attempt may land, and both are looked for.
//
// A replacement keeps nonce and content, and raises the fees. The manager cancels rolled-back content at once, and new content
// takes its nonce. It fills gaps in the nonces below the anchors in flight.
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
// Commits, reverts, verifications and take-overs are read as one history, by a fold of the contract's events. The follower
// records a verdict for a revert before the follow point passes it. Ask [Follower.Reverted] before each commit.
//
// After a reorganization the follow point goes back to the newest common block of the ring, or else to the finalized
// block, and never below that.
//
// Only the chain decides the outcome of a send. A receipt counts only with status 1, in a canonical, observed block, and if the
// contract's own state agrees. If no endpoint keeps the receipt, the contract's state at depth is the evidence. The nonces that
// an endpoint states are only a hint: a foreign use of the account counts only at depth, and only if every endpoint that
// answers states it. With a quorum, blocks, receipts, transactions, logs and states need that many equal answers.
//
// # Why not send again at a new nonce
//
// A transaction without an answer may be on its way. If it lands, the contract refuses a second one with the same batches, and
// the refusal costs gas. If it is lost, the second one waits for ever behind the unused nonce. Of two transactions at one nonce,
// at most one lands.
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
// again. A wrong chain has errors of its own ([*WrongChainError], [*AnotherChainError]). No error contains an endpoint's URL.
//
// Alarms are conditions that an operator must see. They repeat for as long as they last.
//
// # Units
//
// Fees are wei (per gas), times are milliseconds since the Unix epoch, depths and patience are L1 blocks.
package layer1
