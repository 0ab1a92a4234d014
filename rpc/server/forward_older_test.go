package server

import (
	"context"
	"sync/atomic"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// olderLeader is a leader of some version, among newer members. It counts requests, and gives each an empty answer.
type olderLeader struct {
	address        string
	version, taken atomic.Uint32 // with version 0 it fails to list the members
}

func startOlderLeader(t *testing.T) *olderLeader {
	t.Helper()
	l := &olderLeader{}
	l.address = serveOnLoopback(t, grpc.NewServer(grpc.ForceServerCodecV2(wire.NewCodec()),
		grpc.UnknownServiceHandler(l.serve)))
	return l
}

func (l *olderLeader) serve(_ any, s grpc.ServerStream) (err error) {
	switch method, _ := grpc.MethodFromServerStream(s); method {
	case pb.MembersService_ListMembers_FullMethodName:
		if l.version.Load() == 0 {
			return status.Error(codes.Unavailable, "no answer")
		}
		newer, self := &pb.Member{Version: fsm.Version}, &pb.Member{Leader: true, Version: l.version.Load()}
		return s.SendMsg(&pb.ListMembersResponse{Members: []*pb.Member{newer, self, newer}})
	case pb.AuditService_RecordAction_FullMethodName, pb.AuditService_RecordOutcome_FullMethodName:
		return s.SendMsg(new(wire.Raw))
	}
	for err == nil && s.RecvMsg(new(wire.Raw)) == nil {
		l.taken.Add(1)
		err = s.SendMsg(new(wire.Raw))
	}
	return err
}

// begunMachine has a lineage, and no activated version.
type begunMachine struct{ *fsm.Machine }

func (begunMachine) Status() (s fsm.Status) {
	s.Lineage = [16]byte{1}
	return s
}

// follower returns a plain connection to a follower of the leader.
func (l *olderLeader) follower(t *testing.T) grpc.ClientConnInterface {
	t.Helper()
	machine := begunMachine{fsm.New(fsm.Config{NodeID: "n1"})}
	s, err := New(Config{NodeID: "n1", Cluster: followerOf{leader: l.address}, Machine: machine})
	if err != nil {
		t.Fatal(err)
	}
	g := grpc.NewServer(s.Options()...)
	s.Register(g)
	conn, err := grpc.NewClient(serveOnLoopback(t, g), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = conn.Close(), s.forwarder.close() })
	return conn
}

// senders returns the two kinds of connection that check requests.
func (l *olderLeader) senders(t *testing.T) map[string]grpc.ClientConnInterface {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: []string{l.address}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	all := map[string]grpc.ClientConnInterface{"follower": l.follower(t)}
	_ = c.At(t.Context(), l.address, func(_ context.Context, conn grpc.ClientConnInterface) error {
		all["client"] = conn
		return nil
	})
	return all
}

// expect makes a call under a leader of a version. The leader must get the request exactly if no error is expected.
func (l *olderLeader) expect(
	t *testing.T, conn grpc.ClientConnInterface, version uint32, method string, req any, want wire.Reason,
) {
	t.Helper()
	l.version.Store(version)
	err := conn.Invoke(t.Context(), "/holdfast.v1."+method, req, new(wire.Raw), grpc.ForceCodecV2(wire.NewCodec()))
	if taken := l.taken.Swap(0) > 0; reasonOf(err) != want || (err == nil) != (want == "") || taken != (want == "") {
		t.Errorf("%s {%v} at version %d: taken %t, %v; want %q", method, req, version, taken, err, want)
	}
}

func marketUpdate(keepFees bool) *pb.Submission {
	return &pb.Submission{Sequence: 1, Transition: &pb.Transition{Kind: &pb.Transition_UpdateMarket{
		UpdateMarket: &pb.UpdateMarket{Market: 1, Status: pb.MarketStatus_MARKET_STATUS_HALTED, KeepFees: keepFees},
	}}}
}

func TestOlderLeaderGetsNoFieldThatItWouldDrop(t *testing.T) {
	const intake = pb.HaltScope_HALT_SCOPE_INTAKE
	l := startOlderLeader(t)
	for name, conn := range l.senders(t) {
		t.Run(name, func(t *testing.T) {
			for method, c := range map[string]struct {
				version       uint32
				with, without any
			}{
				// A replica forwards no resume without a cause.
				"AdminService/Resume": {4, &pb.ResumeRequest{Scope: intake, Reason: "done", Cause: "operator"}, nil},
				"SequencerService/AcknowledgeReverted": {
					3, &pb.AcknowledgeRevertedRequest{Rollback: 1, Session: 7},
					&pb.AcknowledgeRevertedRequest{Rollback: 1},
				},
				"SequencerService/SubmitOne": {
					3, &pb.SubmitOneRequest{Session: 7, Submission: marketUpdate(true)},
					&pb.SubmitOneRequest{Session: 7, Submission: marketUpdate(false)},
				},
				"SequencerService/SubmitOnce": {
					3, &pb.SubmitOnceRequest{Transition: marketUpdate(true).GetTransition()},
					&pb.SubmitOnceRequest{Transition: marketUpdate(false).GetTransition()},
				},
			} {
				l.expect(t, conn, c.version, method, c.with, "")
				l.expect(t, conn, c.version-1, method, c.with, wire.ReasonRefused)
				l.expect(t, conn, 0, method, c.with, wire.ReasonNotApplied)
				if c.without != nil {
					l.expect(t, conn, 0, method, c.without, "")
				}
			}
		})
	}
}

func TestStreamToAnOlderLeaderEndsAtTheFieldThatItWouldDrop(t *testing.T) {
	l, plain := startOlderLeader(t), marketUpdate(false)
	l.version.Store(2)
	for name, conn := range l.senders(t) {
		stream, err := pb.NewSequencerServiceClient(conn).Submit(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, group := range [][]*pb.Submission{{plain}, {plain, marketUpdate(true), plain}} {
			_ = stream.Send(&pb.SubmitRequest{Session: 7, Submissions: group}) // the receiver gets the reason
		}
		_, first := stream.Recv()
		_, second := stream.Recv()
		if taken := l.taken.Swap(0); taken != 1 || first != nil || reasonOf(second) != wire.ReasonRefused {
			t.Errorf("%s: the leader took %d requests; %v, then %v", name, taken, first, second)
		}
	}
}

func TestFollowerChecksTheLineageForAnOlderLeader(t *testing.T) {
	const method = "SequencerService/SubmitOnce"
	in := func(lineage byte) any {
		return &pb.SubmitOnceRequest{Transition: marketUpdate(false).GetTransition(), Lineage: []byte{lineage, 15: 0}}
	}
	l := startOlderLeader(t)
	conn := l.follower(t)
	l.expect(t, conn, 3, method, in(1), "")
	l.expect(t, conn, 3, method, in(2), wire.ReasonLineageChanged)
	l.expect(t, conn, 4, method, in(2), "")
}
