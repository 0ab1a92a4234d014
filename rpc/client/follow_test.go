package client_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/status"
	"google.golang.org/grpc/test/bufconn"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/web"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// submitter returns a function that has transitions accepted, in a session of its own.
func (g *group) submitter() func(...command.Transition) {
	g.t.Helper()
	session, err := g.client(nil).OpenSession(g.t.Context(), "")
	if err != nil {
		g.t.Fatal(err)
	}
	return func(ts ...command.Transition) {
		g.t.Helper()
		for _, x := range ts {
			if r, err := session.Submit(within(g.t, time.Minute), x); err != nil || !client.Accepted(r) {
				g.t.Fatalf("%v: %v, %v", x, r, err)
			}
		}
	}
}

// describeItem returns a line for each part of the history in an item.
func describeItem(m *pb.FollowResponse) (lines []string) {
	if r := m.GetRecords(); r != nil {
		lines = append(lines, fmt.Sprintf("batch %d has %d orders", r.GetSealed().GetBatch(), len(r.GetOrders())))
	}
	for _, a := range m.GetTransitions().GetAccepted() {
		lines = append(lines, fmt.Sprintf("%d filled %d", a.GetSequence(), a.GetReceipt().GetFilled()))
	}
	if s := m.GetSealed(); s != nil {
		lines = append(lines, fmt.Sprintf("sealed %d", s.GetBatch()))
	}
	return lines
}

// The reader's replica dies under it. The reader continues at another one, and misses and repeats nothing.
func TestFollowContinuesAtAnotherReplica(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 3})
	submit := g.submitter()
	submit(append(setup(), ask(10, 5, 1))...)
	g.seal()
	submit(bid(10, 2, 1))

	first := g.follower()
	reader := g.client(nil, append([]string{first.rpc}, g.endpoints()...)...)
	var got []string
	killed, done := false, errors.New("done")
	req := &pb.FollowRequest{WithReceipts: true}
	err := reader.Follow(within(t, 2*time.Minute), req, func(m *pb.FollowResponse) error {
		got = append(got, describeItem(m)...)
		switch {
		case m.GetCaughtUp() == nil:
		case !killed:
			killed = true
			g.kill(first)
			g.seal()
			submit(bid(10, 3, 2))
		case m.GetMark().GetSequence() == 11:
			return done
		}
		return nil
	})
	want := []string{"batch 1 has 1 orders", "10 filled 2", "sealed 2", "11 filled 3"}
	if !errors.Is(err, done) || !slices.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// An EventSource repeats its URL and adds the id of the last event, which then decides where the stream begins.
func TestFollowOverHTTP(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	s := serveHTTP(t, g.leader(), web.Options{})
	submit := g.submitter()
	submit(append(setup(), ask(10, 5, 1))...)
	g.seal()
	submit(bid(10, 2, 1))

	var got []string
	id := ""
	for range 3 {
		event := s.events("/v1/follow?from_sequence=9&with_receipts=true", id)()
		m := &pb.FollowResponse{}
		if err := protojson.Unmarshal([]byte(event["data"]), m); err != nil {
			t.Fatalf("%v: %v", event, err)
		}
		got, id = append(got, describeItem(m)...), event["id"]
	}
	if want := []string{"9 filled 0", "sealed 1", "10 filled 2"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if event := s.events("/v1/follow?from_sequence=12", "")(); !strings.Contains(event["data"], "invalid_argument") {
		t.Errorf("from a sequence in the future: %v", event)
	}
}

func TestFollowRefusesAMarkOfNoReplica(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	lineage := g.leader().machine.Position().Lineage
	req := &pb.FollowRequest{After: &pb.StreamMark{Lineage: lineage[:], Sequence: 1}}
	err := g.client(nil).Follow(within(t, time.Minute), req, func(*pb.FollowResponse) error { return context.Canceled })
	if wire.ErrorDetails(err).Reason != wire.ReasonInvalid {
		t.Errorf("got %v, want INVALID", err)
	}
}

// scriptedStream answers each call of Follow with the next function of a script.
type scriptedStream struct {
	pb.UnimplementedStreamServiceServer
	script   chan func(grpc.ServerStreamingServer[pb.FollowResponse]) error
	requests chan *pb.FollowRequest
}

func (s *scriptedStream) Follow(req *pb.FollowRequest, out grpc.ServerStreamingServer[pb.FollowResponse]) error {
	s.requests <- req
	return (<-s.script)(out)
}

// The client leaves a replica of an older release, one that hangs, and one that fails. It asks for what comes after
// the last mark, but for a new snapshot once the reader has begun to replace its state.
func TestFollowAsksForWhatTheReaderLacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		type out = grpc.ServerStreamingServer[pb.FollowResponse]
		mark := &pb.StreamMark{Sequence: 7}
		caughtUp := &pb.FollowResponse{Mark: mark, Item: &pb.FollowResponse_CaughtUp{CaughtUp: &pb.CaughtUp{}}}
		firstPage := &pb.FollowResponse{Item: &pb.FollowResponse_Records{Records: &pb.Records{First: true, More: true}}}
		script := []func(out) error{
			func(out) error { return status.Error(codes.Unimplemented, "unknown service") },
			func(o out) error {
				time.Sleep(time.Hour) // a long search in the archive is no hang
				err := o.Send(caughtUp)
				<-o.Context().Done()
				return err
			},
			func(o out) error { return errors.Join(o.Send(firstPage), status.Error(codes.Unavailable, "gone")) },
			func(out) error { return status.Error(codes.PermissionDenied, "the end") },
		}
		fake := &scriptedStream{
			script: make(chan func(out) error, len(script)), requests: make(chan *pb.FollowRequest, len(script)),
		}
		for _, answer := range script {
			fake.script <- answer
		}
		listener := bufconn.Listen(1 << 16)
		server := grpc.NewServer(grpc.KeepaliveEnforcementPolicy(keepalive.EnforcementPolicy{MinTime: time.Second}))
		pb.RegisterStreamServiceServer(server, fake)
		go func() { _ = server.Serve(listener) }()
		defer server.Stop()
		dial := grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return listener.DialContext(ctx)
		})
		c, err := client.New(client.Config{Endpoints: []string{"replica"}, DialOptions: []grpc.DialOption{dial}})
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close() //nolint:errcheck // the test is over

		first := &pb.FollowRequest{FromTimeMs: 5, WithReceipts: true}
		err = c.Follow(within(t, 2*time.Hour), first, func(*pb.FollowResponse) error { return nil })
		if status.Code(err) != codes.PermissionDenied {
			t.Fatal(err)
		}
		requests := []*pb.FollowRequest{first, first, {After: mark, WithReceipts: true}, {WithReceipts: true}}
		for i, want := range requests {
			if got := <-fake.requests; !proto.Equal(got, want) {
				t.Errorf("request %d is %v, want %v", i+1, got, want)
			}
		}
	})
}
