package server

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"strconv"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/protoadapt"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/rpc/internal/stream"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// failure is an error that this package itself detects.
type failure struct {
	reason  wire.Reason
	message string
	meta    map[string]string
}

func (f *failure) Error() string { return f.message }

func fail(reason wire.Reason, format string, args ...any) error {
	return &failure{reason: reason, message: fmt.Sprintf(format, args...)}
}

// RefusedError is the error of a call that a replica could carry out and refuses. It says why, and what to do instead.
type RefusedError struct{ Err error }

func (e *RefusedError) Error() string { return e.Err.Error() }

func (e *RefusedError) Unwrap() error { return e.Err }

// checkLength refuses a text whose number of bytes is out of bounds.
func checkLength(field, text string, least, most int) error {
	if n := len(text); n < least || n > most {
		return &wire.FieldError{Field: field, Problem: fmt.Sprintf("has %d bytes; must have %d to %d", n, least, most)}
	}
	return nil
}

// needsBatch refuses a proof of the open state. The error names the newest
// batch, for which a proof exists.
func needsBatch(at fsm.Position) error {
	return &failure{
		reason: wire.ReasonProofNeedsBatch,
		message: fmt.Sprintf("proofs exist at sealed batches only: ask with consistency ANCHORED; the newest sealed batch is %d, root %x",
			at.Batch, at.Root),
		meta: map[string]string{
			wire.MetaBatch: strconv.FormatUint(at.Batch, 10), wire.MetaRoot: hex.EncodeToString(at.Root[:]),
		},
	}
}

// codeOf returns the status code of a reason: the middle column of the table in deploy/manual/integrate/api.md.
func codeOf(r wire.Reason) codes.Code {
	switch r {
	case wire.ReasonNotLeader, wire.ReasonNotApplied, wire.ReasonShuttingDown, wire.ReasonBroken, wire.ReasonStale, wire.ReasonUnavailableL1:
		return codes.Unavailable
	case wire.ReasonOverloaded, wire.ReasonDiskFull, wire.ReasonTooSlow, wire.ReasonSessionLimit:
		return codes.ResourceExhausted
	case wire.ReasonUnknownOutcome:
		return codes.Aborted
	case wire.ReasonInvalid:
		return codes.InvalidArgument
	case wire.ReasonKeyReused:
		return codes.AlreadyExists
	case wire.ReasonNotFound:
		return codes.NotFound
	case wire.ReasonNotSealed, wire.ReasonVersionReleased, wire.ReasonMarkReleased:
		return codes.OutOfRange
	case wire.ReasonProofNeedsBatch, wire.ReasonLineageChanged, wire.ReasonRefused, wire.ReasonLeaseLost,
		wire.ReasonProofRefused, wire.ReasonFenced, wire.ReasonStaleSequence:
		return codes.FailedPrecondition
	case wire.ReasonUnauthenticated:
		return codes.Unauthenticated
	case wire.ReasonDenied:
		return codes.PermissionDenied
	default:
		return codes.Internal
	}
}

// sentinelReason returns the reason of an error that needs no details. The more
// specific errors come first.
func sentinelReason(err error) (wire.Reason, bool) {
	for _, row := range []struct {
		target error
		reason wire.Reason
	}{
		{fsm.ErrPoisoned, wire.ReasonBroken},
		{cluster.ErrClosed, wire.ReasonShuttingDown},
		{fsm.ErrNoLineage, wire.ReasonNotApplied},
		{cluster.ErrNotApplied, wire.ReasonNotApplied},
		{fsm.ErrVersionReleased, wire.ReasonVersionReleased},
		{fsm.ErrUnknownBatch, wire.ReasonNotSealed},
		{fsm.ErrSlowSubscriber, wire.ReasonTooSlow},
		{fsm.ErrFenced, wire.ReasonFenced},
		{session.ErrTooManySessions, wire.ReasonSessionLimit},
		{session.ErrUnknown, wire.ReasonNotFound},
		{fsm.ErrNotListed, wire.ReasonNotFound},
	} {
		if errors.Is(err, row.target) {
			return row.reason, true
		}
	}
	return "", false
}

// statusError turns err into the gRPC status that the caller gets. A status
// that came from the leader stays as it is.
func statusError(err error) error {
	if err == nil {
		return nil
	}
	var (
		unknown   *cluster.UnknownOutcomeError
		notLeader *cluster.NotLeaderError
		overload  *cluster.OverloadError
		noRoom    *cluster.DiskError
		tooLarge  *cluster.TooLargeError
		field     *wire.FieldError
		own       *failure
		no        *RefusedError
		ended     *stream.Error
	)
	switch {
	case errors.As(err, &unknown):
		return newStatus(wire.ReasonUnknownOutcome, err.Error(), nil, 0, nil)
	case errors.As(err, &notLeader):
		return newStatus(wire.ReasonNotLeader, err.Error(), leaderMeta(notLeader), 0, nil)
	case errors.As(err, &overload):
		return newStatus(wire.ReasonOverloaded, err.Error(), nil, overload.RetryAfter, nil)
	case errors.As(err, &noRoom):
		return newStatus(wire.ReasonDiskFull, err.Error(), nil, noRoom.RetryAfter, nil)
	case errors.As(err, &tooLarge):
		return newStatus(wire.ReasonInvalid, err.Error(), nil, 0, nil)
	case errors.As(err, &field):
		return newStatus(wire.ReasonInvalid, field.Error(), nil, 0, &errdetails.BadRequest{
			FieldViolations: []*errdetails.BadRequest_FieldViolation{{Field: field.Field, Description: field.Problem}},
		})
	case errors.As(err, &no):
		return newStatus(wire.ReasonRefused, no.Error(), nil, 0, nil)
	case errors.As(err, &own):
		return newStatus(own.reason, own.message, own.meta, 0, nil)
	case errors.As(err, &ended):
		return newStatus(ended.Reason, ended.Message, ended.Metadata, 0, nil)
	}
	if reason, ok := sentinelReason(err); ok {
		return newStatus(reason, err.Error(), nil, 0, nil)
	}
	if _, ok := status.FromError(err); ok { // after the errors above, which may wrap a status
		return err
	}
	if errors.Is(err, context.Canceled) || errors.Is(err, context.DeadlineExceeded) {
		return status.FromContextError(err).Err()
	}
	return status.Error(codes.Internal, err.Error())
}

// reasonOf returns the reason that a caller would read in err; empty if it has none.
func reasonOf(err error) wire.Reason { return wire.ErrorDetails(statusError(err)).Reason }

func leaderMeta(e *cluster.NotLeaderError) map[string]string {
	if e.LeaderID == "" {
		return nil
	}
	return map[string]string{wire.MetaLeader: e.LeaderID, wire.MetaLeaderAddress: e.LeaderRPC}
}

func newStatus(
	reason wire.Reason, message string, meta map[string]string, retry time.Duration, bad *errdetails.BadRequest,
) error {
	details := []protoadapt.MessageV1{
		&errdetails.ErrorInfo{Reason: string(reason), Domain: wire.Domain, Metadata: meta},
	}
	if retry > 0 {
		details = append(details, &errdetails.RetryInfo{RetryDelay: durationpb.New(retry)})
	}
	if bad != nil {
		details = append(details, bad)
	}
	st := status.New(codeOf(reason), message)
	if detailed, err := st.WithDetails(details...); err == nil {
		return detailed.Err()
	}
	return st.Err()
}

// refused returns the error for a command that the state machine refused.
func refused(err error) error {
	if reason, ok := sentinelReason(err); ok {
		return fail(reason, "%v", err)
	}
	return fail(wire.ReasonRefused, "%v", err)
}
