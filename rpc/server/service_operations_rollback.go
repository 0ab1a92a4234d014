package server

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

// listedAtOnce is the most transitions, fills, differences or changes in one message.
const listedAtOnce = 2048

func (o *operationsService) DescribeRollback(
	req *pb.DescribeRollbackRequest, out grpc.ServerStreamingServer[pb.DescribeRollbackResponse],
) error {
	if req.ToBatch != nil && req.GetRollback() != 0 {
		return &wire.FieldError{Field: "to_batch", Problem: "must not be given together with rollback"}
	}
	if _, err := o.cfg.Cluster.ReadBarrier(out.Context()); err != nil {
		return err
	}
	removed, err := o.removedBy(req)
	if err != nil {
		return rollbackError(err)
	}
	page, weight := &pb.DescribeRollbackResponse{Rollback: rollbackProto(&removed.Record)}, 0
	for i := 0; i < len(removed.Batches) && err == nil && removed.Batches[i].HasReceipts(); i++ {
		err = removed.Batches[i].Each(func(x *fsm.Removed) error {
			m, failed := revertedProto(removed.Batches[i].Number, x)
			page.Transitions = append(page.Transitions, m)
			if weight += 1 + len(x.Receipt.Fills) + len(x.Receipt.Reductions); failed == nil && weight >= listedAtOnce {
				failed, page, weight = out.Send(page), &pb.DescribeRollbackResponse{}, 0
			}
			return failed
		})
	}
	if err != nil {
		return err
	}
	return out.Send(page)
}

func (o *operationsService) removedBy(req *pb.DescribeRollbackRequest) (fsm.Reverted, error) {
	machine := o.cfg.Machine
	switch {
	case req.ToBatch != nil:
		return machine.TryRollback(req.GetToBatch())
	case req.GetRollback() == 0:
		return machine.StillReverted(machine.Cursor().RollbackCount())
	}
	return machine.StillReverted(req.GetRollback())
}

// rollbackError translates the errors about a rollback and its replay for the caller.
func rollbackError(err error) error {
	is := func(targets ...error) bool {
		return slices.ContainsFunc(targets, func(target error) bool { return errors.Is(err, target) })
	}
	switch {
	case is(fsm.ErrUnknownRollback, fsm.ErrUnknownBatch):
		return fail(wire.ReasonNotFound, "%v", err)
	case is(fsm.ErrRevertedReleased, fsm.ErrVersionReleased, fsm.ErrNoReceipts):
		return fail(wire.ReasonVersionReleased, "%v", err)
	case is(fsm.ErrNothingToRedo, fsm.ErrRedoRunning, fsm.ErrActivation, fsm.ErrBatchFull, cursor.ErrFrozen,
		cursor.ErrRemovalNotFinal, undone.ErrException, manager.ErrReplayStopped):
		return fail(wire.ReasonRefused, "%v", err)
	}
	return operationError(err)
}

func (o *operationsService) Replay(req *pb.ReplayRequest, out grpc.ServerStreamingServer[pb.ReplayResponse]) error {
	order, err := parseReplayOrder(req)
	if err != nil {
		return err
	}
	op, err := o.requireOperations()
	if err != nil {
		return err
	}
	if !o.cfg.Cluster.IsLeader() {
		return relay(o.forwarder, pb.NewOperationsServiceClient, pb.OperationsServiceClient.Replay, req, out)
	}
	if _, err = o.cfg.Cluster.ReadBarrier(out.Context()); err != nil {
		return err
	}
	done, err := op.Replay(out.Context(), order, progressSender(func(p *pb.Progress) error {
		return out.Send(&pb.ReplayResponse{Progress: p})
	}))
	if err != nil {
		return rollbackError(err)
	}
	if err = sendReview(out, &done.Review); err != nil {
		return err
	}
	result := &pb.ReplayResult{Transitions: done.Review.Transitions, Payout: payoutProto(done.Payout), Done: done.Done}
	if done.Obstacle != nil {
		result.Obstacle = done.Obstacle.Error()
	}
	return out.Send(&pb.ReplayResponse{Result: result})
}

func parseReplayOrder(req *pb.ReplayRequest) (order manager.ReplayOrder, _ error) {
	var ranges []command.SequenceRange
	for i, s := range req.GetExceptSequences() {
		if s.GetFirst() == 0 || s.GetLast() < s.GetFirst() {
			field := fmt.Sprintf("except_sequences[%d]", i)
			return order, &wire.FieldError{Field: field, Problem: "must have 1 <= first <= last"}
		}
		ranges = append(ranges, command.SequenceRange{From: s.GetFirst(), To: s.GetLast()})
	}
	except := command.NewExceptions(req.GetExceptAccounts(), ranges)
	if req.GetAll() != (len(except.Accounts)+len(except.Sequences) == 0) {
		return order, &wire.FieldError{Field: "all", Problem: "must be set if there is no exception, and only then"}
	}
	order = manager.ReplayOrder{Except: except, Consent: req.GetConsent(), DryRun: req.GetDryRun()}
	order.Wait = time.Duration(min(req.GetWaitMs(), math.MaxInt32)) * time.Millisecond
	return order, errors.Join(checkLength("consent", order.Consent, 0, maxConsent),
		checkLength("reason", req.GetReason(), 0, command.MaxReason))
}

func sendReview(out grpc.ServerStreamingServer[pb.ReplayResponse], review *undone.Review) error {
	for differences := range slices.Chunk(review.Differences, listedAtOnce) {
		m := &pb.ReplayResponse{}
		for _, d := range differences {
			m.Differences = append(m.Differences, differenceProto(&d))
		}
		if err := out.Send(m); err != nil {
			return err
		}
	}
	for changes := range slices.Chunk(review.Changes, listedAtOnce) {
		m := &pb.ReplayResponse{}
		for _, c := range changes {
			m.Changes = append(m.Changes, &pb.BalanceChange{Account: c.Account, Asset: c.Asset, Amount: c.Amount, Falls: c.Falls})
		}
		if err := out.Send(m); err != nil {
			return err
		}
	}
	return nil
}

func differenceProto(d *undone.Difference) *pb.ReplayDifference {
	amounts := func(r undone.Result) *pb.ReplayAmounts {
		return &pb.ReplayAmounts{Filled: r.Filled, QuoteFilled: r.Quote, Fee: r.Fee, Remaining: r.Remaining, Amount: r.Amount}
	}
	m := &pb.ReplayDifference{
		AcceptedSequence: d.Sequence, Kind: d.Kind.String(), Account: d.Account, ClientOrderId: d.ClientID,
		Market: d.Market, Asset: d.Asset, Outcome: string(d.Outcome), Before: amounts(d.Was), After: amounts(d.Is),
	}
	if d.Outcome == undone.OutcomeRejected {
		m.CodeName = session.CodeName(d.Code)
	}
	return m
}
