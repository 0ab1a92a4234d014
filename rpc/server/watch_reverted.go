package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The offset of each entry follows from replicated state alone, so a watcher may
// resume at any replica. Offset 0 of a rollback is the rollback itself. Then
// come, for each batch, its submissions and its transitions.

func (q *sequencerService) WatchReverted(
	req *pb.WatchRevertedRequest, stream grpc.ServerStreamingServer[pb.WatchRevertedResponse],
) error {
	ctx := stream.Context()
	sub := q.cfg.Machine.Subscribe(subscriptionBuffer)
	defer func() { sub.Close() }()
	next, offset, err := q.resumeReverted(req)
	if err != nil {
		return err
	}
	header := metadata.Pairs(wire.HeaderFirstRollback, strconv.FormatUint(next, 10))
	if err := stream.SendHeader(header); err != nil { // tells the caller that it is watching now
		return err
	}
	for {
		for ; next <= uint64(len(q.cfg.Machine.Cursor().Rollbacks())); next, offset = next+1, 0 {
			reverted, err := q.cfg.Machine.Reverted(next)
			switch {
			case err == nil:
				err = q.sendReverted(stream, &reverted, offset)
			case !errors.Is(err, fsm.ErrRevertedReleased):
			case offset > 0 && !req.GetAfter().GetMore(): // the reader has all of it
				err = nil
			default:
				err = q.sendAcknowledged(stream, &reverted.Record, offset)
			}
			if err != nil {
				return err
			}
		}
		if err := nextRollback(ctx, q.contact.cutOff(), sub); errors.Is(err, fsm.ErrSlowSubscriber) {
			sub = q.cfg.Machine.Subscribe(subscriptionBuffer) // nothing is lost: the state has all entries
		} else if err != nil {
			return err
		}
	}
}

// resumeReverted returns the position of the first entry that a request asks for.
func (q *sequencerService) resumeReverted(req *pb.WatchRevertedRequest) (rollback, offset uint64, err error) {
	c, m := q.cfg.Machine.Cursor(), req.GetAfter()
	if m == nil {
		return min(c.RevertedAcknowledged()+1, cmp.Or(req.GetFromRollback(), math.MaxUint64)), 0, nil
	}
	if err := q.sameLineage(m.GetLineage()); err != nil {
		return 0, 0, err
	}
	if m.GetRollback() == 0 || m.GetOffset() == ^uint64(0) {
		return 0, 0, &wire.FieldError{Field: "after", Problem: "is not a mark that WatchReverted sent"}
	}
	if known := uint64(len(c.Rollbacks())); m.GetRollback() > known {
		return 0, 0, fail(wire.ReasonStale, "this replica has applied %d rollbacks; the mark is of rollback %d", known, m.GetRollback())
	}
	return m.GetRollback(), m.GetOffset() + 1, nil
}

// nextRollback waits for a rollback, or for a restored state, which may hold new
// ones.
func nextRollback(ctx context.Context, cutOff <-chan struct{}, sub *fsm.Subscription) error {
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-cutOff:
			return errCutOff
		case ev, ok := <-sub.C():
			if !ok {
				return sub.Err()
			}
			switch ev.(type) {
			case fsm.RolledBack, fsm.Restored:
				return nil
			}
		}
	}
}

// sendReverted sends the entries of a rollback, beginning at offset.
func (q *sequencerService) sendReverted(
	stream grpc.ServerStreamingServer[pb.WatchRevertedResponse], r *fsm.Reverted, offset uint64,
) error {
	lineage := q.cfg.Machine.Position().Lineage
	head := rollbackProto(&r.Record)
	for _, b := range r.Batches {
		head.Entries += uint64(len(b.Origins))
		if b.Payload != nil {
			head.Entries += b.Transitions
		}
	}
	at := uint64(0)
	send := func(m *pb.WatchRevertedResponse) error {
		at++
		if at <= offset {
			return nil
		}
		m.Mark = &pb.RevertedMark{
			Lineage: lineage[:], Rollback: r.Record.Number, Offset: at - 1, More: at <= head.GetEntries(),
		}
		return stream.Send(m)
	}
	if err := send(&pb.WatchRevertedResponse{Entry: &pb.WatchRevertedResponse_Rollback{Rollback: head}}); err != nil {
		return err
	}
	for _, b := range r.Batches {
		for _, o := range b.Origins {
			m := &pb.RevertedSubmissions{Batch: b.Number, Session: o.Session, From: o.From, To: o.To}
			if err := send(&pb.WatchRevertedResponse{Entry: &pb.WatchRevertedResponse_Submissions{Submissions: m}}); err != nil {
				return err
			}
		}
		err := b.Each(func(x *fsm.Removed) error {
			m, err := revertedProto(b.Number, x)
			if err != nil {
				return err
			}
			return send(&pb.WatchRevertedResponse{Entry: &pb.WatchRevertedResponse_Transition{Transition: m}})
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// revertedProto returns the message of a removed transition, in a form in which it can be submitted again.
func revertedProto(batch uint64, x *fsm.Removed) (m *pb.RevertedTransition, err error) {
	t := x.Transition
	m = &pb.RevertedTransition{Batch: batch, AcceptedSequence: x.Sequence}
	if t.Order != 0 { // a transition names its order by only one of the two ids
		m.ClientOrderId, t.ClientID = t.ClientID, 0
	}
	if (t.Kind == command.Withdraw || t.Kind == command.Transfer) && t.Account == state.FeeAccount {
		t.Status |= command.FromFees
	}
	if t.Kind == command.Transfer && t.Recipient() == state.FeeAccount {
		t.Status |= command.ToFees
	}
	if x.Receipt != nil {
		m.Receipt = wire.ReceiptProto(x.Receipt, batch, x.TimeMs)
	}
	if m.Transition, err = wire.TransitionProto(&t); err != nil {
		return nil, fmt.Errorf("reverted batch %d: %w", batch, err)
	}
	return m, nil
}

// sendAcknowledged tells a reader of a rollback whose entries from offset on it can no longer get.
func (q *sequencerService) sendAcknowledged(
	stream grpc.ServerStreamingServer[pb.WatchRevertedResponse], r *cursor.RollbackRecord, offset uint64,
) error {
	lineage, head := q.cfg.Machine.Position().Lineage, rollbackProto(r)
	head.Acknowledged = true
	return stream.Send(&pb.WatchRevertedResponse{
		Mark:  &pb.RevertedMark{Lineage: lineage[:], Rollback: r.Number, Offset: offset},
		Entry: &pb.WatchRevertedResponse_Rollback{Rollback: head},
	})
}

func rollbackProto(r *cursor.RollbackRecord) *pb.Rollback {
	return &pb.Rollback{
		Number: r.Number, ToBatch: r.To, FromBatch: r.From, ToSequence: r.AppliedTo, FromSequence: r.AppliedFrom,
		Reason: strings.ToValidUTF8(r.Reason, "\uFFFD"), TimeMs: r.TimeMs,
	}
}

func (q *sequencerService) AcknowledgeReverted(
	ctx context.Context, req *pb.AcknowledgeRevertedRequest,
) (*pb.AcknowledgeRevertedResponse, error) {
	if req.GetRollback() == 0 {
		return nil, &wire.FieldError{Field: "rollback", Problem: "must not be 0"}
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.forwarder, pb.NewSequencerServiceClient, pb.SequencerServiceClient.AcknowledgeReverted, req)
	}
	r, err := q.acknowledge(ctx, req.GetSession(), req.GetRollback())
	if err != nil {
		return nil, err
	}
	return &pb.AcknowledgeRevertedResponse{Position: positionProto(r.Position), Leader: q.cfg.NodeID}, nil
}

// acknowledge acknowledges a rollback for one session, or without a session for the cluster.
func (q *sequencerService) acknowledge(ctx context.Context, session, rollback uint64) (*fsm.Result, error) {
	if session == 0 {
		return record(ctx, q.cfg.Cluster, q.cfg.Machine, cursor.RevertedAcked{Rollback: rollback})
	}
	if err := q.checkOwner(ctx, session); err != nil {
		return nil, err
	}
	return q.proposeRollbackRule(ctx, command.SessionRollback{Session: session, Acknowledged: rollback})
}
