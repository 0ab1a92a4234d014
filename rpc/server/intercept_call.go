package server

import (
	"context"
	"strings"
	"time"

	"google.golang.org/grpc"
)

// A handler runs, and gets a message, only after every check here has passed.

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
	if e.caller, err = s.identify(ctx); err != nil {
		return entry{}, err
	}
	if err = s.authorize(e.caller, method, row, known); err != nil {
		s.log.WarnContext(ctx, "call refused", "method", method, "who", e.caller.who, "error", err)
		return entry{}, err
	}
	e.share = s.shareOf(e.caller)
	return e, nil
}

// shareOf returns a caller's rate limits; nil for a replica, and without TLS.
func (s *Server) shareOf(c caller) *share {
	if !c.proven || c.node() {
		return nil
	}
	return s.shares.share(c.who, time.Now())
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
		return e.server.record(ctx, e.caller, e.method, req)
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
