package client

import (
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Each sequence number is given out once (invariant 8). The client repeats a submission until its fate is known. Until then no
// other transition gets its number, from Submit or from a Stream.

// Session is an open session: an identity for retries. Only one program may use it at a time.
type Session struct {
	client *Client
	state  SessionState
	window int // receipts that the cluster keeps for the session until they are acknowledged
	// reference is the session's name in requests; 0 until this program has resumed the session.
	reference uint64
	leased    bool   // the session belongs to a Lease
	resumedAt uint64 // state.Next when the session was resumed
	stale     error  // why the cluster's session cannot continue there
	ahead     error  // a receipt has shown that the cluster's session has not reached state.Next
	failures  int    // calls of backOff since the last settled receipt

	unsettled []byte // encoded submissions of unknown fate, beginning with number state.Next
	leader    string // the replica that answered last
}

// SessionState is the whole state of a session. Keep it to continue after a restart.
type SessionState struct {
	// ID is the session's id in the cluster.
	ID uint64
	// Next is the next sequence number.
	Next uint64
	// Lineage is the history that the session belongs to.
	Lineage [16]byte
}

// OpenSession opens a session. The owner is a name for people and logs.
func (c *Client) OpenSession(ctx context.Context, owner string) (*Session, error) {
	nonce := make([]byte, 16)
	rand.Read(nonce)
	req := &pb.OpenSessionRequest{
		Nonce: nonce, Owner: owner, RefuseUsedIdsMs: c.refuseMs(), StopOnRollback: c.cfg.StopOnRollback,
		ContinueAfterRollback: c.cfg.ContinueAfterRollback,
	}
	resp, err := ask(ctx, c.urgent, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession, req)
	if err != nil {
		return nil, fmt.Errorf("open session: %w", err)
	}
	s := &Session{client: c, window: int(resp.GetMaxInFlight()), state: SessionState{ID: resp.GetSession(), Next: 1}}
	s.reference = resp.GetReference()
	copy(s.state.Lineage[:], resp.GetPosition().GetLineage())
	return s, nil
}

// refuseMs is Config.RefuseUsedIDs in whole milliseconds, rounded up.
func (c *Client) refuseMs() int64 {
	return int64((c.cfg.RefuseUsedIDs + time.Millisecond - 1) / time.Millisecond)
}

// UnsettledError refuses a transition because earlier ones have an unknown fate, and hold the next sequence numbers. Submit
// those again first, in the same order, by Submit or by a Stream in groups of any size.
type UnsettledError struct {
	// Sequence is the number of the first of them.
	Sequence uint64
}

func (e *UnsettledError) Error() string {
	return fmt.Sprintf("the fate of sequence %d is unknown: submit the same transitions again first", e.Sequence)
}

// checkRepeats returns an *UnsettledError unless subs, which begin at state.Next, equal the unsettled submissions as far as
// both go.
func (s *Session) checkRepeats(subs []byte) error {
	n := min(len(subs), len(s.unsettled))
	if !bytes.Equal(subs[:n], s.unsettled[:n]) {
		return &UnsettledError{Sequence: s.state.Next}
	}
	return nil
}

// advance moves the session past subs, which are n submissions.
func (s *Session) advance(subs []byte, n int) {
	s.unsettled = s.unsettled[min(len(subs), len(s.unsettled)):]
	s.state.Next += uint64(n)
}

// State returns the state that ResumeSession needs.
func (s *Session) State() SessionState { return s.state }

// AcknowledgeRollback lets a session continue that a rollback has stopped. Call it when all submissions have their
// receipts, and the program has taken the rollbacks up to this number into account (see Client.WatchRevertedFrom). It
// fails if a later rollback has stopped the session.
func (s *Session) AcknowledgeRollback(ctx context.Context, rollback uint64) error {
	if len(s.unsettled) > 0 { // it could run afterwards
		return fmt.Errorf("acknowledge rollback %d: %w", rollback, &UnsettledError{Sequence: s.state.Next})
	}
	err := s.client.write(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		if err := s.ensureOwner(ctx, conn); err != nil {
			return err
		}
		req := &pb.AcknowledgeRevertedRequest{Rollback: rollback, Session: s.reference}
		_, err := pb.NewSequencerServiceClient(conn).AcknowledgeReverted(ctx, req)
		return err
	})
	return withAction(fmt.Sprintf("acknowledge rollback %d", rollback), err)
}

// Close closes the session in the cluster. It leaves open a session that it could not resume, which another program may
// use, and one that has lost transitions, so that TakeOverSession can still tell which.
func (s *Session) Close(ctx context.Context) error {
	if err := cmp.Or(s.stale, s.ahead); err != nil {
		return fmt.Errorf("close session %d: %w", s.state.ID, err)
	}
	err := s.client.write(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		_, err := pb.NewSequencerServiceClient(conn).CloseSession(ctx, &pb.CloseSessionRequest{Session: max(s.reference, s.state.ID)})
		if wire.ErrorDetails(err).Reason == wire.ReasonNotFound {
			return nil // closed before: by an earlier try, or by its expiry
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("close session %d: %w", s.state.ID, err)
	}
	return nil
}

// Submit submits one transition and returns its receipt, whether it was accepted or rejected. After an error that matches
// ErrUnknownOutcome, submit the same transition next, to learn its fate. Any other transition gets an *UnsettledError.
// No repetition helps if the error also matches ErrStaleState or ErrSessionLost.
func (s *Session) Submit(ctx context.Context, t command.Transition) (*pb.Receipt, error) {
	return s.SubmitClaimed(ctx, t, command.Claim{})
}

// SubmitClaimed is Submit for the session of a Lease in checked mode. If the claim differs, the receipt has the code
// state.ClaimDiffers, and the lease has ended.
func (s *Session) SubmitClaimed(ctx context.Context, t command.Transition, claim command.Claim) (*pb.Receipt, error) {
	sub := command.Submission{Session: s.state.ID, Sequence: s.state.Next, Transition: t, Claim: claim}
	one, err := wire.AppendSubmission(make([]byte, 0, 96), &sub)
	if err != nil {
		return nil, fmt.Errorf("submit: %w", err)
	}
	if err = s.checkRepeats(one); err != nil {
		return nil, fmt.Errorf("submit: %w", err)
	}
	before := len(s.unsettled) > 0
	var r *pb.Receipt
	look := s.client.newLookout()
	err = s.client.repeat(ctx, true, before, look, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		if err = s.ensureOwner(ctx, conn); err != nil { // without the lookout: a late copy would fence this program
			return err
		}
		req := wire.Raw(wire.AppendRequest(make([]byte, 0, len(one)+24), s.reference, one, s.state.Next-1))
		if r, err = s.submitOne(ctx, conn, &req, look); err != nil || s.leaseEnded(r) {
			return err
		}
		return s.checkSettled(r)
	})
	if err == nil && s.leaseEnded(r) {
		err = ErrFenced
	}
	if err != nil {
		switch {
		case !errors.Is(err, ErrUnknownOutcome):
			s.unsettled = nil // the submissions after it were not executed either
		case !before:
			s.unsettled = one
		}
		if errors.Is(err, ErrUnknownOutcome) || errors.Is(err, ErrStaleState) {
			s.backOff(ctx, err)
		}
		return nil, fmt.Errorf("submit sequence %d: %w", sub.Sequence, err)
	}
	s.advance(one, 1)
	return r, nil
}

// backOff delays an error that the client does not retry, but that a program may: its rule is to repeat a transition
// after ErrUnknownOutcome until it gets ErrSessionLost. Without the delay such a program would spin, and after a gap
// each of its calls would add an entry to the Raft log.
func (s *Session) backOff(ctx context.Context, err error) {
	if !errors.Is(err, ErrSessionLost) {
		_ = s.client.wait(ctx, s.failures, err) // err says more than the end of ctx
		s.failures++
	}
}

// submitOne sends a submission to one replica.
func (s *Session) submitOne(ctx context.Context, conn grpc.ClientConnInterface, req *wire.Raw, look *lookout) (*pb.Receipt, error) {
	var reply wire.Raw
	err := conn.Invoke(ctx, pb.SequencerService_SubmitOne_FullMethodName, req, &reply, s.client.codec, grpc.StaticMethod(), look)
	if err != nil {
		return nil, err
	}
	resp, err := decodeResponse(reply, 1, s.leader)
	if err != nil {
		return nil, err
	}
	s.leader = resp.GetLeader()
	if n := len(resp.GetReceipts()); n != 1 {
		return nil, fmt.Errorf("the server gave %d receipts for one submission", n)
	}
	return resp.GetReceipts()[0], nil
}
