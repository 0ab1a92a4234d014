package client

import (
	"context"
	"sort"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Fates is what became of the transitions that a rollback removed.
type Fates struct{ *pb.GetRollbackResponse }

// Fates returns what became of a rollback's transitions, or for 0 of the newest one's. It needs minimum version 6.
func (c *Client) Fates(ctx context.Context, rollback uint64) (Fates, error) {
	var all *pb.GetRollbackResponse
	for req := (&pb.GetRollbackRequest{Rollback: rollback}); ; {
		page, err := Ask(ctx, c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.GetRollback, req)
		if err != nil {
			return Fates{}, err
		}
		// The first page's stage counts, because a later one may call final what the first pages do not show.
		if all == nil {
			all = page
		} else {
			all.Returned = append(all.Returned, page.GetReturned()...)
		}
		req = &pb.GetRollbackRequest{Rollback: page.GetRollback().GetNumber(), FirstSequence: page.GetNextSequence()}
		if all.NextSequence = 0; req.GetFirstSequence() == 0 {
			return Fates{all}, nil
		}
	}
}

// Returned reports whether a removed transition has come back, by the accepted sequence in its receipt. Its new
// sequence is also the new id of an order.
func (f Fates) Returned(sequence uint64) (newSequence uint64, returned bool) {
	runs := f.GetReturned()
	i := sort.Search(len(runs), func(i int) bool { return runs[i].GetFirstSequence()+runs[i].GetCount() > sequence })
	if i == len(runs) || runs[i].GetFirstSequence() > sequence {
		return 0, false
	}
	return runs[i].GetNewSequence() + sequence - runs[i].GetFirstSequence(), true
}

// Gone reports whether a removed transition is gone for good, so that submitting it again cannot make it run twice.
func (f Fates) Gone(sequence uint64) bool {
	_, returned := f.Returned(sequence)
	r := f.GetRollback()
	return !returned && f.GetStage() == pb.RollbackStage_ROLLBACK_STAGE_FINAL &&
		r.GetToSequence() < sequence && sequence <= r.GetFromSequence()
}
