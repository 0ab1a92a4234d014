package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A wait may continue at any replica, because a submission's session and number mean the same everywhere.

var (
	// ErrRejected says that the transition was rejected. It is in no batch.
	ErrRejected = errors.New("the transition was rejected")
	// ErrUnknownTransition says that the cluster has no record of the submission, transition or batch.
	ErrUnknownTransition = errors.New("the cluster has no record of it")
)

// RevertedError says that a rollback removed the subject of the wait. Its transition may come back, so submit
// it again only once [Fates.Gone] says that it will not.
type RevertedError struct{ Subject string }

func (e *RevertedError) Error() string { return e.Subject + " was reverted by a rollback" }

// OfReceipt names the submission of a receipt. The answer then takes at least the state of the receipt into account.
// A cluster forgets a finalized submission some time after its session or key has ended; then use OfAccepted.
func OfReceipt(r *pb.Receipt) *pb.FinalityRequest {
	q := OfSubmission(r.GetSession(), r.GetSequence())
	q.MinIndex, q.Rejected = r.GetIndex(), r.GetCode() != 0
	return q
}

// OfSubmission names a submission. Prefer OfReceipt: once a session has acknowledged a receipt, the cluster no longer
// knows that the submission was rejected, and reports the heads of the batch in whose time it arrived.
func OfSubmission(session, sequence uint64) *pb.FinalityRequest {
	return &pb.FinalityRequest{Subject: &pb.FinalityRequest_Submission{Submission: &pb.SubmissionKey{Session: session, Sequence: sequence}}}
}

// OfAccepted names an accepted transition by its number in the history.
func OfAccepted(n uint64) *pb.FinalityRequest {
	return &pb.FinalityRequest{Subject: &pb.FinalityRequest_AcceptedSequence{AcceptedSequence: n}}
}

// OfBatch names a batch.
func OfBatch(n uint64) *pb.FinalityRequest {
	return &pb.FinalityRequest{Subject: &pb.FinalityRequest_Batch{Batch: n}}
}

// Finality asks some replica how far a submission, transition or batch has come. With wait_ms 0 it answers at once.
func (c *Client) Finality(ctx context.Context, req *pb.FinalityRequest) (*pb.FinalityResponse, error) {
	resp, err := Ask(ctx, c, pb.NewFinalityServiceClient, pb.FinalityServiceClient.Finality, req)
	return resp, withAction("ask for finality", err)
}

// WaitFor waits until the subject of a request has reached the head, at any replica and across failovers. The error is a
// *RevertedError, ErrRejected, ErrUnknownTransition, or that of ctx. The last answer comes with each error.
// Without a leader nobody can tell that a submission is unknown, so WaitFor waits for one.
func (c *Client) WaitFor(ctx context.Context, of *pb.FinalityRequest, head pb.Head) (*pb.FinalityResponse, error) {
	req := &pb.FinalityRequest{
		Subject: of.GetSubject(), MinIndex: of.GetMinIndex(), Rejected: of.GetRejected(),
		WaitFor: head, WaitMs: (c.cfg.TryTimeout / 2).Milliseconds(),
	}
	var last *pb.FinalityResponse
	for {
		resp, err := c.Finality(ctx, req)
		if err != nil && last == nil && ctx.Err() != nil {
			return nil, cannotTell(of, err)
		}
		if err != nil {
			return last, err
		}
		switch resp.GetFinality().GetOutcome() {
		case pb.FinalityOutcome_FINALITY_OUTCOME_REACHED:
			return resp, nil
		case pb.FinalityOutcome_FINALITY_OUTCOME_REVERTED:
			return resp, &RevertedError{Subject: subjectText(of)}
		case pb.FinalityOutcome_FINALITY_OUTCOME_REJECTED:
			return resp, fmt.Errorf("%s: %w", subjectText(of), ErrRejected)
		case pb.FinalityOutcome_FINALITY_OUTCOME_UNKNOWN:
			if number := numberOf(last, resp); number != nil && req.GetSubmission() != nil {
				req.Subject = number.GetSubject()
				continue
			}
			return resp, fmt.Errorf("%s: %w", subjectText(of), ErrUnknownTransition)
		case pb.FinalityOutcome_FINALITY_OUTCOME_PENDING, pb.FinalityOutcome_FINALITY_OUTCOME_UNSPECIFIED: // ask again
		}
		if last = resp; ctx.Err() != nil {
			return resp, context.Cause(ctx)
		}
	}
}

// numberOf names a submission that the cluster has forgotten by a number from the last answer; nil if there is none. A
// cluster never forgets that a submission was reverted, so within a lineage the number still belongs to it.
func numberOf(last, unknown *pb.FinalityResponse) *pb.FinalityRequest {
	was, now := last.GetPosition(), unknown.GetPosition()
	switch f := last.GetFinality(); {
	case !bytes.Equal(was.GetLineage(), now.GetLineage()) || now.GetIndex() < was.GetIndex():
		return nil
	case f.GetAcceptedSequence() != 0:
		return OfAccepted(f.GetAcceptedSequence())
	case f.GetBatch() != 0:
		return OfBatch(f.GetBatch())
	default:
		return nil
	}
}

func cannotTell(of *pb.FinalityRequest, cause error) error {
	return fmt.Errorf("cannot tell now what became of %s: %w", subjectText(of), cause)
}

func subjectText(of *pb.FinalityRequest) string {
	switch x := of.GetSubject().(type) {
	case *pb.FinalityRequest_Submission:
		return fmt.Sprintf("sequence %d of session %d", x.Submission.GetSequence(), x.Submission.GetSession())
	case *pb.FinalityRequest_AcceptedSequence:
		return fmt.Sprintf("accepted transition %d", x.AcceptedSequence)
	case *pb.FinalityRequest_Batch:
		return fmt.Sprintf("batch %d", x.Batch)
	default:
		return "nothing"
	}
}

// SubmitAndWait submits one transition, and waits until it has reached a head. If only the wait fails, the receipt comes
// with the error: the transition was executed, and WaitFor can ask for its finality again.
func (s *Session) SubmitAndWait(ctx context.Context, t command.Transition, head pb.Head) (*pb.Receipt, *pb.FinalityResponse, error) {
	r, err := s.Submit(ctx, t)
	if err != nil {
		return nil, nil, err
	}
	f, err := s.client.WaitFor(ctx, OfReceipt(r), head)
	return r, f, err
}

// AtHead makes the options of a read at the newest batch that has reached a head. With withProof, the answer proves each
// record.
func AtHead(head pb.Head, withProof bool) *pb.ReadOptions {
	return &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_ANCHORED, Head: head, WithProof: withProof}
}
