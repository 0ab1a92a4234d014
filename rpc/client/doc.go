// Package client is the Go client of a Holdfast cluster.
//
//	c, err := client.New(client.Config{Endpoints: []string{"127.0.0.1:7101", "127.0.0.1:7102", "127.0.0.1:7103"}})
//	session, err := c.OpenSession(ctx, "sequencer")
//	receipt, err := session.Submit(ctx, command.Transition{
//		Kind: command.Place, Market: 1, Account: 7, Side: command.Bid, Price: 2_000_000, Size: 3_000_000, ClientID: 1,
//	})
//	if client.Accepted(receipt) { ... }
//
// The package's example runs this against a replica. [ReadContext] makes a Config from a cluster's context file, and
// with [Config].LearnMembers one endpoint is enough.
//
// # Duties of the caller
//
//   - Use a [Session] and a [Stream] from one goroutine, and a session in one program at a time. A [Client] may be used
//     concurrently.
//   - After [ErrUnknownOutcome], submit the same transition next: the session gives it the same number, and its first receipt
//     comes back. Another transition gets an [*UnsettledError].
//   - To continue after a restart, keep [Session.State] for [Client.ResumeSession]. A standby uses
//     [Client.TakeOverSession]. After [ErrTakenOver], stop submitting. After [ErrStaleState], do not submit the same
//     transitions in a new session: they may have run.
//   - Compare proofs with L1 by an endpoint of your own ([Config].L1). A replica's own statement is no evidence.
//
// # How a submission survives a failover
//
// The client finds the leader and gives each transition the session's next sequence number. If the leader dies before the
// answer, the client does not know whether a majority has the transition. It repeats the same number at the next leader. The
// cluster executes a number once, and answers every repetition with the first receipt.
//
// A leader that has lost power closes no connection. So a write that has waited for 200 ms asks the other endpoints who
// leads, and moves as soon as there is a new leader.
//
// A [Stream] does the same for many groups in flight. [Stream.Send] blocks while the window is full: that is the backpressure.
// Receipts come back in order, each exactly once, across failovers.
//
// While calls of [Session.Submit] follow each other closely, the client carries those of all its sessions on one stream, several
// in a message. No call waits for another one. A call with metadata or a trace in its context stays a gRPC call of its own.
//
// Reads go to any replica. [Ask] (any replica) and [AskAt] (exactly one) call the methods that have no function here, with the
// generated services of package holdfastv1.
//
// # A sequencer with its own trading core
//
// [Client.RunCore] runs the whole protocol around a [Core]: it follows the stream, compares checksums, attests, leads
// as a primary or a standby, and recovers. Orders go through the [Tenure] of one lease, so none runs on a state that
// its sequencer has not seen. RunCore is built from [Client.Follow] and [Client.Lead], which other designs can use
// directly.
//
// # Errors
//
// A rejection is a receipt with a code, not an error. Definite failures are returned at once: *status.Status errors with
// wire.ErrorDetails, [ErrSessionLost] or [ErrStaleState]. The client repeats every other request until its fate is
// known, the caller's context ends, or no replica can tell its fate any more. Then the error matches
// [ErrUnknownOutcome], and perhaps others too.
//
// # What a proof shows
//
// [Client.Prove], [Client.Balance] and their like check Merkle proofs in this process, against the root that L1 has for the
// batch. The record is then under that root. This does not show that traders consented, nor, on a chain with policy "execution",
// that the batch was proven.
//
// # Why not plain retries
//
// Without a session, a program cannot tell a lost answer from a lost request. If it repeats the call after a lost answer, it
// places the order twice. If it does not repeat the call after a lost request, it loses the order. Only the cluster can tell the
// two cases apart, by the sequence number.
package client
