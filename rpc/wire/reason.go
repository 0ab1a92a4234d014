package wire

import (
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/status"
)

// Domain is the domain of every ErrorInfo.
const Domain = "holdfast"

// Reason says in one word why a call failed; it is the ErrorInfo's reason and
// does not change between versions. deploy/manual/reference/codes.md lists each reason
// with its status code and its comment.
type Reason string

// The reasons. The first group is safe to repeat with the same session and sequence.
const (
	// ReasonNotLeader: definitely not applied; repeat at the leader, which the metadata name if one is known.
	ReasonNotLeader Reason = "NOT_LEADER"
	// ReasonOverloaded: definitely not applied; RetryInfo says when to try again.
	ReasonOverloaded Reason = "OVERLOADED"
	// ReasonDiskFull: definitely not applied, because disks lack space; RetryInfo says when to try again, and the message
	// names the shortage.
	ReasonDiskFull Reason = "DISK_FULL"
	// ReasonUnknownOutcome: perhaps applied; repeat with the same session and sequence to learn.
	ReasonUnknownOutcome Reason = "UNKNOWN_OUTCOME"
	// ReasonNotApplied: definitely not applied, for a temporary cause that the message names; repeat at the same replica.
	ReasonNotApplied Reason = "NOT_APPLIED"
	// ReasonShuttingDown: this replica is going away; ask another.
	ReasonShuttingDown Reason = "SHUTTING_DOWN"
	// ReasonStale: this replica is too far behind for the read, or cut off from its peers; ask another or wait.
	ReasonStale Reason = "STALE"

	// ReasonInvalid: the request is malformed; BadRequest names the fields.
	ReasonInvalid Reason = "INVALID"
	// ReasonNotFound: there is no such thing in the state that was read.
	ReasonNotFound Reason = "NOT_FOUND"
	// ReasonNotSealed: the batch does not exist yet; ask later.
	ReasonNotSealed Reason = "NOT_SEALED"
	// ReasonVersionReleased: the batch's state is no longer kept here.
	ReasonVersionReleased Reason = "VERSION_RELEASED"
	// ReasonProofNeedsBatch: proofs exist at sealed batches only; the metadata name the newest.
	ReasonProofNeedsBatch Reason = "PROOF_NEEDS_BATCH"
	// ReasonMarkReleased: what follows the mark is no longer kept here.
	ReasonMarkReleased Reason = "MARK_RELEASED"
	// ReasonLineageChanged: the cluster began a new history; sessions and marks of the old one are void.
	ReasonLineageChanged Reason = "LINEAGE_CHANGED"
	// ReasonSessionLimit: no more sessions or idempotency keys fit; repeat after some were closed or have expired.
	ReasonSessionLimit Reason = "SESSION_LIMIT"
	// ReasonRefused: the cluster refused the command; the message says why.
	ReasonRefused Reason = "REFUSED"
	// ReasonUnavailableL1: L1 could not be asked; ask later.
	ReasonUnavailableL1 Reason = "L1_UNAVAILABLE"
	// ReasonTooSlow: a watcher did not keep up; resume from its last mark.
	ReasonTooSlow Reason = "TOO_SLOW"
	// ReasonLeaseLost: the lease on a proof's batch is not held any more; the metadata say how it ended. Lease anew.
	ReasonLeaseLost Reason = "LEASE_LOST"
	// ReasonProofRefused: the proof does not hold, or is none; the metadata say which. The lease is lost.
	ReasonProofRefused Reason = "PROOF_REFUSED"
	// ReasonFenced: the caller does not hold the sequencer's lease, or may not take it now; catch up with the stream,
	// and call Lead with the epoch that GetLease returns.
	ReasonFenced Reason = "FENCED"
	// ReasonStaleSequence: the session has acknowledged the sequence at which the caller would resume it; bring the
	// caller's saved state up to date.
	ReasonStaleSequence Reason = "STALE_SEQUENCE"
	// ReasonKeyReused: the idempotency key was used for another transition; this one was not executed, and needs a new key.
	ReasonKeyReused Reason = "KEY_REUSED"
	// ReasonUnauthenticated: the caller has no valid identity.
	ReasonUnauthenticated Reason = "UNAUTHENTICATED"
	// ReasonDenied: the caller's identity may not do this; the message says which role may.
	ReasonDenied Reason = "DENIED"
	// ReasonBroken: this replica stopped itself, and its log says why; ask another.
	ReasonBroken Reason = "BROKEN"
)

// Metadata keys of an ErrorInfo.
const (
	// MetaLeader is the leader's name.
	MetaLeader = "leader"
	// MetaLeaderAddress is the address of the leader's RPC listener.
	MetaLeaderAddress = "leader_address"
	// MetaBatch is a batch number in decimal.
	MetaBatch = "batch"
	// MetaEnd says how a lease ended: "stale", "expired", "gone", "released", "refused", "revoked" or "unknown".
	MetaEnd = "end"
	// MetaLineage is the cluster's lineage in hex.
	MetaLineage = "lineage"
	// MetaOldestMark is the oldest StreamMark from which the refused Follow would work, in JSON.
	MetaOldestMark = "oldest_mark"
	// MetaOldestSequence is the accepted sequence that follows that mark, in decimal.
	MetaOldestSequence = "oldest_sequence"
	// MetaProof is "invalid" (a proof that does not hold) or "malformed" (no proof).
	MetaProof = "proof"
	// MetaRoot is a root in hex.
	MetaRoot = "root"
)

// HeaderFirstRollback is the response header of WatchReverted that names the rollback at which the stream begins.
const HeaderFirstRollback = "holdfast-first-rollback"

// HeaderRefuseReusedKey is the request header with which SubmitOnce answers ReasonKeyReused instead of a receipt with
// the status CONFLICT. The REST routes set it.
const HeaderRefuseReusedKey = "holdfast-refuse-reused-key"

// Details are the parts of a protocol error beside its code and message.
type Details struct {
	Reason     Reason
	Metadata   map[string]string
	RetryAfter time.Duration
	Field      string // the request's field that is INVALID; empty if the error names none
}

// ErrorDetails reads the details of a gRPC error; zero if there are none.
func ErrorDetails(err error) Details {
	var d Details
	for _, m := range status.Convert(err).Details() {
		switch m := m.(type) {
		case *errdetails.ErrorInfo:
			if m.GetDomain() == Domain {
				d.Reason, d.Metadata = Reason(m.GetReason()), m.GetMetadata()
			}
		case *errdetails.RetryInfo:
			d.RetryAfter = m.GetRetryDelay().AsDuration()
		case *errdetails.BadRequest:
			if violations := m.GetFieldViolations(); len(violations) > 0 {
				d.Field = violations[0].GetField()
			}
		}
	}
	return d
}
