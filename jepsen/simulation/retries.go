package simulation

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// At the end of a run, the clients' receipts are compared with the cluster's answers to a retry.

// retryAll checks invariants 6 and 8: a retry gets the first receipt, or the answer that a rollback removed it.
func (s *simulation) retryAll(ctx context.Context) error {
	now, epoch := s.lineage.Load(), s.replicas[0].current().machine.Status().Lease.Epoch
	bySession := map[uint64][]record{}
	for _, r := range s.acked.records {
		if r.lineage == now && (r.key != "" || r.sequence != 0) && !now.grants.forgotten(r.session, epoch) {
			bySession[r.session] = append(bySession[r.session], r)
		}
	}
	for _, records := range bySession {
		for chunk := range slices.Chunk(records, 50) {
			var subs []submission
			for _, r := range chunk {
				subs = append(subs, r.submission)
			}
			answer, err := (&client{sim: s, lineage: now}).submit(ctx, subs, pb.Head_HEAD_UNSPECIFIED)
			if err != nil {
				return err
			}
			for i, again := range answer.GetReceipts() {
				r := chunk[i] // the receipt of a rejection names no batch, so any later rollback may have removed it
				now.Answered(r.request, again)
				if again.GetStatus() == reverted && !rolledBack(now.rollbacks, r.receipt.GetIndex(), math.MaxUint64) {
					return fmt.Errorf("invariants 6, 8: acknowledged %v, a retry says %v", r.receipt, again)
				}
			}
		}
	}
	return nil
}

// retryOldKeys repeats the keyed requests of lost clusters, as a client does whose answer was lost. A recovery may
// forget only the keys that are newer than its saved states.
func (s *simulation) retryOldKeys(ctx context.Context) error {
	for _, r := range s.acked.records {
		if r.key == "" || r.lineage.next == nil || !s.current().Stands(r.request) {
			continue
		}
		t, err := wire.TransitionProto(&r.transition)
		if err != nil {
			return err
		}
		request := &pb.SubmitOnceRequest{Transition: t, Key: r.key, Lineage: r.lineage.id[:]}
		if r.lineage.next == s.current() && r.receipt.GetIndex() <= r.lineage.saved {
			request.Lineage = nil // so only the key prevents a second execution
		}
		again, err := rpcclient.Ask(ctx, s.api, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce,
			request)
		if again.GetReceipt().GetStatus() != duplicate && wire.ErrorDetails(err).Reason != wire.ReasonLineageChanged {
			return errors.Join(fmt.Errorf("invariant 8: after a recovery, a used key is answered with %v",
				again.GetReceipt()), err)
		}
	}
	return nil
}
