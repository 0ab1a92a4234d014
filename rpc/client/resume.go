package client

import (
	"cmp"
	"context"
	"fmt"

	"google.golang.org/grpc"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// ResumeSession continues a session that was opened before. This program becomes the session's owner only with its
// first submission; a standby uses TakeOverSession. If the fate of some submissions was unknown, state.Next must be the
// number of the first one, and the same transitions must be submitted first. An ErrSessionLost then does not say
// whether they took effect before.
//
// If the session has acknowledged state.Next, or has not reached it, submissions get an error that matches
// ErrStaleState. A program that replays a journal then calls TakeOverSession with state.Next 0, and continues at that
// session's State().Next.
func (c *Client) ResumeSession(state SessionState) *Session {
	return &Session{client: c, state: state, resumedAt: state.Next}
}

// TakeOverSession is ResumeSession, but fences the previous owner at once: that program gets ErrTakenOver, and a
// linearizable read afterwards sees all that it has submitted. With state.Next 0 the session continues at the cluster's
// next number. Its first submission then drops the previous owner's receipts, so read those that you need before.
func (c *Client) TakeOverSession(ctx context.Context, state SessionState) (*Session, error) {
	s := c.ResumeSession(state)
	var resp *pb.ResumeSessionResponse
	err := c.write(ctx, func(ctx context.Context, conn grpc.ClientConnInterface) (err error) {
		resp, err = s.resume(ctx, conn)
		return err
	})
	if wire.ErrorDetails(err).Reason == wire.ReasonNotFound {
		err = fmt.Errorf("%w: %w", ErrSessionLost, tryError{err})
	}
	s.state.Next = cmp.Or(state.Next, resp.GetNextSequence())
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
	_, err := s.resume(ctx, conn)
	if wire.ErrorDetails(err).Reason == wire.ReasonNotFound { // the submission's receipt will say so too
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
	switch next := resp.GetNextSequence(); {
	case wire.ErrorDetails(err).Reason == wire.ReasonStaleSequence:
		s.stale = misnumbered(tryError{err})
	case err != nil:
		return nil, err
	case at != 0 && (at <= resp.GetAcknowledged() || at > next):
		s.stale = misnumbered(fmt.Errorf("it continues at sequence %d, and session %d at %d", at, s.state.ID, next))
	}
	if s.stale != nil {
		return nil, s.stale
	}
	s.reference = resp.GetReference()
	return resp, nil
}

// misnumbered returns the error for a sequence number that the session has acknowledged, or has not reached. A receipt
// would be wrong: the cluster no longer knows that number's transition, so a new order would pass for a replay.
func misnumbered(cause error) error {
	return fmt.Errorf("%w: %w; continue at the session's number, not in a new session", ErrStaleState, cause)
}
