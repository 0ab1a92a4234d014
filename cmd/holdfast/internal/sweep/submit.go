package sweep

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/poll"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// leaseDuration is the longest that a lease can have.
const leaseDuration = 10 * time.Minute

// takeSession opens a session that may move money. If the cluster is under a lease, it takes that over.
func (s *sweep) takeSession(ctx context.Context) error {
	if s.session != nil {
		return nil
	}
	if err := remote.CheckIntake(ctx, s.client); err != nil {
		return err
	}
	now, err := s.client.GetLease(ctx)
	if err != nil {
		return err
	}
	if now.GetLease().GetState() == pb.LeaseState_LEASE_STATE_FREE {
		if s.session, err = s.client.OpenSession(ctx, "sweep"); err == nil {
			s.release = s.session.Close
		}
		return err
	}
	layers, err := client.Ask(ctx, s.client, pb.NewVerifyServiceClient, pb.VerifyServiceClient.Layers, &pb.LayersRequest{})
	if err != nil {
		return err
	}
	if layers.GetCores().GetRequired() {
		return exitcode.Usagef("the sweep takes the sequencer's lease, and no core would then attest its batches: " +
			"run `holdfast config set core.required false`")
	}
	s.app.Progress("taking the lease from %s", now.GetLease().GetHolder())
	lease, err := s.client.Lead(ctx, &pb.LeadRequest{
		ExpectedEpoch: now.GetLease().GetEpoch(), TakeOver: true, Holder: "sweep",
		Mode: pb.CoreMode_CORE_MODE_ATTESTED, DurationMs: leaseDuration.Milliseconds(),
	})
	if err != nil {
		return err
	}
	held, stop := context.WithCancel(ctx)
	s.session, s.leased = lease.Session, true
	s.release = func(ctx context.Context) error {
		stop()
		return lease.Resign(ctx)
	}
	go func() { // reading a large book takes long; a submission reports a lease that has ended
		for lease.Renew(held) == nil {
			poll.Pause(held, leaseDuration/10)
		}
	}()
	return nil
}

// submit submits steps of the plan. A rejection is no error if the next plan knows what to do.
func (s *sweep) submit(ctx context.Context, steps []command.Transition) error {
	if err := s.takeSession(ctx); err != nil {
		return err
	}
	s.app.Progress("submitting %d transitions", len(steps))
	var rejection, unsent error
	done := 0
	stream := s.session.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
		for _, receipt := range r.Receipts {
			t := steps[done]
			if done++; rejection == nil && !slices.Contains([]state.Code{
				state.Accepted, state.NoChange, state.NothingToCancel, state.InsufficientBalance,
			}, state.Code(receipt.GetCode())) {
				rejection = fmt.Errorf("%s of account %d, asset %d: rejected: %s; remove the cause, and run this again",
					t.Kind, t.Account, t.Asset, receipt.GetCodeName())
			}
		}
	})
	for group := range slices.Chunk(steps, wire.MaxGroup) {
		if unsent = stream.Send(ctx, group); unsent != nil {
			break
		}
	}
	err := stream.Close(ctx)
	return cmp.Or(err, unsent, rejection)
}

// await waits until all that is accepted has reached a head. Only an operator may ask the cluster to hurry.
func (s *sweep) await(ctx context.Context, head pb.Head) error {
	_, err := remote.AwaitHead(ctx, s.app.Printer, s.client, head)
	if wire.ErrorDetails(err).Reason != wire.ReasonDenied {
		return err
	}
	now, err := s.client.GetLease(ctx)
	if newest := now.GetMark().GetSequence(); err == nil && newest > 0 {
		subject := &pb.FinalityRequest_AcceptedSequence{AcceptedSequence: newest}
		_, err = s.client.WaitFor(ctx, &pb.FinalityRequest{Subject: subject}, head)
	}
	return err
}
