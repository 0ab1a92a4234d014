package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// One goroutine hands the groups of a stream to the cluster in the order in which they came, and the stream gets its
// answers in the same order. The first failure ends the stream. By then, later groups may already be with the cluster.
// They are committed as gaps of their session, which have no effect. So a later group never runs before an earlier one.

// streamPatience is how long a stream waits for room before its caller gets the overload error. Meanwhile the server reads
// nothing more from the stream, so HTTP/2's flow control slows the caller down.
const (
	streamPatience = 2 * time.Second
	streamPoll     = 20 * time.Millisecond
)

// serviceDesc is the generated description, except that Submit and SubmitOne are decoded and encoded by hand (package
// wire).
func (q *sequencer) serviceDesc() *grpc.ServiceDesc {
	d := pb.SequencerService_ServiceDesc
	d.Methods, d.Streams = slices.Clone(d.Methods), slices.Clone(d.Streams)
	info := &grpc.UnaryServerInfo{Server: q, FullMethod: pb.SequencerService_SubmitOne_FullMethodName}
	one := func(ctx context.Context, req any) (any, error) { return q.submitOne(ctx, req.(*wire.Raw)) }
	for i := range d.Methods {
		if info.FullMethod == "/"+d.ServiceName+"/"+d.Methods[i].MethodName {
			d.Methods[i].Handler = func(_ any, ctx context.Context, decode func(any) error, interceptor grpc.UnaryServerInterceptor) (any, error) {
				raw := new(wire.Raw)
				if err := decode(raw); err != nil {
					return nil, err
				}
				if interceptor == nil {
					return one(ctx, raw)
				}
				return interceptor(ctx, raw, info, one)
			}
		}
	}
	for i := range d.Streams {
		if pb.SequencerService_Submit_FullMethodName == "/"+d.ServiceName+"/"+d.Streams[i].StreamName {
			d.Streams[i].Handler = func(_ any, stream grpc.ServerStream) error { return q.submitStream(stream) }
		}
	}
	return &d
}

func (q *sequencer) submitOne(ctx context.Context, raw *wire.Raw) (*wire.Raw, error) {
	req, err := wire.DecodeSubmitOne(*raw)
	if err != nil {
		return nil, err
	}
	g, err := newGroup(req)
	if err != nil {
		return nil, err
	}
	if !q.cfg.Cluster.IsLeader() {
		return forward(ctx, q.Server, func(ctx context.Context, c grpc.ClientConnInterface) (*wire.Raw, error) {
			reply := new(wire.Raw)
			return reply, c.Invoke(ctx, pb.SequencerService_SubmitOne_FullMethodName, raw, reply, grpc.ForceCodecV2(q.codec))
		})
	}
	if err := q.mine(ctx, req.Session); err != nil {
		return nil, err
	}
	return q.submitGroup(ctx, g)
}

// submitGroup hands g to the cluster and returns its answer.
func (q *sequencer) submitGroup(ctx context.Context, g *group) (*wire.Raw, error) {
	g.started = time.Now()
	if err := q.submit(ctx, g); err != nil {
		g.outcome <- cluster.Outcome{Err: err}
	}
	return q.answer(ctx, g)
}

// group is one request on its way through the cluster.
type group struct {
	session uint64
	count   int                  // of subs
	subs    []command.Submission // released when the outcome comes, because the answer may wait for the caller to read it
	acks    []command.Ack
	ack     [1]command.Ack
	started time.Time
	outcome chan cluster.Outcome // gets exactly one outcome
	waitFor pb.Head              // the head to wait for before the answer
	waitMs  int64
}

// newGroup checks the request as a whole, not its single submissions. The error is a *wire.FieldError.
func newGroup(req wire.Request) (*group, error) {
	subs := req.Submissions
	if req.Session == 0 {
		return nil, &wire.FieldError{Field: "session", Problem: "must not be 0; open one with OpenSession"}
	}
	if len(subs) == 0 {
		return nil, &wire.FieldError{Field: "submissions", Problem: fmt.Sprintf("has 0; must be 1 to %d", wire.MaxGroup)}
	}
	for i := range subs {
		if subs[i].Transition.Kind == command.Deposit {
			return nil, &wire.FieldError{
				Field:   fmt.Sprintf("submissions[%d].transition.deposit", i),
				Problem: "comes from L1 alone, never from a client; accounts are funded by import",
			}
		}
		if i > 0 && subs[i].Sequence <= subs[i-1].Sequence {
			return nil, &wire.FieldError{
				Field:   fmt.Sprintf("submissions[%d].sequence", i),
				Problem: fmt.Sprintf("is %d after %d; must rise within a request", subs[i].Sequence, subs[i-1].Sequence),
			}
		}
	}
	g := &group{session: req.Session, count: len(subs), subs: subs, outcome: make(chan cluster.Outcome, 1), waitFor: req.WaitFor, waitMs: req.WaitMs}
	if req.Acknowledged > 0 {
		if req.Acknowledged >= subs[0].Sequence {
			return nil, &wire.FieldError{Field: "acknowledged", Problem: "must be below the first sequence of the request"}
		}
		g.ack[0] = command.Ack{Session: req.Session, Low: req.Acknowledged}
		g.acks = g.ack[:]
	}
	return g, nil
}

// submit hands g to the cluster. If it returns no error, an outcome follows.
func (q *sequencer) submit(ctx context.Context, g *group) error {
	from := callerOf(ctx)
	if err := q.inFlight.admit(from, g.count); err != nil {
		return err
	}
	err := q.cfg.Cluster.SubmitAsync(ctx, g.subs, g.acks, func(o cluster.Outcome) {
		q.inFlight.release(from, g.count)
		g.subs = nil
		g.outcome <- o
	})
	if err != nil {
		q.inFlight.release(from, g.count)
	}
	return err
}

// submitPatiently submits g. While the cluster is overloaded it tries again, for up to streamPatience.
func (q *sequencer) submitPatiently(ctx context.Context, g *group) error {
	for {
		err := q.submit(ctx, g)
		full, ok := errors.AsType[*cluster.OverloadError](err)
		left := streamPatience - time.Since(g.started)
		if !ok || left <= 0 {
			return err
		}
		timer := time.NewTimer(min(full.RetryAfter, left, streamPoll))
		select {
		case <-timer.C:
		case <-ctx.Done():
			timer.Stop()
			return err
		}
	}
}

// answer waits for g's outcome and encodes it as a SubmitResponse. With one receipt this is also a SubmitOneResponse.
func (q *sequencer) answer(ctx context.Context, g *group) (*wire.Raw, error) {
	var o cluster.Outcome
	select {
	case o = <-g.outcome:
	case <-ctx.Done():
		return nil, &cluster.UnknownOutcomeError{Cause: context.Cause(ctx)}
	}
	if q.cfg.Observe != nil {
		q.cfg.Observe.Submitted(ctx, g.count, o, time.Since(g.started))
	}
	if o.Err != nil {
		return nil, o.Err
	}
	if len(o.Receipts) != g.count {
		return nil, &cluster.UnknownOutcomeError{Cause: fmt.Errorf("%d receipts for %d submissions", len(o.Receipts), g.count)}
	}
	if _, owner := session.Split(g.session); owner == 0 {
		conflictsExpired(o.Receipts)
	}
	raw := wire.Raw(appendResponse(make([]byte, 0, responseSize(o.Receipts)), o.Receipts, o.Position, q.cfg.NodeID))
	if waits, _ := g.waits(ctx); waits {
		reached, err := q.waitForGroup(ctx, g, o.Receipts)
		if err != nil {
			return nil, err
		}
		raw = wire.AppendBytes(raw, responseFinality, reached)
	}
	return &raw, nil
}

// conflictsExpired changes CONFLICT to EXPIRED for callers that name a session by its plain id. Their client may not know
// the status CONFLICT, and would take it for a receipt with a result.
func conflictsExpired(receipts []session.Receipt) {
	for i := range receipts {
		if receipts[i].Status == session.Conflict {
			receipts[i].Status = session.Expired
		}
	}
}

func (q *sequencer) submitStream(stream grpc.ServerStream) error {
	if q.cfg.Cluster.IsLeader() {
		return q.serveStream(stream)
	}
	return q.passStream(stream)
}

// serveStream answers a stream on the leader. The receiving goroutine ends after the handler has returned, because that
// ends the stream's context.
func (q *sequencer) serveStream(stream grpc.ServerStream) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel() // withdraws the groups that are not yet with Raft
	window := make(chan *group, q.cfg.StreamWindow)
	room := semaphore.NewWeighted(UnreadReceipts)
	ended := make(chan error, 1)
	go func() {
		defer close(window)
		ended <- q.receive(ctx, stream, window, room)
	}()
	for g := range window {
		resp, err := q.answer(ctx, g)
		if err != nil {
			return err
		}
		if err := stream.SendMsg(resp); err != nil {
			return err
		}
		room.Release(g.unread())
		callOf(ctx).keeps(-g.count * receiptBytes)
	}
	return <-ended
}

// UnreadReceipts is how many receipts of a stream may wait for the caller to read them. At this limit the server takes no
// more requests.
const UnreadReceipts = 4 * wire.MaxGroup

// receiptBytes is about the memory of a submission or its receipt.
const receiptBytes = 128

// unread is how many receipts g counts towards UnreadReceipts. A group that waits for a head counts as none, because it
// may wait longer than many other groups.
func (g *group) unread() int64 {
	if g.waitFor != pb.Head_HEAD_UNSPECIFIED {
		return 0
	}
	return int64(g.count)
}

// receive reads requests and hands them to the cluster while the window has room. When the window is full it stops
// reading, and HTTP/2's flow control slows the sender down.
func (q *sequencer) receive(ctx context.Context, stream grpc.ServerStream, window chan<- *group, room *semaphore.Weighted) error {
	var first uint64
	for {
		var raw wire.Raw
		err := stream.RecvMsg(&raw)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		req, err := wire.DecodeSubmit(raw)
		if err != nil {
			return err
		}
		g, err := newGroup(req)
		if err != nil {
			return err
		}
		if first != 0 && req.Session != first {
			return &wire.FieldError{Field: "session", Problem: "must be the same in all requests of a stream"}
		}
		if first == 0 {
			if err := q.mine(ctx, req.Session); err != nil {
				return err
			}
		}
		if _, err := g.waits(ctx); err != nil {
			return err
		}
		first = req.Session
		if room.Acquire(ctx, g.unread()) != nil {
			return context.Cause(ctx)
		}
		callOf(ctx).keeps(g.count * receiptBytes)
		g.started = time.Now()
		select {
		case window <- g:
			if err := q.submitPatiently(ctx, g); err != nil {
				g.outcome <- cluster.Outcome{Err: err}
			}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// passStream connects a stream that came to a follower with a stream to the leader.
func (q *sequencer) passStream(stream grpc.ServerStream) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel()
	fctx, conn, err := q.passOn(ctx)
	if err != nil {
		return err
	}
	desc := &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	up, err := conn.NewStream(fctx, desc, pb.SequencerService_Submit_FullMethodName, grpc.ForceCodecV2(q.codec))
	if err != nil {
		return forwardError(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- passRequests(stream, up) }()
	for {
		resp := new(wire.Raw)
		err := up.RecvMsg(resp)
		if errors.Is(err, io.EOF) {
			return <-ended
		}
		if err != nil {
			return forwardError(err)
		}
		if err := stream.SendMsg(resp); err != nil {
			return err
		}
	}
}

// passRequests passes requests on until the stream ends or one fails. In both cases the requests before are still
// answered. If the leader takes no more requests, the receiving side gets the leader's error.
func passRequests(stream grpc.ServerStream, up grpc.ClientStream) error {
	for {
		req := new(wire.Raw)
		err := stream.RecvMsg(req)
		if err != nil {
			_ = up.CloseSend() // the answers still come
			if errors.Is(err, io.EOF) {
				return nil
			}
			return err
		}
		if err := up.SendMsg(req); err != nil {
			return &cluster.UnknownOutcomeError{Cause: err}
		}
	}
}
