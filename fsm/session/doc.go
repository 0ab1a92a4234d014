// Package session holds client sessions and their receipts. With them a submission takes effect at most once, and every
// retry gets the first receipt (invariant 8). The table is replicated, and outside the state root.
//
//	table := session.New(limits)
//	id, err := table.Open(nonce, "sequencer", nowMs)
//	receipt, execute := table.Check(&submission, nowMs) // for a retry: the first receipt, and false
//	if execute {
//		receipt.Status = session.Executed // after Rules.Apply
//		table.Record(receipt, &submission.Transition)
//	}
//
// The package's example runs this.
//
// # Duties of the caller
//
//   - Pass the log's time, which never moves back. The package is pure, and reads no clock.
//   - Give the table equal [Limits] on every replica.
//   - Call [Table.Record] for each submission that [Table.Check] lets through, unless you refuse it without executing it.
//   - Write from one goroutine. Another one may stream a [Capture] meanwhile, because the writer copies a session before it
//     changes it. [Table.Capture] costs one copy of the slice of session pointers, and one of key pointers.
//
// # Rules
//
//   - A command opens a session. Sessions are numbered from 1, and no number is used twice. A repeated open with the same
//     nonce finds the first session.
//   - A session's sequence numbers are contiguous from 1. [Table.Check] accepts only the next one. A lower one is answered
//     with its receipt, and a higher one with [Gap].
//   - At most MaxInFlight receipts are unacknowledged (next - low <= MaxInFlight after the submission). Beyond that the
//     answer is [WindowFull]. A shared session has [IDQuotas] instead.
//   - All sessions together keep at most MaxHeld receipts, fills and reductions. At the bound, a session with 1,024
//     unacknowledged receipts gets [WindowFull]. From half of it on, sessions that were idle for a minute expire at the
//     next seal, those that hold the most first. From three times the bound on, each session keeps one receipt.
//   - Receipts are kept until the client acknowledges them ([Table.Ack]) or the session expires: after ExpiryMs of log time
//     without a command. The answer for an acknowledged number is [Acknowledged]. For an expired or closed session it is
//     [Expired], and for one that was never opened [UnknownSession]. None of them is created again.
//   - A session has one owner: the program that opened it, or the last one that resumed it ([Table.Resume]). Requests name
//     the session by a reference, which also names the owner. Requests of an earlier owner are answered with [Fenced]. A
//     plain id names no owner, and is always accepted.
//   - The session of a lease ([Table.OpenLeased]) has one owner for good, and refuses its plain id. It cannot expire
//     or be closed while the lease is held. Afterwards ([Table.EndLease]) it answers new numbers with [Fenced].
//   - A sequence number that was used for another transition answers [Conflict], so that no order gets another order's
//     receipt.
//   - An accepted order uses its client id. A session may ask the table to refuse used ids for a stated time
//     ([Table.RefuseUsed]). The table then keeps the ids of that session's orders for that time, and rejects an order of
//     the session if it keeps the same id for the same account, from any session. A rejected order does not use its id, and
//     a rollback frees the ids of the orders that it removes.
//   - At most MaxUsed used ids are kept, and at most MaxUsedOfAccount of one account. Beyond that the answer to another
//     order of a session that refuses used ids is [WindowFull].
//   - A submission that a rollback removed ([Table.Revert]) answers [Reverted] for ever: the removed ranges are kept after
//     receipts, expiry and close.
//   - A session can be stopped by such a rollback ([Table.StopOnRollback]). The table then rejects its
//     submissions, until its owner acknowledges the rollback ([Table.Continue]).
//   - A submission may have a key instead of a session ([NewKey]), and is then recorded by [Table.RecordKeyed]. The
//     table gives it a sequence number of a reserved session. While the key is kept, a repetition gets the first
//     receipt, [Reverted] or [Conflict]. A key is kept for ExpiryMs after its last use, but only for MinKeyMs while its
//     caller has more than half of MaxSessions keys, or more than MaxKeyedLong with their fills and reductions. At
//     MaxKeyed, or at MaxKeyedOfCaller of one caller, the answer to a new key is [WindowFull].
//
// # Why not an id for each submission
//
// The table can never forget an id safely, so keys hold for a stated time only. With contiguous sequence numbers, one
// number for each session tells the old submissions from the new ones, and only unacknowledged receipts take memory.
//
// # Digest
//
// [Table.Digest] is SHA-256 over the table's own fields and the sum modulo 2^256 of SHA-256(record), after Bellare
// and Micciancio's additive set hash (AdHash, 1997). So only sessions that changed since the last call are hashed again.
// The digest finds replicas that differ by a defect. It does not protect against an attacker who chooses the content.
//
// # Encoding
//
// Records are written with the primitives of fsm/command. The first one is the table's own:
//
//	table:   version u8 (=1) | next id uv | sessions uv | reverted sessions uv | per reverted session:
//	         id uv | ranges uv | per range: from uv | to uv
//	session: id uv | nonce 16 | owner string | next uv | low uv | last active i64 | receipts uv | receipts |
//	         resumed uv | refuse ms uv | lease uv (0 none, 1 held, 2 ended) | stops uv (0 or 1) | stopped by uv;
//	         these five up to the last that is not 0
//	receipt: status u8 | fingerprint u64 (if the status has its highest bit set) | code u16 | order uv |
//	         state sequence uv | remaining uv | filled uv | quote filled uv | index uv | batch uv | fills uv | per fill: maker uv | taker uv | maker account uv | taker account uv |
//	         market uv | price uv | size uv | quote uv | maker fee uv | taker fee uv | taker side u8
//	         | details (if the status has its second highest bit set)
//	details: time i64 (not 0) | dropped uv | drop cause u8 | remaining orders uv | per fill: maker client id uv |
//	         taker client id uv | maker remaining uv | reductions uv | per reduction: order uv | account uv |
//	         client id uv | price uv | size uv | remaining uv | market uv | side u8 | cause u8
//	used ids: 0 u8 | free again at i64 | ids uv | per id: account uv | client id uv | order uv
//	keys:    2^64-1 uv | reserved session uv | last sequence uv; only after a keyed submission. All later records are:
//	key:     caller u64 | id 16 | sequence uv | last used i64 | receipt; sorted by caller, then by last use
//
// A receipt's session and sequence number follow from its place: the last receipt has sequence number next - 1.
package session
