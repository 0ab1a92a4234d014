package client

import (
	"fmt"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The status of a receipt decides about its sequence number: it is used up, still free (try again), or lost with the session.

// checkSettled returns nil if the receipt settles the submission. If the submission had no effect and its number is still
// free, the error allows another try. If the session is gone or belongs to another program, the error is ErrSessionLost; an
// earlier try may then have had an effect. All earlier submissions must be settled.
func (s *Session) checkSettled(r *pb.Receipt) error {
	switch r.GetStatus() {
	case pb.ReceiptStatus_RECEIPT_STATUS_HALTED, pb.ReceiptStatus_RECEIPT_STATUS_WINDOW_FULL:
		return &notTakenError{receipt: r}
	case pb.ReceiptStatus_RECEIPT_STATUS_UNKNOWN_SESSION, pb.ReceiptStatus_RECEIPT_STATUS_EXPIRED:
		return fmt.Errorf("%w: sequence %d of session %d is %v", ErrSessionLost, r.GetSequence(), r.GetSession(), r.GetStatus())
	case pb.ReceiptStatus_RECEIPT_STATUS_FENCED:
		return fmt.Errorf("%w; this program must stop submitting (session %d)", ErrTakenOver, r.GetSession())
	case pb.ReceiptStatus_RECEIPT_STATUS_CONFLICT:
		return fmt.Errorf("%w: sequence %d of session %d was used for another transition", ErrStaleState,
			r.GetSequence(), r.GetSession())
	case pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED: // a Session never repeats a number that it has acknowledged
		return misnumbered(fmt.Errorf("sequence %d of session %d was used and acknowledged", r.GetSequence(),
			r.GetSession()))
	case pb.ReceiptStatus_RECEIPT_STATUS_GAP: // all earlier numbers are settled, so no retry can fill the gap
		s.ahead = misnumbered(fmt.Errorf("session %d has not reached sequence %d; a recovery may have lost some",
			r.GetSession(), r.GetSequence()))
		return s.ahead
	default:
		s.ahead, s.failures = nil, 0
		return nil
	}
}

// notTakenError says that a submission was committed but not executed.
type notTakenError struct{ receipt *pb.Receipt }

func (e *notTakenError) Error() string {
	return fmt.Sprintf("sequence %d was not taken: %v", e.receipt.GetSequence(), e.receipt.GetStatus())
}

// GRPCStatus marks the error as one that another try may follow.
func (e *notTakenError) GRPCStatus() *status.Status { return status.New(codes.Unavailable, e.Error()) }

// Accepted reports whether a receipt belongs to a transition that took effect and was not reverted.
func Accepted(r *pb.Receipt) bool {
	s := r.GetStatus()
	return r.GetCode() == 0 &&
		(s == pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED || s == pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE)
}
