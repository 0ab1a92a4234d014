package client_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// quietReplica is a replica that ends the first watch before there was any fill of the account.
type quietReplica struct {
	pb.UnimplementedSequencerServiceServer
	began, passed *pb.FillMark
	calls         atomic.Int32
	resumed       atomic.Bool // the second watch began at the last mark of the first
}

func (q *quietReplica) WatchFills(req *pb.WatchFillsRequest, stream grpc.ServerStreamingServer[pb.WatchFillsResponse]) error {
	if q.calls.Add(1) == 1 {
		for _, m := range []*pb.FillMark{q.began, q.passed} {
			if err := stream.Send(&pb.WatchFillsResponse{Mark: m}); err != nil {
				return err
			}
		}
		return status.Error(codes.Unavailable, "the replica ends")
	}
	q.resumed.Store(proto.Equal(req.GetAfter(), q.passed))
	for _, m := range []*pb.WatchFillsResponse{
		{Mark: req.GetAfter()}, {Mark: &pb.FillMark{Lineage: q.began.GetLineage(), Index: 9}, Fill: &pb.Fill{Size: 5}},
	} {
		if err := stream.Send(m); err != nil {
			return err
		}
	}
	<-stream.Context().Done()
	return stream.Context().Err()
}

// A watch that loses its replica before any fill still resumes from a mark, and misses no fill in between.
func TestWatchFillsResumesBeforeTheFirstFill(t *testing.T) {
	q := &quietReplica{
		began:  &pb.FillMark{Lineage: make([]byte, 16), Index: 7, Offset: ^uint32(0)},
		passed: &pb.FillMark{Lineage: make([]byte, 16), Index: 8, Offset: 3},
	}
	c, _ := clientOfFake(t, client.Config{}, &pb.SequencerService_ServiceDesc, q)
	ready := 0
	err := c.WatchFills(within(t, time.Minute), 0, nil, func() { ready++ }, func(m *pb.FillMark, f *pb.Fill) error {
		if m.GetIndex() != 9 || f.GetSize() != 5 {
			t.Errorf("%v at %v", f, m)
		}
		return errEnough
	})
	if !errors.Is(err, errEnough) || ready != 1 || !q.resumed.Load() {
		t.Errorf("%v, ready %d times, resumed where it had come to: %t", err, ready, q.resumed.Load())
	}
}
