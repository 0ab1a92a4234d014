package server

import (
	"context"
	"runtime/debug"
	"strings"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// Every call passes these interceptors, which run guards 4 to 7 (doc.go). A handler runs, and gets a message, only after they
// have passed. At the end of a call its error becomes a status, and its duration is measured. A panic in a handler ends the
// call, not the replica.

func (s *Server) interceptUnary(
	ctx context.Context, req any, info *grpc.UnaryServerInfo, handler grpc.UnaryHandler,
) (resp any, err error) {
	start := time.Now()
	var recorded uint64
	defer func() {
		err = s.finishCall(ctx, info.FullMethod, start, err, recover())
		s.trail.conclude(ctx, recorded, resp, err)
	}()
	call := meter.CallOf(ctx)
	call.GotRequest(0) // the request stays in memory until the call ends
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.cfg.CallTimeout)
		defer cancel()
	}
	e, err := s.admit(ctx, info.FullMethod)
	if err != nil {
		return nil, err
	}
	if recorded, err = e.admitMessage(ctx, req, (*share.Limit).Take); err != nil {
		return nil, err
	}
	ctx = e.context(ctx)
	if readsBatches(info.FullMethod) {
		handler = s.inOneHistory(handler)
	}
	err = e.run(ctx, func() (failed error) {
		resp, failed = handler(ctx, req)
		return failed
	})
	if err == nil {
		call.AddAnswer(sizeOf(resp))
	}
	return resp, err
}

func (s *Server) interceptStream(
	srv any, ss grpc.ServerStream, info *grpc.StreamServerInfo, handler grpc.StreamHandler,
) (err error) {
	start := time.Now()
	var guarded *guardedStream
	defer func() {
		err = s.finishCall(ss.Context(), info.FullMethod, start, err, recover())
		if guarded != nil && guarded.admitted.rule.audited {
			s.trail.conclude(ss.Context(), guarded.recorded, guarded.answer, err)
		}
	}()
	e, err := s.admit(ss.Context(), info.FullMethod)
	if err != nil {
		return err
	}
	guarded = e.guard(ss, info)
	return e.run(guarded.ctx, func() error { return handler(srv, guarded) })
}

// finishCall turns the error or the panic of a call into its status, and measures the call.
func (s *Server) finishCall(ctx context.Context, method string, start time.Time, err error, panicked any) error {
	if panicked != nil {
		s.log.ErrorContext(ctx, "handler panicked", "method", method, "panic", panicked, "stack", string(debug.Stack()))
		err = status.Error(codes.Internal, "internal error; the replica's log has the details")
	}
	err = statusError(err)
	if status.Code(err) == codes.Canceled { // gRPC cancels a call at its deadline, in a race with the context's timer
		if deadline, ok := ctx.Deadline(); ok && time.Until(deadline) <= 0 {
			err = statusError(context.DeadlineExceeded)
		}
	}
	if status.Code(err) == codes.Internal && panicked == nil {
		s.log.ErrorContext(ctx, "call failed unexpectedly", "method", method, "error", err)
	}
	if s.cfg.Observe != nil {
		s.cfg.Observe.Call(ctx, method, status.Code(err).String(), time.Since(start))
	}
	return err
}

// admittedCall is a call whose caller has the role for it.
type admittedCall struct {
	server *Server
	method string
	rule   rule
	caller caller
	limit  *share.Limit // nil if no rate limit applies
}

// admit identifies the caller, and checks its role.
func (s *Server) admit(ctx context.Context, method string) (admittedCall, error) {
	if s.cfg.Follower != nil {
		if err := checkWatcherServes(method); err != nil {
			return admittedCall{}, err
		}
	}
	row, known := s.rules[method]
	e := admittedCall{server: s, method: method, rule: row}
	if s.cfg.Credentials == nil && !row.audited {
		return e, nil // without TLS every caller has every role
	}
	var err error
	if e.caller, err = s.auth.identify(ctx); err != nil {
		return admittedCall{}, err
	}
	if err = s.authorize(e.caller, method, row, known); err != nil {
		s.log.WarnContext(ctx, "call refused", "method", method, "who", e.caller.who, "error", err)
		return admittedCall{}, err
	}
	payer := e.caller
	if row.ownRate {
		payer.who += " " + method
	}
	e.limit = s.rateLimitOf(payer)
	return e, nil
}

// context carries the caller's identity, for a call that is passed on.
func (e admittedCall) context(ctx context.Context) context.Context {
	if !e.caller.proven {
		return ctx
	}
	return context.WithValue(ctx, callerKey{}, e.caller)
}

// skipsChecks reports whether the call's messages need no check.
func (e admittedCall) skipsChecks() bool { return e.rule.large && !e.rule.audited && !e.caller.proven }

// admitMessage admits one message of a call. It records a call that changes the cluster, and returns the index of its entry.
func (e admittedCall) admitMessage(
	ctx context.Context, req any, take func(b *share.Limit, ctx context.Context, who string, bytes int) error,
) (recorded uint64, err error) {
	if e.skipsChecks() {
		return 0, nil
	}
	size := sizeOf(req)
	if e.limit != nil {
		if err = take(e.limit, ctx, e.caller.who, size); err != nil {
			return 0, err
		}
	}
	if e.rule.audited {
		return e.server.trail.record(ctx, e.caller, e.method, req)
	}
	return 0, nil
}

// run runs the call's handler. A method that reads L1 or the archive waits for one of its slots first.
func (e admittedCall) run(ctx context.Context, handler func() error) error {
	if p := e.server.externalReads[e.method]; p != nil {
		return p.Do(ctx, turnKey(ctx), handler)
	}
	return handler()
}

// guardedStream checks every message that a stream receives, counts messages in both directions, and paces watchers.
type guardedStream struct {
	grpc.ServerStream
	ctx      context.Context //nolint:containedctx // the stream's own, with its caller
	admitted admittedCall
	call     *meter.Call
	watcher  *watcher
	mayIdle  bool // the caller may send any number of requests, or none

	recorded uint64 // index of the call's entry in the audit trail; an audited call has one request
	answer   any    // the last one of such a call
}

func (e admittedCall) guard(stream grpc.ServerStream, info *grpc.StreamServerInfo) *guardedStream {
	ctx := e.context(stream.Context())
	g := &guardedStream{ServerStream: stream, ctx: ctx, admitted: e, call: meter.CallOf(ctx), mayIdle: info.IsClientStream}
	g.call.GotRequest(0) // the handler may wait for other things first
	if strings.Contains(e.method, "/Watch") || e.method == pb.StreamService_Follow_FullMethodName {
		// It has had no turn yet, so its first message waits for one.
		g.watcher = &watcher{pacer: e.server.watchers, who: turnKey(ctx), http: g.call == nil, used: longestTurn}
		g.ctx = context.WithValue(ctx, watcherKey{}, g.watcher)
	}
	return g
}

func (g *guardedStream) Context() context.Context { return g.ctx }

func (g *guardedStream) RecvMsg(req any) error {
	if err := g.admitted.server.decode(g.ctx, g.admitted.method, req, g.receive); err != nil {
		return err
	}
	index, err := g.admitted.admitMessage(g.ctx, req, (*share.Limit).Wait)
	if index != 0 {
		g.recorded = index
	}
	return err
}

// receive receives a request in its encoded form.
func (g *guardedStream) receive(raw any) error {
	g.call.AwaitRequest(g.mayIdle)
	if err := g.ServerStream.RecvMsg(raw); err != nil {
		g.call.GotRequest(0)
		return err
	}
	g.call.GotRequest(meter.MessageHead + sizeOf(raw))
	return nil
}

func (g *guardedStream) SendMsg(answer any) error {
	size := sizeOf(answer)
	if err := g.watcher.send(g.ctx, size); err != nil {
		return err
	}
	if g.call.AddAnswer(size); g.recorded != 0 {
		g.answer = answer
	}
	return g.ServerStream.SendMsg(answer)
}
