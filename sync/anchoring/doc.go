// Package anchoring is the leader's side of L1: a [Follower] turns blocks and logs into cursor events, and a [TxManager]
// sends anchors.
//
//	follower, err := anchoring.NewFollower(anchoring.FollowerConfig{Contract: address, Depth: 2}, client, cursors, record)
//	err = follower.Poll(ctx) // records new blocks, deposits and receipts
//
// Its tests are in package layer1, as one suite that runs against each kind of L1. That package's
// README.md lists the faults.
//
// # Duties of the caller
//
// The follower and the managers act on the leader alone, in its duties' context:
//
//   - Call [Follower.Poll] at an interval.
//   - Choose the anchor epoch from the contract's counter ([layer1.Contract.Inspect]) before the first new intent.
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
// # What the follower believes
//
// It records a verdict for a revert before the follow point passes it. Ask [Follower.Reverted] before each commit.
//
// After a reorganization the follow point goes back to the newest common block of the ring, or else to the finalized
// block, and never below that.
//
// Only the chain decides the outcome of a send. A receipt counts only with status 1, in a canonical, observed block, and if the
// contract's own state agrees. If no endpoint keeps the receipt, the contract's state at depth is the evidence. The nonces that
// an endpoint states are only a hint: a foreign use of the account counts only at depth, and only if every endpoint that
// answers states it.
//
// # Why not send again at a new nonce
//
// A transaction without an answer may be on its way. If it lands, the contract refuses a second one with the same batches, and
// the refusal costs gas. If it is lost, the second one waits for ever behind the unused nonce. Of two transactions at one nonce,
// at most one lands.
//
// # Alarms
//
// Alarms are conditions that an operator must see. They repeat for as long as they last.
package anchoring
