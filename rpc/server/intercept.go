package server

import (
	"context"
	"runtime/debug"
	"strings"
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
		s.trail.conclude(ctx, recorded, err)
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
			s.trail.conclude(ss.Context(), guarded.recorded, err)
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

// entry is a call that may run.
type entry struct {
	server *Server
	method string
	rule   rule
	caller caller
	share  *share // nil if no rate limit applies
}

// enter decides whether a call may run.
func (s *Server) enter(ctx context.Context, method string) (entry, error) {
	row, known := s.rules[method]
	e := entry{server: s, method: method, rule: row}
	if s.cfg.Credentials == nil && !row.audited {
		return e, nil // without TLS every caller has every role
	}
	var err error
	if e.caller, err = s.auth.identify(ctx); err != nil {
		return entry{}, err
	}
	if err = authorize(e.caller, method, row, known); err != nil {
		s.log.WarnContext(ctx, "call refused", "method", method, "who", e.caller.who, "error", err)
		return entry{}, err
	}
	e.share = s.shares.forCaller(e.caller)
	return e, nil
}

// context carries the caller's identity, for a call that is passed on.
func (e entry) context(ctx context.Context) context.Context {
	if !e.caller.proven {
		return ctx
	}
	return context.WithValue(ctx, callerKey{}, e.caller)
}

// free reports whether a stream's messages need no check.
func (e entry) free() bool { return e.rule.large && !e.rule.audited && !e.caller.proven }

// message admits one message of a call. It records a call that changes the cluster, and returns the index of its entry.
func (e entry) message(ctx context.Context, req any, take func(b *share, ctx context.Context, who string, bytes int) error) (recorded uint64, err error) {
	if e.free() {
		return 0, nil
	}
	size := sizeOf(req)
	if e.share != nil {
		if err = take(e.share, ctx, e.caller.who, size); err != nil {
			return 0, err
		}
	}
	if e.rule.audited {
		return e.server.trail.record(ctx, e.caller, e.method, req)
	}
	return 0, nil
}

// run runs the call's handler. A method that reads L1 or the archive waits for one of its places first.
func (e entry) run(ctx context.Context, handler func() error) error {
	if p := e.server.outside[e.method]; p != nil {
		return p.do(ctx, party(ctx), handler)
	}
	return handler()
}

// guardedStream checks every message that a stream receives, counts messages in both directions, and paces watchers.
type guardedStream struct {
	grpc.ServerStream
	ctx     context.Context //nolint:containedctx // the stream's own, with its caller
	entry   entry
	call    *call
	watcher *watcher
	mayIdle bool // the caller may send any number of requests, or none

	recorded uint64 // index of the call's entry in the audit trail; an audited call has one request
}

func (e entry) guard(stream grpc.ServerStream, info *grpc.StreamServerInfo) *guardedStream {
	ctx := e.context(stream.Context())
	g := &guardedStream{ServerStream: stream, ctx: ctx, entry: e, call: callOf(ctx), mayIdle: info.IsClientStream}
	g.call.got(0) // the handler may wait for other things first
	if strings.Contains(e.method, "/Watch") {
		g.watcher = &watcher{pace: e.server.watchers, who: party(ctx), http: g.call == nil, used: longestTurn} // it has had no turn yet
		g.ctx = context.WithValue(ctx, watcherKey{}, g.watcher)
	}
	return g
}

func (g *guardedStream) Context() context.Context { return g.ctx }

func (g *guardedStream) RecvMsg(req any) error {
	if err := g.entry.server.decode(g.ctx, g.entry.method, req, g.receive); err != nil {
		return err
	}
	index, err := g.entry.message(g.ctx, req, (*share).wait)
	if index != 0 {
		g.recorded = index
	}
	return err
}

// receive receives a request in its encoded form.
func (g *guardedStream) receive(raw any) error {
	g.call.awaits(g.mayIdle)
	if err := g.ServerStream.RecvMsg(raw); err != nil {
		g.call.got(0)
		return err
	}
	g.call.got(messageHead + sizeOf(raw))
	return nil
}

func (g *guardedStream) SendMsg(answer any) error {
	size := sizeOf(answer)
	if err := g.watcher.send(g.ctx, size); err != nil {
		return err
	}
	g.call.answer(size)
	return g.ServerStream.SendMsg(answer)
}
