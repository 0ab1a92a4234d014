package client_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// shared sends one request of SubmitShared and returns its answer.
func shared(calls ...*pb.SubmitOneRequest) func(context.Context, grpc.ClientConnInterface) (*pb.SubmitSharedResponse, error) {
	return func(ctx context.Context, conn grpc.ClientConnInterface) (*pb.SubmitSharedResponse, error) {
		stream, err := pb.NewSequencerServiceClient(conn).SubmitShared(ctx)
		if err != nil {
			return nil, err
		}
		_ = stream.Send(&pb.SubmitSharedRequest{Calls: calls}) // Recv has the error
		return stream.Recv()
	}
}

// countedStream counts the messages that a client sends.
type countedStream struct {
	grpc.ClientStream
	sent *atomic.Int64
}

func (s countedStream) SendMsg(m any) error {
	s.sent.Add(1)
	return s.ClientStream.SendMsg(m)
}

// Sessions share a stream while their leader dies. Each order is executed once and gets its own receipt, and the program's
// interceptor sees every call.
func TestSharedCallsSurviveTheirLeader(t *testing.T) {
	const sessions, after = 16, 20
	g := startGroup(t, options{replicas: 3})
	var seen, messages atomic.Int64
	c, err := client.New(client.Config{Endpoints: g.endpoints(), DialOptions: []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
			seen.Add(1)
			return invoke(ctx, method, req, reply, conn, opts...)
		}),
		grpc.WithStreamInterceptor(func(ctx context.Context, d *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, opts ...grpc.CallOption) (grpc.ClientStream, error) {
			stream, err := open(ctx, d, conn, method, opts...)
			return countedStream{stream, &messages}, err
		}),
	}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = c.Close() }()
	ctx := within(t, 2*time.Minute)
	first, err := c.OpenSession(ctx, "setup")
	if err != nil {
		t.Fatal(err)
	}
	for _, x := range setup() {
		mustAccept(t, first, x)
	}
	var killed atomic.Bool
	var placed atomic.Int64
	var all errgroup.Group
	for range sessions {
		all.Go(func() (err error) {
			s, err := c.OpenSession(ctx, "trader")
			for left := after; err == nil && left > 0; placed.Add(1) {
				var r *pb.Receipt
				sequence := s.State().Next
				if r, err = s.Submit(ctx, bid(1, 1, 0)); err == nil && (!client.Accepted(r) || r.GetSession() != s.State().ID || r.GetSequence() != sequence) {
					err = fmt.Errorf("sequence %d of session %d got %v", sequence, s.State().ID, r)
				}
				if killed.Load() {
					left--
				}
			}
			return err
		})
	}
	for before := messages.Load(); messages.Load() < before+20 && ctx.Err() == nil; time.Sleep(time.Millisecond) {
		_, _, _ = c.FindLeader(ctx) // only the leader opens the stream
	}
	g.kill(g.leader())
	killed.Store(true)
	if err = all.Wait(); err != nil {
		t.Fatal(err)
	}
	if got, want := mustAccept(t, first, bid(1, 1, 0)).GetAcceptedSequence(), uint64(placed.Load())+uint64(len(setup()))+1; got != want {
		t.Errorf("%d transitions were accepted, want %d", got, want)
	}
	if seen.Load() < placed.Load() {
		t.Errorf("the interceptor saw %d calls for %d orders", seen.Load(), placed.Load())
	}
}

// The leader takes the valid calls of a request, and leaves the others to SubmitOne. A follower opens no stream.
func TestSharedStreamTakesWhatSucceeds(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	c := g.client(nil)
	s, err := c.OpenSession(within(t, time.Minute), "a")
	if err != nil {
		t.Fatal(err)
	}
	one, err := wire.SubmissionProto(&command.Submission{Sequence: 1, Transition: setup()[0]})
	if err != nil {
		t.Fatal(err)
	}
	id := s.State().ID
	var answers []*pb.SubmitOneResponse
	for end := time.Now().Add(time.Minute); (answers == nil || answers[2].GetReceipt() == nil) && time.Now().Before(end); { // leadership may move
		_ = c.At(t.Context(), g.leader().rpc, func(ctx context.Context, conn grpc.ClientConnInterface) error {
			resp, failed := shared(
				&pb.SubmitOneRequest{Submission: one}, &pb.SubmitOneRequest{Session: id, Submission: one, WaitFor: pb.Head_HEAD_FINALIZED},
				&pb.SubmitOneRequest{Session: id, Submission: one}, &pb.SubmitOneRequest{Session: id},
			)(ctx, conn)
			answers = resp.GetAnswers()
			return failed
		})
	}
	if len(answers) != 4 {
		t.Fatalf("answers %v", answers)
	}
	for i, a := range answers {
		if client.Accepted(a.GetReceipt()) != (i == 2) || (a.GetPosition() == nil) != (i != 2) {
			t.Errorf("call %d got %v", i, a)
		}
	}
	follower := g.follower()
	err = c.At(within(t, time.Minute), follower.rpc, func(ctx context.Context, conn grpc.ClientConnInterface) error {
		_, failed := shared(&pb.SubmitOneRequest{})(ctx, conn)
		return failed
	})
	if wire.ErrorDetails(err).Reason != wire.ReasonNotLeader && !follower.node.IsLeader() {
		t.Errorf("a follower: %v", err)
	}
}

// faultyReplica is a replica whose shared stream has the fault that the test sets. A receipt's order id says which way its
// call came.
type faultyReplica struct {
	resumable
	fault atomic.Value // string
}

const bySubmitOne, byStream = 1, 2

func receiptBy(way uint64, req *pb.SubmitOneRequest) *pb.SubmitOneResponse {
	return &pb.SubmitOneResponse{Receipt: &pb.Receipt{
		Session: req.GetSession(), Sequence: req.GetSubmission().GetSequence(), Status: pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED, OrderId: way,
	}}
}

func (m *faultyReplica) SubmitOne(_ context.Context, req *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	return receiptBy(bySubmitOne, req), nil
}

func (m *faultyReplica) SubmitShared(stream grpc.BidiStreamingServer[pb.SubmitSharedRequest, pb.SubmitSharedResponse]) error {
	err := stream.SendHeader(nil)
	for err == nil {
		var req *pb.SubmitSharedRequest
		if req, err = stream.Recv(); err != nil {
			break
		}
		answers := []*pb.SubmitOneResponse{receiptBy(byStream, req.GetCalls()[0])}
		switch m.fault.Load() {
		case "hangs":
			continue
		case "ends":
			return errCut
		case "refuses":
			answers[0] = &pb.SubmitOneResponse{}
		}
		err = stream.Send(&pb.SubmitSharedResponse{Answers: answers})
	}
	return err
}

// A call gets its receipt after each fault of the stream. A call with headers of its own never takes the stream.
func TestACallOutlivesItsSharedStream(t *testing.T) {
	for _, mood := range []string{"hangs", "ends", "refuses", "has headers", "is given up"} {
		t.Run(mood, func(t *testing.T) {
			m, l, server := &faultyReplica{}, listener(t), grpc.NewServer()
			pb.RegisterSequencerServiceServer(server, m)
			go func() { _ = server.Serve(l) }()
			defer server.Stop()
			c, err := client.New(client.Config{Endpoints: []string{l.Addr().String()}, TryTimeout: 500 * time.Millisecond})
			if err != nil {
				t.Fatal(err)
			}
			defer func() { _ = c.Close() }()
			s, ctx := c.ResumeSession(client.SessionState{ID: 7, Next: 1}), within(t, time.Minute)
			for mustAccept(t, s, bid(1, 1, 0)).GetOrderId() != byStream {
				if ctx.Err() != nil {
					t.Fatal("no call took the stream")
				}
			}
			m.fault.Store(mood)
			switch mood {
			case "has headers":
				ctx = metadata.AppendToOutgoingContext(ctx, "tenant", "a")
			case "is given up":
				m.fault.Store("hangs")
				if _, err = s.Submit(within(t, 20*time.Millisecond), bid(1, 1, 0)); err != nil && !errors.Is(err, client.ErrUnknownOutcome) {
					t.Errorf("a call whose context ends: %v", err)
				}
			}
			if r, err := s.Submit(ctx, bid(1, 1, 0)); err != nil || r.GetOrderId() != bySubmitOne {
				t.Errorf("%v, %v", r, err)
			}
		})
	}
}
