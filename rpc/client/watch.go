package client

import (
	"context"
	"fmt"
	"strconv"
	"sync"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// WatchTrades calls fn for each fill of an account (0 for all accounts) and for each rollback, after the mark, or from
// now on if the mark is nil, until ctx ends or fn fails. A rollback voids the earlier fills whose batch is above its
// ToBatch. ready, if not nil, is called once, when no later fill can be missed.
func (c *Client) WatchTrades(
	ctx context.Context, account uint64, after *pb.FillMark, ready func(), fn func(*pb.WatchFillsResponse) error,
) error {
	begun := once(ready)
	return watch(ctx, c, "fills", func(ctx context.Context, s pb.SequencerServiceClient) (grpc.ServerStreamingClient[pb.WatchFillsResponse], error) {
		return s.WatchFills(ctx, &pb.WatchFillsRequest{Account: account, After: after})
	}, func() {}, func(m *pb.WatchFillsResponse) (news bool, err error) {
		if m.GetFill() != nil || m.GetRollback() != nil {
			err = fn(m)
		} else { // where the watch begins
			begun()
		}
		news = !proto.Equal(after, m.GetMark())
		after = m.GetMark()
		return news, err
	})
}

// RollbackError ends WatchFills, because fills that it has reported may be void: those whose batch is above
// Rollback.ToBatch. Undo them, and watch again after Mark.
type RollbackError struct {
	Mark     *pb.FillMark
	Rollback *pb.Rollback
}

func (e *RollbackError) Error() string {
	return fmt.Sprintf("rollback %d has voided the fills after batch %d",
		e.Rollback.GetNumber(), e.Rollback.GetToBatch())
}

// WatchFills is WatchTrades for a function that takes only fills. A rollback ends it with a *RollbackError.
func (c *Client) WatchFills(
	ctx context.Context, account uint64, after *pb.FillMark, ready func(), fn func(*pb.FillMark, *pb.Fill) error,
) error {
	return c.WatchTrades(ctx, account, after, ready, func(m *pb.WatchFillsResponse) error {
		if m.GetFill() == nil {
			return &RollbackError{Mark: m.GetMark(), Rollback: m.GetRollback()}
		}
		return fn(m.GetMark(), m.GetFill())
	})
}

// WatchHeads calls fn with the present heads, or with the changes since a mark, and then with each new change, until ctx
// ends or fn fails. If a replica fails, the watch continues at another one after the last change, so no change is missed or
// repeated. If no replica still has the changes since then, an answer says that there is a gap. ready, if not nil, is called
// once, when no later change can be missed.
func (c *Client) WatchHeads(ctx context.Context, after *pb.HeadsMark, ready func(), fn func(*pb.WatchHeadsResponse) error) error {
	return watch(ctx, c, "heads", func(ctx context.Context, s pb.SequencerServiceClient) (grpc.ServerStreamingClient[pb.WatchHeadsResponse], error) {
		return s.WatchHeads(ctx, &pb.WatchHeadsRequest{After: after})
	}, once(ready), func(m *pb.WatchHeadsResponse) (bool, error) {
		if m.GetGap() && m.GetMark().GetIndex() <= after.GetIndex() {
			return false, nil // a replica that is behind
		}
		after = m.GetMark()
		return true, fn(m)
	})
}

// WatchReverted calls fn for each entry that rollbacks removed after the mark, until
// ctx ends or fn fails. With a nil mark it begins at the oldest rollback that is not
// acknowledged. It may continue at another replica, and no entry is missed or
// repeated. If another reader acknowledges a rollback first, fn gets only the rollback
// itself, with Acknowledged set. ready, if not nil, is called once, when the watch has begun.
func (c *Client) WatchReverted(ctx context.Context, after *pb.RevertedMark, ready func(), fn func(*pb.WatchRevertedResponse) error) error {
	return c.watchReverted(ctx, after, 0, ready, fn)
}

// WatchRevertedFrom is WatchReverted for a reader without a mark. It begins no later than at a rollback, even if that
// is acknowledged.
func (c *Client) WatchRevertedFrom(
	ctx context.Context, rollback uint64, ready func(), fn func(*pb.WatchRevertedResponse) error,
) error {
	return c.watchReverted(ctx, nil, rollback, ready, fn)
}

func (c *Client) watchReverted(
	ctx context.Context, after *pb.RevertedMark, from uint64, ready func(), fn func(*pb.WatchRevertedResponse) error,
) error {
	return watch(ctx, c, "reverted transitions", func(ctx context.Context, s pb.SequencerServiceClient) (grpc.ServerStreamingClient[pb.WatchRevertedResponse], error) {
		stream, err := s.WatchReverted(ctx, &pb.WatchRevertedRequest{After: after, FromRollback: from})
		if err == nil && from == 0 {
			// Until the first entry there is no mark, and a rollback may be acknowledged while this watch reconnects.
			header, _ := stream.Header() // the first Recv returns the error
			for _, first := range header.Get(wire.HeaderFirstRollback) {
				from, _ = strconv.ParseUint(first, 10, 64)
			}
		}
		return stream, err
	}, once(ready), func(m *pb.WatchRevertedResponse) (bool, error) {
		after = m.GetMark()
		return true, fn(m)
	})
}

// AcknowledgeReverted says that the caller has read everything that this rollback and all earlier ones removed. It may be
// repeated.
func (c *Client) AcknowledgeReverted(ctx context.Context, rollback uint64) error {
	req := &pb.AcknowledgeRevertedRequest{Rollback: rollback}
	_, err := ask(ctx, c.write, pb.NewSequencerServiceClient, pb.SequencerServiceClient.AcknowledgeReverted, req)
	return err
}

// once returns a function whose first call runs f, and whose later calls do nothing. f may be nil.
func once(f func()) func() {
	if f == nil {
		return func() {}
	}
	return sync.OnceFunc(f)
}

// watchOpener asks a replica for the stream of a watch.
type watchOpener[M any] func(context.Context, pb.SequencerServiceClient) (grpc.ServerStreamingClient[M], error)

// notifying returns an opener that also calls begun when the replica begins to answer.
func (o watchOpener[M]) notifying(
	begun func(),
) func(context.Context, grpc.ClientConnInterface) (grpc.ServerStreamingClient[M], error) {
	return func(ctx context.Context, conn grpc.ClientConnInterface) (grpc.ServerStreamingClient[M], error) {
		stream, err := o(ctx, pb.NewSequencerServiceClient(conn))
		if err == nil {
			if _, herr := stream.Header(); herr == nil {
				begun()
			}
		}
		return stream, err
	}
}

// watch keeps an endless stream going, at any replica, until ctx ends or take fails. open asks for the messages after the
// last one that take got, so that none is missed or repeated. take reports whether the message had news. begun is called
// each time that a replica begins to answer.
func watch[M any](
	ctx context.Context, c *Client, what string, open watchOpener[M], begun func(), take func(*M) (news bool, err error),
) error {
	return resume(ctx, c, what, open.notifying(begun), take)
}

// resume is watch for a stream of any service.
func resume[M any](
	ctx context.Context, c *Client, what string,
	open func(context.Context, grpc.ClientConnInterface) (grpc.ServerStreamingClient[M], error),
	take func(*M) (news bool, err error),
) error {
	for n, released := 0, 0; ; n++ {
		addr := c.target(false)
		conn, err := c.conn(addr)
		var stop error
		if err == nil {
			_, err = streamOnce(ctx, conn, func(m *M) error {
				var news bool
				if news, stop = take(m); news {
					n, released = 0, 0
				}
				return stop
			}, open)
		}
		if stop != nil {
			return stop
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		if err == nil {
			err = status.Error(codes.Unavailable, "the replica ended the watch")
		}
		reason := wire.ErrorDetails(err).Reason
		lacks := reason == wire.ReasonMarkReleased || status.Code(err) == codes.Unimplemented
		if lacks && released < c.addresses() {
			released++ // another replica may still have the entries after the mark, or run a newer release
		} else if !retryable(err) && reason != wire.ReasonTooSlow {
			return fmt.Errorf("watch %s: %w", what, err)
		}
		c.failed(addr, err)
		if werr := c.wait(ctx, n, err); werr != nil {
			return gaveUp(false, err, werr)
		}
	}
}
