package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/bench"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/devnet"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// provedRecords is the size of the largest range that a replica proves.
const provedRecords = 10_000

// crowd is a number of clients of one kind, each with a connection of its own.
type crowd struct {
	name    string
	clients int
	// A client repeats step. If step returns errDisconnected, the client ends without an error.
	step func(ctx context.Context, c crowdClient) error
}

// crowdClient is one client of a crowd.
type crowdClient struct {
	at     devnet.Endpoint
	conn   *grpc.ClientConn
	served *atomic.Int64
}

func crowds() []crowd {
	return []crowd{
		{"slow-watchers", 2000, func(ctx context.Context, c crowdClient) error {
			return c.listen(ctx, pb.SequencerService_WatchFills_FullMethodName, &pb.WatchFillsRequest{}, time.Second)
		}},
		{"book-watchers", 2000, func(ctx context.Context, c crowdClient) error {
			return c.listen(ctx, pb.SequencerService_WatchBook_FullMethodName, &pb.WatchBookRequest{Market: 1}, 0)
		}},
		{"proofs", 10, func(ctx context.Context, c crowdClient) error {
			_, err := pb.NewVerifyServiceClient(c.conn).Prove(ctx, largeProof())
			return err
		}},
		{"depths", 10, func(ctx context.Context, c crowdClient) error {
			_, err := pb.NewStateServiceClient(c.conn).GetDepth(ctx, &pb.GetDepthRequest{Market: 1, Levels: 1000})
			return err
		}},
		{"replays", 4, func(ctx context.Context, c crowdClient) error {
			ctx, cancel := context.WithTimeout(ctx, time.Second) // and then from the beginning again
			defer cancel()
			err := c.listen(ctx, pb.StreamService_Follow_FullMethodName, &pb.FollowRequest{FromSequence: 1, WithReceipts: true}, 0)
			if ctx.Err() != nil || status.Code(err) == codes.DeadlineExceeded {
				return nil
			}
			return err
		}},
		{"scrapes", 10, func(ctx context.Context, c crowdClient) error {
			return bench.Fetch(ctx, "http://"+c.at.HTTP+"/metrics", io.Discard)
		}},
		{"checkpoints", 1, func(ctx context.Context, c crowdClient) error {
			return c.listen(ctx, pb.RecoveryService_CreateCheckpoint_FullMethodName, &pb.CreateCheckpointRequest{}, time.Second)
		}},
		{"long-lists", 10, longestList()},
		{"half-requests", 200, func(ctx context.Context, c crowdClient) error {
			return errors.Join(errDisconnected, halfRequest(ctx, c.at, 3_900_000))
		}},
		{"unread-proofs", 1, func(ctx context.Context, c crowdClient) error { return unreadProofs(ctx, c.conn, 1000) }},
		{"unread-receipts", 25, func(ctx context.Context, c crowdClient) error { return unreadAnswers(ctx, c.conn) }},
	}
}

// CrowdNames returns the names of the crowds of Beside.
func CrowdNames() (names []string) {
	for _, c := range crowds() {
		names = append(names, c.name)
	}
	return names
}

// runClient runs one client of the crowd, until ctx ends.
func (c crowd) runClient(ctx context.Context, at devnet.Endpoint, served *atomic.Int64) error {
	conn, err := dialPlain(at)
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close() }()
	for err == nil {
		if err = c.step(ctx, crowdClient{at, conn, served}); ctx.Err() != nil {
			return nil // the slice is over
		}
		served.Add(1)
	}
	if errors.Is(err, errDisconnected) {
		return nil
	}
	return err
}

// request begins a call with one request. Its answers are read in their encoded form.
func request(ctx context.Context, conn *grpc.ClientConn, method string, req any) (grpc.ClientStream, error) {
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true}, method, grpc.ForceCodecV2(wire.NewCodec()))
	if err != nil {
		return nil, err
	}
	return stream, stream.SendMsg(req)
}

// listen reads a stream to its end, and pauses after each message.
func (c crowdClient) listen(ctx context.Context, method string, req any, rest time.Duration) error {
	stream, err := request(ctx, c.conn, method, req)
	for err == nil && ctx.Err() == nil {
		if err = stream.RecvMsg(new(wire.Raw)); err == nil {
			c.served.Add(1)
			if rest > 0 { // a reader at full speed sets no timers
				harness.Sleep(ctx, rest)
			}
		}
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// largeProof asks for the records of as many accounts as a replica proves at once.
func largeProof() *pb.ProveRequest {
	return &pb.ProveRequest{Range: &pb.KeyRange{From: state.AppendAccountKey(nil, 1), To: state.AppendAccountKey(nil, 1+provedRecords)}}
}

// unreadProofs asks for n large proofs and reads none.
func unreadProofs(ctx context.Context, conn *grpc.ClientConn, n int) error {
	for range n {
		if _, err := request(ctx, conn, pb.VerifyService_Prove_FullMethodName, largeProof()); err != nil {
			return errors.Join(errDisconnected, err)
		}
	}
	return awaitDisconnect(ctx, conn)
}

// longestList returns a step that asks for a proof of two million empty keys.
func longestList() func(context.Context, crowdClient) error {
	list := sync.OnceValue(func() *wire.Raw {
		one, _ := proto.Marshal(&pb.ProveRequest{Keys: []*pb.RecordKey{{}}}) // cannot fail
		return new(wire.Raw(bytes.Repeat(one, 2_000_000)))
	})
	return func(ctx context.Context, c crowdClient) error {
		if end := outcomeOf(c.listen(ctx, pb.VerifyService_Prove_FullMethodName, list(), 0)); end != string(wire.ReasonInvalid) {
			return fmt.Errorf("a list of two million keys ended as %q, and must be refused as invalid", end)
		}
		return nil
	}
}
