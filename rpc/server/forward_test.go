package server

import (
	"context"
	"errors"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// echoLeader answers every request of a stream.
type echoLeader struct {
	pb.UnimplementedSequencerServiceServer
}

func (echoLeader) Submit(stream grpc.BidiStreamingServer[pb.SubmitRequest, pb.SubmitResponse]) error {
	for {
		req, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		if err := stream.Send(&pb.SubmitResponse{Leader: "n2", Receipts: []*pb.Receipt{{Session: req.GetSession()}}}); err != nil {
			return err
		}
	}
}

// followerOf is a follower's cluster, whose leader serves at an address.
type followerOf struct {
	*cluster.Node
	leader string
}

func (followerOf) IsLeader() bool             { return false }
func (l followerOf) Leader() (string, string) { return "n2", l.leader }

// serveOnLoopback serves s until the test ends, and returns its address.
func serveOnLoopback(t *testing.T, s *grpc.Server) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	done := make(chan error, 1)
	go func() { done <- s.Serve(l) }()
	t.Cleanup(func() {
		s.Stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return l.Addr().String()
}

// scriptedStream receives so many requests, and then the error end.
type scriptedStream struct {
	grpc.ServerStream
	ctx      context.Context
	requests byte
	end      error
	answers  int
}

func (s *scriptedStream) Context() context.Context { return s.ctx }

func (s *scriptedStream) RecvMsg(m any) error {
	if s.requests == 0 {
		return s.end
	}
	*m.(*wire.Raw) = wire.Raw{1 << 3, s.requests} // a session
	s.requests--
	return nil
}

func (s *scriptedStream) SendMsg(any) error {
	s.answers++
	return nil
}

// If a follower refuses a request of a forwarded stream, for example by the rate limit, the stream ends with that reason, as
// at the leader. The requests before it get their answers.
func TestPassedStreamEndsWithItsReason(t *testing.T) {
	leader := grpc.NewServer()
	pb.RegisterSequencerServiceServer(leader, echoLeader{})
	s, err := New(Config{NodeID: "n1", Cluster: followerOf{leader: serveOnLoopback(t, leader)}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	for name, c := range map[string]struct{ end, want error }{
		"no more": {io.EOF, nil},
		"refused": {errRefused, errRefused},
	} {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		stream := &scriptedStream{ctx: ctx, requests: 2, end: c.end}
		if err := (&sequencerService{Server: s}).forwardStream(stream); !errors.Is(err, c.want) || stream.answers != 2 {
			t.Errorf("%s: %d answers, %v; want 2 and %v", name, stream.answers, err, c.want)
		}
		cancel()
	}
	if err := s.forwarder.close(); err != nil {
		t.Error(err)
	}
}

var errRefused = errors.New("refused")

// followerOnly is a cluster in which another replica always leads.
type followerOnly struct{ *cluster.Node }

func (followerOnly) IsLeader() bool           { return false }
func (followerOnly) Leader() (string, string) { return "n2", "127.0.0.1:1" }

// A call is forwarded at most once.
func TestForwardedCallIsNotForwardedAgain(t *testing.T) {
	s, err := New(Config{NodeID: "n1", Cluster: followerOnly{}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	if _, _, err := s.forwarder.toLeader(t.Context()); err != nil {
		t.Errorf("the first time: %v", err)
	}
	again := metadata.NewIncomingContext(t.Context(), metadata.Pairs(forwardedKey, "n3"))
	if _, _, err := s.forwarder.toLeader(again); reasonOf(err) != wire.ReasonNotLeader {
		t.Errorf("the second time: %v", err)
	}
	if err := s.forwarder.close(); err != nil {
		t.Error(err)
	}
}

// frozenLeader takes a submission and never answers it. Meanwhile another replica is elected.
type frozenLeader struct {
	pb.UnimplementedSequencerServiceServer
	address  string
	replaced atomic.Bool
}

func (l *frozenLeader) Leader() (string, string) {
	if l.replaced.Load() {
		return "n3", "127.0.0.1:1"
	}
	return "n2", l.address
}

// frozenCluster is the view of its follower.
type frozenCluster struct {
	followerOnly
	leader *frozenLeader
}

func (c frozenCluster) Leader() (string, string) { return c.leader.Leader() }

func (l *frozenLeader) SubmitOne(ctx context.Context, _ *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	l.replaced.Store(true)
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestForwardedSubmissionEndsWithItsLeader(t *testing.T) {
	frozen, leader := &frozenLeader{}, grpc.NewServer()
	pb.RegisterSequencerServiceServer(leader, frozen)
	frozen.address = serveOnLoopback(t, leader)
	s, err := New(Config{NodeID: "n1", Cluster: frozenCluster{leader: frozen}, Machine: fsm.New(fsm.Config{NodeID: "n1"})})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	_, err = (&sequencerService{Server: s}).forwardOne(ctx, &wire.Raw{1 << 3, 1})
	if _, unknown := errors.AsType[*cluster.UnknownOutcomeError](err); !unknown || ctx.Err() != nil || !frozen.replaced.Load() {
		t.Errorf("%v; the caller's deadline: %v", err, ctx.Err())
	}
	if err := s.forwarder.close(); err != nil {
		t.Error(err)
	}
}
