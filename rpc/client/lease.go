package client

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// ErrFenced says that this program does not hold the sequencer's lease: its lease has ended, or it may not take the
// lease now. A submission that is answered so has never run. Follow the stream to its end, compare the checksums, and
// lead again. The error also matches ErrSessionLost.
var ErrFenced = fmt.Errorf("%w: fenced", ErrSessionLost)

// Lease is the right to trade, which one sequencer has at a time. Renew and Resign may be called from any goroutine.
type Lease struct {
	// Granted has the lease's epoch and terms, and the mark and checksums of the state in which it began.
	Granted *pb.LeadResponse
	// Session is the only session that trades. In checked mode use SubmitClaimed, or SendClaimed of its Stream. It
	// cannot be resumed: a program that restarts leads again.
	Session *Session
}

// GetLease reads the lease, and the mark and checksums of the newest state.
func (c *Client) GetLease(ctx context.Context) (*pb.GetLeaseResponse, error) {
	resp, err := Ask(ctx, c, pb.NewCoreServiceClient, pb.CoreServiceClient.GetLease, &pb.GetLeaseRequest{})
	if err != nil {
		return nil, fmt.Errorf("get lease: %w", err)
	}
	return resp, nil
}

// Lead takes the lease, or fails with ErrFenced. It draws a nonce if the request has none. After ErrUnknownOutcome,
// repeat the call with a nonce of your own, or wait until the lease has expired.
//
// In checked mode the request must have protocol 2, by which the caller promises to apply the policies and to handle
// exit requests. In attested mode that protocol asks nothing of the caller, and is the default.
//
// Every submission that the cluster takes renews the lease. Call Renew whenever no receipt has come for a third of the
// lease's duration: the holder may be idle, or the cluster overloaded.
func (c *Client) Lead(ctx context.Context, req *pb.LeadRequest) (*Lease, error) {
	req = proto.CloneOf(req)
	if len(req.GetNonce()) == 0 {
		req.Nonce = make([]byte, 16)
		rand.Read(req.Nonce)
	}
	req.RefuseUsedIdsMs = cmp.Or(req.GetRefuseUsedIdsMs(), c.refuseMs())
	if req.GetMode() != pb.CoreMode_CORE_MODE_CHECKED {
		req.Protocol = cmp.Or(req.GetProtocol(), command.Protocol2)
	}
	resp, err := ask(ctx, c.urgent, pb.NewCoreServiceClient, pb.CoreServiceClient.Lead, req)
	if err != nil {
		return nil, fmt.Errorf("lead: %w", markFenced(err))
	}
	s := &Session{client: c, window: int(resp.GetMaxInFlight()), reference: resp.GetSession(), leased: true}
	s.state.ID, _ = session.Split(s.reference)
	s.state.Next = 1
	copy(s.state.Lineage[:], resp.GetMark().GetLineage())
	return &Lease{Granted: resp, Session: s}, nil
}

// minRenewRound is the least time that Renew gives the cluster before it begins again.
const minRenewRound = 200 * time.Millisecond

// Renew extends the lease by its duration, or fails with ErrFenced. It tries until ctx ends.
func (l *Lease) Renew(ctx context.Context) error {
	// A new leader of the cluster waits one duration for a renewal. A try at a replica that hangs, or the backoff that
	// has grown during the election, could take longer than that. So the tries are made in short rounds.
	round := max(time.Duration(l.Granted.GetLease().GetDurationMs())*time.Millisecond/3, minRenewRound)
	req := &pb.RenewRequest{Session: l.Granted.GetSession()}
	for {
		limited, cancel := context.WithTimeout(ctx, round)
		_, err := ask(limited, l.Session.client.urgent, pb.NewCoreServiceClient, pb.CoreServiceClient.Renew, req)
		cancel()
		if err == nil {
			return nil
		}
		if !errors.Is(err, context.DeadlineExceeded) || ctx.Err() != nil {
			return fmt.Errorf("renew the lease: %w", markFenced(err))
		}
	}
}

// Resign ends the lease, unless it has ended already, so that a standby can lead at once. Submissions that are still in
// flight are fenced, so close the session's Stream first.
func (l *Lease) Resign(ctx context.Context) error {
	req := &pb.ResignRequest{Session: l.Granted.GetSession()}
	_, err := ask(ctx, l.Session.client.write, pb.NewCoreServiceClient, pb.CoreServiceClient.Resign, req)
	if err != nil {
		return fmt.Errorf("resign the lease: %w", err)
	}
	return nil
}

// markFenced makes an error with the reason FENCED match ErrFenced.
func markFenced(err error) error {
	if wire.ErrorDetails(err).Reason == wire.ReasonFenced {
		return fmt.Errorf("%w: %w", ErrFenced, tryError{err})
	}
	return err
}

// leaseEnded reports whether a receipt says that the session's lease has ended. That settles the submission: had an
// earlier try run, the cluster would have answered with its receipt.
func (s *Session) leaseEnded(r *pb.Receipt) bool {
	return s.leased && r.GetStatus() == pb.ReceiptStatus_RECEIPT_STATUS_FENCED
}
