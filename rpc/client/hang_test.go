package client_test

import (
	"context"
	"errors"
	"net"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// hangingReplica is a replica that does not answer the first submission.
type hangingReplica struct {
	resumable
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

// lateTimer is a context whose deadline has passed, and whose timer has yet to fire.
type lateTimer struct{ context.Context }

func (lateTimer) Deadline() (time.Time, bool) { return time.Now().Add(-time.Second), true }

// At a deadline, a replica's "cancelled" can arrive before the client's own timer fires. The interceptor gives that
// answer to the first try.
func TestATryThatIsCancelledAtItsDeadlineHasTimedOut(t *testing.T) {
	cancelled := status.FromContextError(context.Canceled).Err()
	second := status.Error(codes.NotFound, "the answer to the second try")
	for name, c := range map[string]struct {
		limit, takes time.Duration
		late         bool
		want         error
	}{
		"before any deadline":    {time.Hour, 0, false, cancelled},
		"at the try's deadline":  {time.Millisecond, time.Millisecond, false, second},
		"at the call's deadline": {time.Hour, 0, true, second},
	} {
		var tried atomic.Bool
		answer := func(context.Context, string, any, any, *grpc.ClientConn, grpc.UnaryInvoker, ...grpc.CallOption) error {
			if tried.Swap(true) {
				return second
			}
			time.Sleep(c.takes)
			return cancelled
		}
		cfg := client.Config{TryTimeout: c.limit, DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(answer)}}
		cl, _ := clientOfFake(t, cfg, &pb.SequencerService_ServiceDesc, &hangingReplica{})
		ctx := t.Context()
		if c.late {
			ctx = lateTimer{ctx}
		}
		_, err := cl.ResumeSession(client.SessionState{ID: 7, Next: 3}).Submit(ctx, bid(100, 5, 77))
		if !errors.Is(err, c.want) || !errors.Is(err, client.ErrUnknownOutcome) {
			t.Errorf("%s: %v, want an unknown outcome with %v", name, err, c.want)
		}
	}
}

// member is a replica whose answers a test decides.
type member struct {
	resumable
	pb.UnimplementedAdminServiceServer
	status      atomic.Pointer[pb.StatusResponse]
	asked, took atomic.Int32  // statuses, and submissions
	answer      chan struct{} // closed once it answers submissions
	fails       int32         // so many submissions at first
}

func (m *member) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	if m.asked.Add(1); m.status.Load() == nil {
		<-ctx.Done()
	}
	return m.status.Load(), nil
}

func (m *member) SubmitOnce(ctx context.Context, _ *pb.SubmitOnceRequest) (*pb.SubmitOnceResponse, error) {
	if m.took.Add(1) <= m.fails {
		return nil, status.Error(codes.Unavailable, "not ready")
	}
	select {
	case <-m.answer:
		return &pb.SubmitOnceResponse{}, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// A write stays with a slow leader, and leaves for a replica that leads or knows a newer leader.
func TestAWriteLeavesASilentReplica(t *testing.T) {
	follower := &pb.StatusResponse{Id: "b", Leader: "a", Term: 2}
	leader, elected := &pb.StatusResponse{Id: "b", Leader: "b", Term: 2}, &pb.StatusResponse{Id: "b", Leader: "b", Term: 3}
	for name, c := range map[string]struct {
		own, first, later *pb.StatusResponse // the first replica's, nil if it is silent; the other one's, and its second
		key               string
		leaves            bool
	}{
		"the leader is slow":            {nil, follower, follower, "k", false},
		"an election fails":             {nil, follower, &pb.StatusResponse{Id: "b", Term: 9}, "k", false},
		"the other one is elected":      {nil, follower, elected, "k", true},
		"a third one is elected":        {nil, follower, &pb.StatusResponse{Id: "b", Leader: "c", Term: 3}, "k", true},
		"the silent one never led":      {nil, leader, leader, "k", true},
		"the client chooses the key":    {nil, leader, leader, "", true},
		"it has missed a third one":     {follower, follower, &pb.StatusResponse{Id: "b", Leader: "c", Term: 3}, "k", true},
		"both addresses are one":        {leader, leader, leader, "k", false},
		"the first has missed the news": {follower, follower, elected, "k", true},
	} {
		t.Run(name, func(t *testing.T) {
			a, b := &member{answer: make(chan struct{})}, &member{answer: make(chan struct{})}
			close(b.answer)
			a.status.Store(c.own)
			b.status.Store(c.first)
			endpoints := serveMembers(t, a, b)
			cl, err := client.New(client.Config{Endpoints: endpoints, TryTimeout: time.Hour})
			check(err)
			defer func() { check(cl.Close()) }()
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			go func() {
				time.Sleep(time.Second)
				b.status.Store(c.later)
				if time.Sleep(time.Second); !c.leaves {
					close(a.answer)
				}
			}()
			_, err = client.Ask(ctx, cl, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce, &pb.SubmitOnceRequest{Key: c.key})
			left := b.took.Load() > 0
			// On the real clock the first replica's status can be late by chance, and then it is right to leave.
			wrong := left != c.leaves && (c.leaves || c.own == nil || simtime.Active())
			if err != nil || wrong || a.took.Load() != 1 || b.asked.Load() > 60 {
				t.Errorf("left %v, %d tries at the first, %d questions: %v", left, a.took.Load(), b.asked.Load(), err)
			}
		})
	}
}

func serveMembers(t *testing.T, members ...*member) []string {
	t.Helper()
	var endpoints []string
	for _, m := range members {
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		check(err)
		server := grpc.NewServer()
		pb.RegisterSequencerServiceServer(server, m)
		pb.RegisterAdminServiceServer(server, m)
		go func() { _ = server.Serve(listener) }()
		t.Cleanup(server.Stop)
		endpoints = append(endpoints, listener.Addr().String())
	}
	return endpoints
}

// The new leader is not ready at first, which sends the write on to a silent replica.
func TestAWriteLeavesASilentReplicaForAKnownLeader(t *testing.T) {
	silent, leader := &member{}, &member{answer: make(chan struct{}), fails: 1}
	close(leader.answer)
	leader.status.Store(&pb.StatusResponse{Id: "b", Leader: "b", Term: 3})
	cl, err := client.New(client.Config{Endpoints: serveMembers(t, &member{}, leader, silent), TryTimeout: time.Hour})
	check(err)
	defer func() { check(cl.Close()) }()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	request := &pb.SubmitOnceRequest{Key: "k"}
	_, err = client.Ask(ctx, cl, pb.NewSequencerServiceClient, pb.SequencerServiceClient.SubmitOnce, request)
	if err != nil || silent.took.Load() != 1 && simtime.Active() {
		t.Errorf("%d tries at the silent replica: %v", silent.took.Load(), err)
	}
}
