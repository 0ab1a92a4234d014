package server

import (
	"context"
	"errors"
	"io"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// slowLeader is a cluster that refuses each group at once, or gives it an outcome after commitTime.
type slowLeader struct {
	followerOnly
	refusal, outcome error
}

const commitTime = time.Millisecond

func (slowLeader) IsLeader() bool { return true }

func (l slowLeader) SubmitAsync(_ context.Context, subs []command.Submission, _ []command.Ack, done func(cluster.Outcome)) error {
	if l.refusal == nil {
		time.AfterFunc(commitTime, func() { done(cluster.Outcome{Receipts: make([]session.Receipt, len(subs)), Err: l.outcome}) })
	}
	return l.refusal
}

// scriptedSharedStream is a stream of SubmitShared. It notes how many calls of each request got a receipt.
type scriptedSharedStream struct {
	grpc.ServerStream
	ctx      context.Context
	requests [][]*pb.SubmitOneRequest
	taken    []int
}

func (s *scriptedSharedStream) Context() context.Context     { return s.ctx }
func (s *scriptedSharedStream) SendHeader(metadata.MD) error { return nil }

func (s *scriptedSharedStream) RecvMsg(into any) (err error) {
	if len(s.requests) == 0 {
		return io.EOF
	}
	*into.(*wire.Raw), err = proto.Marshal(&pb.SubmitSharedRequest{Calls: s.requests[0]})
	s.requests = s.requests[1:]
	return err
}

func (s *scriptedSharedStream) SendMsg(raw any) error {
	resp := &pb.SubmitSharedResponse{}
	err := proto.Unmarshal(*raw.(*wire.Raw), resp)
	empty := func(a *pb.SubmitOneResponse) bool { return a.GetReceipt() == nil }
	s.taken = append(s.taken, len(slices.DeleteFunc(resp.GetAnswers(), empty)))
	return err
}

func validCalls(n int) []*pb.SubmitOneRequest {
	return slices.Repeat([]*pb.SubmitOneRequest{{Session: 1, Submission: submissions(1)[0]}}, n)
}

// sendShared sends requests on one stream, through the interceptor. It returns how many calls of each were taken.
func sendShared(ctx context.Context, s *Server, requests ...[]*pb.SubmitOneRequest) ([]int, error) {
	stream := &scriptedSharedStream{ctx: ctx, requests: requests}
	info := &grpc.StreamServerInfo{FullMethod: pb.SequencerService_SubmitShared_FullMethodName, IsClientStream: true}
	err := s.interceptStream(nil, stream, info, func(_ any, guarded grpc.ServerStream) error {
		return (&sequencerService{Server: s}).submitShared(guarded)
	})
	return stream.taken, err
}

// Each call takes one message of its identity's rate, and a call beyond the rate takes none.
func TestSharedCallsCountInTheRate(t *testing.T) {
	for name, c := range map[string]struct {
		rate        int
		sent, taken []int // calls of each request
		left        int   // unary calls that the rate allows afterwards, of 100
	}{
		"within the rate":  {10, []int{4, 1, 3}, []int{4, 1, 3}, 2},
		"across its end":   {10, []int{6, 6}, []int{6, 4}, 0},
		"above one second": {10, []int{wire.MaxShared}, []int{10}, 0},
		"after a wait":     {10, []int{10, 5}, []int{10, 1}, 0},
		"without a limit":  {0, []int{wire.MaxShared}, []int{wire.MaxShared}, 100},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, err := New(Config{
				NodeID: "n1", Cluster: slowLeader{}, Machine: newBareMachine(t).machine, Credentials: &mtls.Store{}, Rate: Rate{Messages: c.rate},
			})
			if err != nil {
				t.Fatal(err)
			}
			ctx := WithPeer(t.Context(), mtls.Peer{Kind: mtls.Client, Name: "a", Units: []string{"sequencer"}})
			var requests [][]*pb.SubmitOneRequest
			for _, n := range c.sent {
				requests = append(requests, validCalls(n))
			}
			if taken, failed := sendShared(ctx, s, requests...); failed != nil || !slices.Equal(taken, c.taken) {
				t.Errorf("%s: %v of %v calls were taken, want %v: %v", name, taken, c.sent, c.taken, failed)
			}
			left, info := 0, &grpc.UnaryServerInfo{FullMethod: pb.SequencerService_SubmitOne_FullMethodName}
			for range 100 {
				_, _ = s.interceptUnary(ctx, nil, info, func(context.Context, any) (any, error) {
					left++
					return &wire.Raw{}, nil
				})
			}
			if left != c.left {
				t.Errorf("%s: %d unary calls were taken afterwards, want %d", name, left, c.left)
			}
		})
	}
}

// measured is a call of SubmitOne as the metrics see it.
type measured struct {
	code string
	took time.Duration
}

// submitOnes counts the calls of SubmitOne.
type submitOnes map[measured]int

func (o submitOnes) Call(_ context.Context, method, code string, took time.Duration) {
	if method == pb.SequencerService_SubmitOne_FullMethodName {
		o[measured{code, took}]++
	}
}

func (submitOnes) Submitted(context.Context, int, cluster.Outcome, time.Duration) {}

// Each call that the cluster took is measured as SubmitOne. The others are not, because the client repeats them.
func TestSharedCallsAreMeasured(t *testing.T) {
	for name, c := range map[string]struct {
		leader slowLeader
		want   submitOnes
	}{
		"receipts":        {slowLeader{}, submitOnes{{"OK", commitTime}: 3}},
		"unknown outcome": {slowLeader{outcome: errors.New("the term ended")}, submitOnes{{"Aborted", commitTime}: 3}},
		"not taken":       {slowLeader{refusal: &cluster.OverloadError{}}, nil},
	} {
		synctest.Test(t, func(t *testing.T) {
			got := submitOnes{}
			s, err := New(Config{NodeID: "n1", Cluster: c.leader, Machine: newBareMachine(t).machine, Observe: got})
			if err != nil {
				t.Fatal(err)
			}
			invalid := &pb.SubmitOneRequest{Session: 1}
			_, err = sendShared(t.Context(), s, append(validCalls(3), invalid))
			if !maps.Equal(got, c.want) || (err == nil) != (c.leader.outcome == nil) {
				t.Errorf("%s: measured %v, want %v: %v", name, got, c.want, err)
			}
		})
	}
}
