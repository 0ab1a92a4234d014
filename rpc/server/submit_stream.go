package server

import (
	"context"
	"errors"
	"io"
	"time"

	"golang.org/x/sync/semaphore"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/rpc/internal/meter"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// One goroutine hands the groups of a stream to the cluster in the order in which they came, and the stream gets its
// answers in the same order. The first failure ends the stream. By then, later groups may already be with the cluster.
// They are committed as gaps of their session, which have no effect. So a later group never runs before an earlier one.

// streamPatience is how long a stream waits for capacity before its caller gets the overload error. Meanwhile the server reads
// nothing more from the stream, so HTTP/2's flow control slows the caller down.
const (
	streamPatience = 2 * time.Second
	streamPoll     = 20 * time.Millisecond
)

// protocol has the steps in which Submit and SubmitShared differ. The receiving goroutine calls read and begin; the handler's
// goroutine calls answer.
type protocol interface {
	read(ctx context.Context, request wire.Raw) (*group, error)
	// begin hands a group to the cluster. An outcome follows.
	begin(ctx context.Context, g *group)
	answer(ctx context.Context, g *group) (*wire.Raw, error)
}

// sessionStream is the protocol of Submit: each request is one group, and all are of one session.
type sessionStream struct {
	*sequencerService
	session uint64 // 0 before the first request
}

func (s *sessionStream) read(ctx context.Context, raw wire.Raw) (*group, error) {
	req, err := wire.DecodeSubmit(raw)
	if err = s.declineInvalid(&req, err); err != nil {
		return nil, err
	}
	g, err := newGroup(req)
	if err != nil {
		return nil, err
	}
	if s.session == 0 {
		if err = s.checkOwner(ctx, req.Session); err != nil {
			return nil, err
		}
		s.session = req.Session
	}
	if req.Session != s.session {
		return nil, &wire.FieldError{Field: "session", Problem: "must be the same in all requests of a stream"}
	}
	if err = s.checkOnLeader(req); err != nil {
		return nil, err
	}
	if g.waitFor != pb.Head_HEAD_UNSPECIFIED && g.waitMs == 0 {
		if _, limited := ctx.Deadline(); !limited {
			return nil, &wire.FieldError{Field: "wait_ms", Problem: "must be above 0 where the call has no deadline"}
		}
	}
	return g, nil
}

func (s *sessionStream) begin(ctx context.Context, g *group) {
	if err := s.submitWithRetry(ctx, g); err != nil {
		g.outcome <- cluster.Outcome{Err: err}
	}
}

// submitWithRetry submits g. While the cluster is overloaded it tries again, for up to streamPatience.
func (q *sequencerService) submitWithRetry(ctx context.Context, g *group) error {
	for {
		err := q.submit(ctx, g)
		full, ok := errors.AsType[*cluster.OverloadError](err)
		left := streamPatience - time.Since(g.started)
		if !ok || left <= 0 {
			return err
		}
		select {
		case <-time.After(min(full.RetryAfter, left, streamPoll)):
		case <-ctx.Done():
			return err
		}
	}
}

func (q *sequencerService) submitStream(stream grpc.ServerStream) error {
	if q.cfg.Cluster.IsLeader() {
		return q.serveStream(stream, &sessionStream{sequencerService: q})
	}
	return q.forwardStream(stream)
}

// serveStream answers a stream on the leader. The receiving goroutine ends after the handler has returned, because that
// ends the stream's context.
func (q *sequencerService) serveStream(stream grpc.ServerStream, p protocol) error {
	ctx, cancel := context.WithCancel(stream.Context())
	defer cancel() // withdraws the groups that are not yet with Raft
	window := make(chan *group, q.cfg.StreamWindow)
	room := semaphore.NewWeighted(UnreadReceipts)
	ended := make(chan error, 1)
	go func() {
		defer close(window)
		ended <- receiveGroups(ctx, stream, p, window, room)
	}()
	for g := range window {
		resp, err := p.answer(ctx, g)
		if err != nil {
			return err
		}
		if err := stream.SendMsg(resp); err != nil {
			return err
		}
		room.Release(g.unread())
		meter.CallOf(ctx).AddKept(-g.count * receiptBytes)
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

// receiveGroups reads requests and hands them to the cluster while the window allows it. When the window is full it stops
// reading, and HTTP/2's flow control slows the sender down.
func receiveGroups(ctx context.Context, stream grpc.ServerStream, p protocol, window chan<- *group, room *semaphore.Weighted) error {
	for {
		var raw wire.Raw
		err := stream.RecvMsg(&raw)
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		g, err := p.read(ctx, raw)
		if err != nil {
			return err
		}
		if room.Acquire(ctx, g.unread()) != nil {
			return context.Cause(ctx)
		}
		meter.CallOf(ctx).AddKept(g.count * receiptBytes)
		g.started = time.Now()
		select {
		case window <- g:
			p.begin(ctx, g)
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// forwardStream connects a stream that came to a follower with a stream to the leader.
func (q *sequencerService) forwardStream(stream grpc.ServerStream) error {
	ctx, cancel := q.forwarder.whileLeads(stream.Context())
	defer cancel()
	fctx, conn, err := q.forwarder.toLeader(ctx)
	if err != nil {
		return err
	}
	desc := &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	up, err := conn.NewStream(fctx, desc, pb.SequencerService_Submit_FullMethodName, grpc.ForceCodecV2(q.codec))
	if err != nil {
		return forwardError(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- forwardRequests(stream, up) }()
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

// forwardRequests passes requests on until the stream ends or one fails. In both cases the requests before are still
// answered. If the leader takes no more requests, the receiving side gets the leader's error.
func forwardRequests(stream grpc.ServerStream, up grpc.ClientStream) error {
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
