package client_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// hangingReplica is a replica that does not answer the first submission.
type hangingReplica struct {
	pb.UnimplementedSequencerServiceServer
	calls    atomic.Int32
	deadline atomic.Bool // the first one came with a deadline
}

func (h *hangingReplica) SubmitOne(ctx context.Context, req *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	if h.calls.Add(1) == 1 {
		_, ok := ctx.Deadline()
		h.deadline.Store(ok)
		<-ctx.Done()
		return nil, context.Cause(ctx)
	}
	return &pb.SubmitOneResponse{Receipt: &pb.Receipt{
		Session: req.GetSession(), Sequence: req.GetSubmission().GetSequence(), Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED,
	}}, nil
}

// A replica that hangs costs one try, not the whole call, even if a dial option sets another service config.
func TestAReplicaThatHangsCostsOneTry(t *testing.T) {
	h := &hangingReplica{}
	c, _ := clientOfFake(t, client.Config{
		TryTimeout: 50 * time.Millisecond, DialOptions: []grpc.DialOption{grpc.WithDefaultServiceConfig(`{}`)},
	}, &pb.SequencerService_ServiceDesc, h)
	s := c.ResumeSession(client.SessionState{ID: 7, Next: 3})
	mustAccept(t, s, bid(100, 5, 77))
	if h.calls.Load() < 2 || !h.deadline.Load() || s.State().Next != 4 {
		t.Errorf("%d calls, deadline %v, next %d", h.calls.Load(), h.deadline.Load(), s.State().Next)
	}
}
