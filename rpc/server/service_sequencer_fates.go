package server

import (
	"cmp"
	"context"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

func (q *sequencerService) GetRollback(ctx context.Context, req *pb.GetRollbackRequest) (*pb.GetRollbackResponse, error) {
	if _, err := q.cfg.Cluster.ReadBarrier(ctx); err != nil { // an older state may call a replayed transition undecided
		return nil, err
	}
	fates, err := q.cfg.Machine.Fates(cmp.Or(req.GetRollback(), q.cfg.Machine.Cursor().RollbackCount()))
	if err != nil {
		return nil, rollbackError(err)
	}
	first, _ := slices.BinarySearchFunc(fates.Runs, req.GetFirstSequence(), func(r fsm.Run, sequence uint64) int {
		return cmp.Compare(r.From+r.Count-1, sequence)
	})
	resp := &pb.GetRollbackResponse{Rollback: rollbackProto(&fates.Record), Stage: pb.RollbackStage(fates.Stage)}
	for _, r := range fates.Runs[first:] {
		if len(resp.GetReturned()) == listedAtOnce {
			resp.NextSequence = r.From
			break
		}
		resp.Returned = append(resp.Returned,
			&pb.ReturnedRun{FirstSequence: r.From, Count: r.Count, NewSequence: r.As, Rollbacks: r.Rollbacks})
	}
	return resp, nil
}
