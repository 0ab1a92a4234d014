// Package server serves the protocol of package holdfastv1 on one replica. Its
// adapters are thin: they check the parts of a request that need no state, ask
// the replica, and translate the answer.
//
// # Any replica takes any call
//
// A replica answers reads itself, as fresh as the caller asked. A follower
// forwards writes to the leader over a kept connection. It forwards each call
// only once: if the call reaches another follower, it fails with NOT_LEADER. So
// two replicas that take each other for the leader cannot pass a call back and
// forth. The answer names the leader.
//
// A replica that has known no leader for five seconds is cut off. It ends watches
// with STALE, and also calls that wait for a head, because only other replicas may
// have news. A submission that waits for a head still gets its receipt, and the
// head that it had reached.
//
// # Errors
//
// One table (errors.go) maps domain errors to a status code, a reason
// (wire.Reason in a google.rpc.ErrorInfo) and details: the leader, when to try
// again, or the field that is wrong. A business rejection is a receipt, never
// an error.
//
//	reason             code                  repeat?
//	NOT_LEADER         UNAVAILABLE           at the leader named
//	NOT_APPLIED        UNAVAILABLE           here
//	OVERLOADED         RESOURCE_EXHAUSTED    after the delay
//	DISK_FULL          RESOURCE_EXHAUSTED    after the delay
//	UNKNOWN_OUTCOME    ABORTED               with the same session and sequence
//	SHUTTING_DOWN      UNAVAILABLE           elsewhere
//	BROKEN             UNAVAILABLE           elsewhere
//	STALE              UNAVAILABLE           elsewhere, or wait
//	INVALID            INVALID_ARGUMENT      no
//	NOT_FOUND          NOT_FOUND             no
//	NOT_SEALED         OUT_OF_RANGE          later
//	VERSION_RELEASED   OUT_OF_RANGE          no
//	MARK_RELEASED      OUT_OF_RANGE          no
//	PROOF_NEEDS_BATCH  FAILED_PRECONDITION   with the batch named
//	LINEAGE_CHANGED    FAILED_PRECONDITION   no
//	REFUSED            FAILED_PRECONDITION   no
//	LEASE_LOST         FAILED_PRECONDITION   with a new lease
//	PROOF_REFUSED      FAILED_PRECONDITION   no
//	L1_UNAVAILABLE     UNAVAILABLE           later
//	TOO_SLOW           RESOURCE_EXHAUSTED    from the last mark
//	UNAUTHENTICATED    UNAUTHENTICATED       no
//	DENIED             PERMISSION_DENIED     no
//
// # Who may call
//
// With credentials every connection is mutual TLS, and every caller has an
// identity (package cluster/mtls). Its roles come from the configuration's table,
// or else from the organizational units of its certificate. The table in guard5_roles.go
// has the role that each method needs. A method without a row is refused.
//
// A follower that passes a call on names the caller in headers. The leader accepts
// these headers only from members of the cluster, and otherwise ends the call.
// Methods that change the cluster run only after the call is in the replicated
// audit trail (AuditService). Without credentials, which is for loopback, every
// caller may do everything, and the trail says "plaintext".
//
// Each identity has a limit of messages and of bytes per second. Beyond it,
// unary calls are refused as OVERLOADED, and streams are read more slowly.
// Each call in a message of SubmitShared counts as a message. Those beyond the
// limit are not taken, and the client repeats them as SubmitOne.
//
// # Limits
//
// rpc/LIMITS.md has every limit with the answer beyond it. A request is
// measured before it is decoded (guard3_size.go, and package wire for its lists).
// Calls and their bytes count towards one budget (guard2_budget.go), over gRPC
// (guard2_calls.go) and over HTTP (guard2_http.go). If a caller holds too much, or for too
// long, the server closes its connection. A stream takes no more requests while
// its caller has thousands of receipts to read. Identities share the transitions
// in flight (guard8_inflight.go).
//
// Proofs and range reads have few places on the processor, in threads that give
// way to submissions, and their callers take turns (guard8_slots.go). Watchers, reads
// of the open state, long requests and scrapes each get a share of the time
// (guard8_pace.go).
//
// # Submissions
//
// Submit, SubmitOne and SubmitShared pass gRPC in their encoded form (wire.Raw). If they have
// the usual shape, they are decoded and encoded by hand. A follower passes the
// requests of a Submit stream on without decoding them. If a stream meets an
// overload, the server first waits for room, and so slows the caller down by
// HTTP/2's flow control. Only if that does not help does the overload end the
// stream.
//
// # Concurrency
//
// All methods may be called concurrently. Run does the background work (the
// histories of the watches, and readiness), and must be running while the
// services are used.
package server
