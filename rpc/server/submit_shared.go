package server

import (
	"context"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// SubmitShared answers only the calls that succeed. A call that is refused for any reason gets an empty answer and has no
// effect. The client repeats it as SubmitOne, which names the reason or forwards it to the leader. So errors have one source.
//
// Each call counts as SubmitOne would: as one message in its identity's rate, and as one call of SubmitOne in the metrics.
// A call beyond the rate counts in neither here, because the SubmitOne that repeats it does.

// sharedStream is the protocol of SubmitShared: each request is one group, of many sessions.
type sharedStream struct {
	*sequencerService
	limit *share.Limit // nil if no rate limit applies
	calls [][]byte     // working memory of read
}

func (q *sequencerService) submitShared(stream grpc.ServerStream) error {
	if !q.cfg.Cluster.IsLeader() {
		id, addr := q.cfg.Cluster.Leader()
		return &cluster.NotLeaderError{LeaderID: id, LeaderRPC: addr}
	}
	if err := stream.SendHeader(nil); err != nil { // the client sends nothing before it has them
		return err
	}
	return q.serveStream(stream, &sharedStream{sequencerService: q, limit: q.rateLimitOf(callerOf(stream.Context()))})
}

func (s *sharedStream) read(ctx context.Context, raw wire.Raw) (_ *group, err error) {
	if s.calls, err = wire.SplitShared(s.calls[:0], raw); err != nil {
		return nil, err
	}
	defer clear(s.calls)
	n := len(s.calls)
	g := &group{
		subs: make([]command.Submission, 0, n), acks: make([]command.Ack, 0, n), sessions: make([]uint64, n),
		outcome: make(chan cluster.Outcome, 1),
	}
	allowed := 1 + s.limit.TakeUpTo(n-1) // the message itself has counted for its first call
	for i, call := range s.calls[:allowed] {
		req, err := wire.DecodeSubmitOne(call)
		if err != nil || req.WaitFor != pb.Head_HEAD_UNSPECIFIED || checkRequest(req) != nil ||
			s.checkOwner(ctx, req.Session) != nil || s.checkOnLeader(req) != nil {
			continue
		}
		g.sessions[i], g.subs = req.Session, append(g.subs, req.Submissions[0])
		if req.Acknowledged > 0 {
			g.acks = append(g.acks, command.Ack{Session: req.Session, Low: req.Acknowledged})
		}
	}
	g.count = len(g.subs)
	return g, nil
}

func (s *sharedStream) begin(ctx context.Context, g *group) {
	if g.count == 0 || s.submit(ctx, g) != nil {
		g.outcome <- cluster.Outcome{Err: errNotTaken}
	}
}

// errNotTaken is the outcome of a shared group that the cluster refused at once.
var errNotTaken = &RefusedError{Err: cluster.ErrNotApplied}

func (s *sharedStream) answer(ctx context.Context, g *group) (*wire.Raw, error) {
	o := g.await(ctx)
	if o.Err == error(errNotTaken) { //nolint:errorlint // never wrapped
		return new(wire.Raw(slices.Repeat([]byte{wire.TagShared, 0}, len(g.sessions)))), nil
	}
	if err := s.observe(ctx, g, o); err != nil {
		s.observeCalls(ctx, g, codeOf(wire.ReasonUnknownOutcome))
		return nil, &cluster.UnknownOutcomeError{Cause: err} // later groups may be with the cluster, even if this one failed
	}
	const position = 72 // bytes, about
	raw, rest := make([]byte, 0, responseSize(o.Receipts)+position*g.count), o.Receipts
	for _, reference := range g.sessions {
		var at int
		raw, at = wire.Open(raw, wire.TagShared)
		if reference != 0 {
			if _, owner := session.Split(reference); owner == 0 {
				conflictsExpired(rest[:1])
			}
			raw, rest = appendResponse(raw, rest[:1], o.Position, s.cfg.NodeID), rest[1:]
		}
		raw = wire.Close(raw, at)
	}
	s.observeCalls(ctx, g, codes.OK)
	return new(wire.Raw(raw)), nil
}

// observeCalls measures each call that the cluster took as a call of SubmitOne.
func (s *sharedStream) observeCalls(ctx context.Context, g *group, code codes.Code) {
	if s.cfg.Observe == nil {
		return
	}
	name, took := code.String(), time.Since(g.started)
	for range g.count {
		s.cfg.Observe.Call(ctx, pb.SequencerService_SubmitOne_FullMethodName, name, took)
	}
}
