package client

import (
	"context"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// minFollowSilence is the least time without a message after which a reader that has caught up leaves its replica.
// Replicas send CaughtUp every second.
const minFollowSilence = 5 * time.Second

// Follow calls fn for each item of the stream of all transitions, until ctx ends or fn fails. req says where the stream
// begins; with nil it begins with a snapshot.
//
// If a replica fails or hangs, Follow continues at another one after the last item, so no item is missed or repeated.
// Only a snapshot that was interrupted begins again, with a page that has First set. To continue after a restart of
// the program, store each item's mark together with its effects, and pass the last one as req.After.
func (c *Client) Follow(ctx context.Context, req *pb.FollowRequest, fn func(*pb.FollowResponse) error) error {
	silence := max(c.cfg.TryTimeout, minFollowSilence)
	open := func(ctx context.Context, conn grpc.ClientConnInterface) (followStream, error) {
		ctx, cancel := context.WithCancel(ctx) // it ends with its parent, which streamOnce cancels
		stream, err := pb.NewStreamServiceClient(conn).Follow(ctx, req)
		return &timedFollow{followStream: stream, silence: silence, cancel: cancel}, err
	}
	return resume(ctx, c, "the stream", open, func(m *pb.FollowResponse) (news bool, err error) {
		news = m.GetMark() != nil
		if news || m.GetRecords() != nil { // the reader has discarded its state, so its old mark is void
			next := &pb.FollowRequest{After: proto.CloneOf(m.GetMark()), WithReceipts: req.GetWithReceipts()}
			if !news {
				next.SnapshotBatch = req.GetSnapshotBatch()
			}
			req = next
		}
		return news, fn(m)
	})
}

type followStream = grpc.ServerStreamingClient[pb.FollowResponse]

// timedFollow cancels a stream that falls silent after it has caught up. Before that a replica may be silent for long,
// while it searches the archive or replays it.
type timedFollow struct {
	followStream
	silence time.Duration
	cancel  context.CancelFunc
	timer   *time.Timer // nil before the first CaughtUp; runs only inside Recv
}

func (s *timedFollow) Recv() (*pb.FollowResponse, error) {
	if s.timer != nil {
		s.timer.Reset(s.silence)
	}
	m, err := s.followStream.Recv()
	if s.timer == nil && m.GetCaughtUp() != nil {
		s.timer = time.AfterFunc(s.silence, s.cancel)
	}
	if s.timer != nil {
		s.timer.Stop()
	}
	return m, err
}
