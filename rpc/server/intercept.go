package server

import (
	"context"
	"runtime/debug"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Every call enters and leaves through here. The caller must have the role for it
// and stay within its limits. A call that changes the cluster is recorded before
// it runs. Errors become statuses, the duration is measured, and a panic in a
// handler ends the call, not the replica.

func (s *Server) unary(ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler) (resp any, err error) {
	start := time.Now()
	var recorded uint64
	defer func() {
		err = s.leave(ctx, info.FullMethod, start, err, recover())
		s.conclude(ctx, recorded, err)
	}()
	call := callOf(ctx)
	call.got(0) // the request stays in memory until the call ends
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.cfg.CallTimeout)
		defer cancel()
	}
	e, err := s.enter(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	if recorded, err = e.message(ctx, req, (*share).take); err != nil {
		return nil, err
	}
	ctx = e.context(ctx)
	err = e.run(ctx, func() (failed error) {
		resp, failed = handler(ctx, req)
		return failed
	})
	if err == nil {
		call.answer(sizeOf(resp))
	}
	return resp, err
}

func (s *Server) stream(srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler) (err error) {
	start := time.Now()
	var guarded *guardedStream
	defer func() {
		err = s.leave(ss.Context(), info.FullMethod, start, err, recover())
		if guarded != nil && guarded.entry.rule.audited {
			s.conclude(ss.Context(), guarded.recorded, err)
		}
	}()
	e, err := s.enter(ss.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	guarded = e.guard(ss, info)
	return e.run(guarded.ctx, func() error { return handler(srv, guarded) })
}

func (s *Server) leave(ctx context.Context, method string, start time.Time, err error, panicked any) error {
	if panicked != nil {
		s.log.ErrorContext(ctx, "handler panicked", "method", method, "panic", panicked, "stack", string(debug.Stack()))
		err = status.Error(codes.Internal, "internal error; the replica's log has the details")
	}
	err = statusError(err)
	if status.Code(err) == codes.Internal && panicked == nil {
		s.log.ErrorContext(ctx, "call failed unexpectedly", "method", method, "error", err)
	}
	if s.cfg.Observe != nil {
		s.cfg.Observe.Call(ctx, method, status.Code(err).String(), time.Since(start))
	}
	return err
}
