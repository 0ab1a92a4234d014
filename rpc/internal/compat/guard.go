package compat

import (
	"context"
	"errors"
	"io"
	"sync/atomic"
	"time"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Guard checks the requests of a connection. It asks for the leader's version before each request that has a guarded
// field, because until the activation an older replica may become the leader at any time.
type Guard struct {
	// Timeout bounds the call that asks for the leader's version.
	Timeout time.Duration
	// Minimum returns the cluster's minimum version, which may save that call; nil if it is unknown.
	Minimum func() uint32
}

// DialOptions make a connection refuse, with the reason REFUSED, what its leader would misunderstand.
func (g Guard) DialOptions() []grpc.DialOption {
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(g.unary), grpc.WithChainStreamInterceptor(g.stream)}
}

// Drops reports whether the leader behind a connection is too old for a field. The version of a follower in between
// does not matter, because it forwards unknown fields as they are.
func (g Guard) Drops(ctx context.Context, conn grpc.ClientConnInterface, field protoreflect.FullName) (bool, error) {
	needed := additions[field].version
	if g.Minimum != nil && g.Minimum() >= needed {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, g.Timeout)
	defer cancel()
	resp, err := pb.NewMembersServiceClient(conn).ListMembers(ctx, &pb.ListMembersRequest{})
	if status.Code(err) == codes.Unimplemented { // every release has the method, so this is a program's own server
		return false, nil
	}
	if err != nil {
		return false, notSent(err)
	}
	for _, m := range resp.GetMembers() {
		if m.GetLeader() && m.GetVersion() != 0 {
			return m.GetVersion() < needed, nil
		}
	}
	return false, withReason(wire.ReasonNotLeader, status.New(codes.Unavailable, "no leader is known"))
}

// notSent keeps a failure of ListMembers from passing for an unknown outcome of the request, which was never sent.
func notSent(err error) error {
	switch s := status.Convert(err); s.Code() {
	case codes.Unavailable, codes.DeadlineExceeded, codes.Aborted, codes.Canceled, codes.Unknown, codes.Internal:
		return withReason(wire.ReasonNotApplied,
			status.Newf(codes.Unavailable, "ask for the leader's version: %s", s.Message()))
	default:
		return err
	}
}

func withReason(reason wire.Reason, s *status.Status) error {
	if detailed, err := s.WithDetails(&errdetails.ErrorInfo{Reason: string(reason), Domain: wire.Domain}); err == nil {
		s = detailed
	}
	return s.Err()
}

func (g Guard) check(ctx context.Context, conn grpc.ClientConnInterface, guarded paths, req any) error {
	var encoded []byte
	switch m := req.(type) {
	case *wire.Raw:
		encoded = *m
	case proto.Message:
		encoded, _ = proto.Marshal(m) // gRPC fails in the same way, and sends nothing
	}
	field := guarded.newest(encoded, "")
	if field == "" {
		return nil
	}
	if drops, err := g.Drops(ctx, conn, field); !drops {
		return err
	}
	return withReason(wire.ReasonRefused, status.Newf(codes.FailedPrecondition,
		"the leader is older than version %d, so it would ignore %q and %s; upgrade it, "+
			"or let an upgraded replica lead with `holdfast cluster leader transfer`",
		additions[field].version, field.Name(), additions[field].harm))
}

func (g Guard) unary(
	ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
	opts ...grpc.CallOption,
) error {
	if guarded := requestPaths()[method]; guarded != nil {
		if err := g.check(ctx, conn, guarded, req); err != nil {
			return err
		}
	}
	return invoke(ctx, method, req, reply, conn, opts...)
}

func (g Guard) stream(
	ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
	opts ...grpc.CallOption,
) (grpc.ClientStream, error) {
	s, err := open(ctx, desc, conn, method, opts...)
	if guarded := requestPaths()[method]; guarded != nil && err == nil {
		s = &guardedStream{ClientStream: s, check: func(req any) error { return g.check(ctx, conn, guarded, req) }}
	}
	return s, err
}

// guardedStream ends at a refused request as a replica's stream does: the earlier requests get their answers, and then
// the receiver gets the refusal.
type guardedStream struct {
	grpc.ClientStream
	check   func(req any) error
	refusal atomic.Pointer[error]
}

func (s *guardedStream) SendMsg(req any) error {
	if err := s.check(req); err != nil {
		s.refusal.Store(new(err))
		_ = s.CloseSend() // it never fails
		return err
	}
	return s.ClientStream.SendMsg(req)
}

func (s *guardedStream) RecvMsg(answer any) error {
	err := s.ClientStream.RecvMsg(answer)
	if refusal := s.refusal.Load(); refusal != nil && errors.Is(err, io.EOF) {
		return *refusal
	}
	return err
}
