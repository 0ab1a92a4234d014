package client

import (
	"cmp"
	"context"
	"fmt"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// ResumeSession continues a session that was opened before. This program becomes the session's owner only with its
// first submission; a standby uses TakeOverSession. If the fate of some submissions was unknown, state.Next must be the
// number of the first one, and the same transitions must be submitted first. An ErrSessionLost then does not say
// whether they took effect before.
//
// If the session has acknowledged state.Next, or has not reached it, submissions get an error that matches
// ErrStaleState and not ErrSessionLost: the session is alive, and a new one would repeat or skip transitions. A program
// that replays a journal calls TakeOverSession with state.Next 0, and continues at that session's State().Next.
func (c *Client) ResumeSession(state SessionState) *Session {
	return &Session{client: c, state: state, resumedAt: state.Next}
}

// TakeOverSession is ResumeSession, but fences the previous owner at once: that program gets ErrTakenOver, and a
// linearizable read afterwards sees all that it has submitted. With state.Next 0 the session continues at the cluster's
// next number. Its first submission then drops the previous owner's receipts, so read those that you need before.
func (c *Client) TakeOverSession(ctx context.Context, state SessionState) (*Session, error) {
	s := c.ResumeSession(state)
	s.takenOver = true
	var resp *pb.ResumeSessionResponse
	err := c.write(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = s.resume(ctx, conn)
		return err
	})
	if wire.ErrorDetails(err).Reason == wire.ReasonNotFound {
		err = fmt.Errorf("%w: %w", ErrSessionLost, tryError{err})
	}
	s.state.Next = cmp.Or(state.Next, resp.GetNextSequence())
	if err == nil && s.state.Next == 0 {
		err = status.Error(codes.FailedPrecondition,
			"the replica is too old to name the next sequence; upgrade the cluster")
	}
	if err != nil {
		return nil, fmt.Errorf("take over session %d: %w", state.ID, err)
	}
	s.window = int(resp.GetMaxInFlight())
	copy(s.state.Lineage[:], resp.GetPosition().GetLineage())
	return s, nil
}

// ensureOwner makes this program the owner of a session that it continues, unless it is or has been the owner.
func (s *Session) ensureOwner(ctx context.Context, conn grpc.ClientConnInterface) error {
	if s.reference != 0 || s.stale != nil {
		return s.stale
	}
	ctx, cancel := context.WithTimeout(ctx, s.client.cfg.TryTimeout)
	defer cancel()
	resp, err := s.resume(ctx, conn)
	switch {
	case status.Code(err) == codes.Unimplemented: // from a replica before version 2, where sessions have no owners
		if err = s.client.checkOptions(resp); err == nil {
			s.reference = s.state.ID
		}
	case wire.ErrorDetails(err).Reason == wire.ReasonNotFound: // the submission's receipt will say so too
		s.reference, err = s.state.ID, nil
	}
	return err
}

// resume asks one replica to fence the session's owner, and checks that the session can continue at resumedAt. It does
// not touch state.Next, which a Stream advances concurrently.
func (s *Session) resume(ctx context.Context, conn grpc.ClientConnInterface) (*pb.ResumeSessionResponse, error) {
	c, at := s.client, s.resumedAt
	resp, err := pb.NewSequencerServiceClient(conn).ResumeSession(ctx, &pb.ResumeSessionRequest{
		Session: s.state.ID, NextSequence: at, RefuseUsedIdsMs: c.refuseMs(), StopOnRollback: c.cfg.StopOnRollback,
		ContinueAfterRollback: c.cfg.ContinueAfterRollback,
	})
	switch next := resp.GetNextSequence(); { // 0 from a replica before version 3
	case wire.ErrorDetails(err).Reason == wire.ReasonStaleSequence:
		s.stale = s.misnumbered(tryError{err})
	case err != nil:
		return nil, err
	case at != 0 && next != 0 && (at <= resp.GetAcknowledged() || at > next):
		s.stale = s.misnumbered(fmt.Errorf("it continues at sequence %d, and session %d at %d", at, s.state.ID, next))
	}
	if err = cmp.Or(s.stale, c.checkOptions(resp)); err != nil {
		return nil, err
	}
	s.reference = resp.GetReference()
	return resp, nil
}

// misnumbered returns the error for a sequence number that the session has acknowledged, or has not reached.
//
// It must be an error, although release 0.2.0 returned a receipt for an acknowledged number: the cluster no longer
// knows that number's transition, so a new order would pass for a replay and be lost. But programs of 0.2.0 answer
// ErrSessionLost with a new session, in which their replay would execute again. So the error matches ErrSessionLost
// only for the sessions of TakeOverSession and Lead, which those programs cannot have.
func (s *Session) misnumbered(cause error) error {
	if s.takenOver || s.leased {
		return fmt.Errorf("%w: %w", ErrStaleState, cause)
	}
	return misnumberedError{cause}
}

// misnumberedError matches ErrStaleState, but not the ErrSessionLost which that wraps.
type misnumberedError struct{ cause error }

func (e misnumberedError) Unwrap() error      { return e.cause }
func (misnumberedError) Is(target error) bool { return target == ErrStaleState }

func (e misnumberedError) Error() string {
	return fmt.Sprintf("this program's state is stale: %v; continue at the session's number, not in a new session",
		e.cause)
}
