package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The queue holds every group without receipts, in order. After a broken connection the stream sends the queue again from its
// head. Answers come in the order of the queue, so each one belongs to the group at the head. A group leaves the queue once, with
// its receipts.

// StreamConfig sets the limits of a Stream.
type StreamConfig struct {
	// Window is how many groups may wait for receipts; 0 for 32.
	Window int
	// StallTimeout is how long a stream with groups in flight may stay silent before it tries another connection; 0 for the client's
	// TryTimeout.
	StallTimeout time.Duration
}

// Result has the receipts of one group.
type Result struct {
	// Receipts has one receipt for each transition of the group, in order.
	Receipts []*pb.Receipt
	// Position is the state after the group; nil if the receipts came from an earlier try.
	Position *pb.Position
	// Leader is the name of the replica that answered.
	Leader string
	// Latency is the time from Send to the receipts, failovers included.
	Latency time.Duration
}

// Stream is a session that has many groups in flight. One goroutine sends, and another one delivers the results.
type Stream struct {
	session *Session
	cfg     StreamConfig
	look    *lookout
	results func(Result)
	ctx     context.Context //nolint:containedctx // the stream's own context, ended by Close
	cancel  context.CancelCauseFunc
	done    chan struct{} // closed when the worker has ended
	fenced  atomic.Bool   // a receipt has shown that the session's lease has ended

	mu          sync.Mutex // guards the fields below; nothing blocks under it
	queue       []*queuedGroup
	inFlight    int           // transitions in the queue
	room        chan struct{} // closed and made anew when the queue shrinks
	sent        int           // groups of the queue that the current connection has sent
	acked       uint64        // all receipts up to this sequence number were delivered
	more        chan struct{} // capacity 1: signals that the queue grew, or that Close was called
	closed      bool
	err         error // the reason why the worker ended
	connections int   // connections that the stream has made
}

type queuedGroup struct {
	first, last uint64
	count       int
	subs        []byte // encoded
	since       time.Time
}

// Stream starts a stream. One goroutine calls results for each group, in order; results must not call the Stream. Until Close has
// returned, use the session only through the Stream.
func (s *Session) Stream(ctx context.Context, cfg StreamConfig, results func(Result)) *Stream {
	cfg.Window = cmp.Or(cfg.Window, 32)
	cfg.StallTimeout = cmp.Or(cfg.StallTimeout, s.client.cfg.TryTimeout)
	ctx, cancel := context.WithCancelCause(ctx)
	st := &Stream{
		session: s, cfg: cfg, look: s.client.newLookout(), results: results, ctx: ctx, cancel: cancel,
		done: make(chan struct{}), more: make(chan struct{}, 1), room: make(chan struct{}),
		acked: s.state.Next - 1,
	}
	go st.run()
	return st
}

// About the size of an encoded submission, and of a claim in it, in bytes.
const (
	typicalSubmission = 40
	claimBytes        = 24
)

// Send queues one group of at most wire.MaxGroup transitions. It blocks while the window is full. After an unknown outcome the
// same transitions must come first, as in Submit. If the stream ends before all receipts have come, the next Send and Close
// return the reason.
func (st *Stream) Send(ctx context.Context, ts []command.Transition) error {
	return st.SendClaimed(ctx, ts, nil)
}

// SendClaimed is Send with a claim for each transition, for the session of a Lease in checked mode.
//
// When a lease has ended, in either mode, the groups in flight still get their results. A receipt with the status
// FENCED says that its transition has never run. From then on Send and Close return ErrFenced.
func (st *Stream) SendClaimed(ctx context.Context, ts []command.Transition, claims []command.Claim) error {
	if claims != nil && len(claims) != len(ts) {
		return fmt.Errorf("send: %d claims for %d transitions", len(claims), len(ts))
	}
	if st.fenced.Load() {
		return fmt.Errorf("send: %w", ErrFenced)
	}
	if len(ts) == 0 || len(ts) > wire.MaxGroup {
		return fmt.Errorf("send: a group has 1 to %d transitions, this has %d", wire.MaxGroup, len(ts))
	}
	size := typicalSubmission*len(ts) + claimBytes*len(claims)
	g := &queuedGroup{first: st.session.state.Next, count: len(ts), subs: make([]byte, 0, size), since: time.Now()}
	for i := range ts {
		var err error
		sub := command.Submission{Session: st.session.state.ID, Sequence: g.first + uint64(i), Transition: ts[i]}
		if claims != nil {
			sub.Claim = claims[i]
		}
		if g.subs, err = wire.AppendSubmission(g.subs, &sub); err != nil {
			return fmt.Errorf("send: transition %d: %w", i, err)
		}
	}
	if err := st.session.checkRepeats(g.subs); err != nil {
		return fmt.Errorf("send: %w", err)
	}
	g.last = g.first + uint64(len(ts)) - 1
	for {
		select {
		case <-st.done:
			return st.failure()
		default:
		}
		wait := st.enqueue(g)
		if wait == nil {
			st.session.advance(g.subs, g.count)
			signal(st.more)
			return nil
		}
		select {
		case <-wait:
		case <-st.done:
			return st.failure()
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// enqueue queues g if the window has room. Otherwise it returns a channel to wait for. A session may have a limited number of
// unacknowledged receipts, and at most half of them are in flight. An acknowledgement travels with the next group, so the other
// half may be delivered already but not yet acknowledged.
func (st *Stream) enqueue(g *queuedGroup) (wait <-chan struct{}) {
	st.mu.Lock()
	defer st.mu.Unlock()
	limit := st.session.window / 2
	full := len(st.queue) >= st.cfg.Window || limit > 0 && st.inFlight+g.count > limit
	if full && len(st.queue) > 0 {
		return st.room
	}
	st.queue = append(st.queue, g)
	st.inFlight += g.count
	return nil
}

// Close waits until every group has its receipts, and ends the stream. If ctx ends first, the groups in the queue have an unknown
// outcome, and must be submitted again before any other transition.
func (st *Stream) Close(ctx context.Context) error {
	st.mu.Lock()
	st.closed = true
	st.mu.Unlock()
	signal(st.more)
	select {
	case <-st.done:
	case <-ctx.Done():
		st.cancel(context.Cause(ctx))
		<-st.done
	}
	st.cancel(nil)
	st.mu.Lock()
	defer st.mu.Unlock()
	if len(st.queue) > 0 && st.session.stale != nil { // nothing was sent, and a retry would be refused again
		st.session.state.Next, st.queue = st.queue[0].first, nil
	}
	if len(st.queue) > 0 {
		var subs []byte
		for _, g := range st.queue {
			subs = append(subs, g.subs...)
		}
		s := st.session
		s.unsettled, s.state.Next = append(subs, s.unsettled...), st.queue[0].first
		st.queue = nil
		st.err = fmt.Errorf("%w: sequences from %d on: %w", ErrUnknownOutcome, s.state.Next, st.err)
	}
	if st.err == nil && st.fenced.Load() {
		return ErrFenced
	}
	return st.err
}

// Reconnects returns how often the stream had to connect again.
func (st *Stream) Reconnects() int {
	st.mu.Lock()
	defer st.mu.Unlock()
	return max(0, st.connections-1)
}

func (st *Stream) failure() error {
	st.mu.Lock()
	defer st.mu.Unlock()
	return fmt.Errorf("the stream ended: %w", cmp.Or(st.err, errors.New("it was closed")))
}

// run keeps a connection open until all groups are answered or a retry cannot help.
func (st *Stream) run() {
	defer close(st.done)
	c := st.session.client
	for n := 0; ; {
		addr := st.look.choose(c.target(true), true)
		before, opened := st.delivered(), time.Now()
		err := st.connect(addr)
		if err == nil {
			return
		}
		if st.delivered() > before {
			n = 0 // the connection worked: begin with the shortest wait again
		}
		if n == 0 || time.Since(opened) > 2*st.cfg.StallTimeout { // it may have been idle
			st.look.began = time.Now()
		}
		if !retryable(err) && st.ctx.Err() == nil {
			st.session.backOff(st.ctx, err)
			st.end(err)
			return
		}
		c.log.DebugContext(st.ctx, "stream broke", "address", addr, "error", err)
		var werr error
		n, werr = st.look.failed(st.ctx, n, err)
		if st.idle() {
			return // closed in the meantime, and no group is left to send
		}
		if werr != nil {
			st.end(fmt.Errorf("%w (last: %w)", werr, err))
			return
		}
	}
}

func (st *Stream) delivered() uint64 {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.acked
}

func (st *Stream) end(err error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.err = err
}

// connect runs one connection. It returns nil when the stream was closed and all groups are answered.
func (st *Stream) connect(addr string) error {
	conn, err := st.session.client.conn(addr)
	if err != nil {
		return err
	}
	if err = st.session.ensureOwner(st.ctx, conn); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(st.ctx)
	var heard atomic.Int64 // answers that have come
	var owned sync.WaitGroup
	defer owned.Wait()
	defer cancel(nil)
	owned.Go(func() {
		st.whenSilent(ctx, lookAfter, &heard, func() bool { return len(st.queue) > 0 },
			func(silence context.Context) { st.look.watch(silence, addr, time.Now(), cancel) })
	})
	desc := &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}
	up, err := conn.NewStream(ctx, desc, pb.SequencerService_Submit_FullMethodName, st.session.client.codec, grpc.StaticMethod())
	if err != nil {
		return orLeft(ctx, err)
	}
	st.mu.Lock()
	st.sent = 0
	st.connections++
	st.mu.Unlock()
	owned.Go(func() { st.sendAll(ctx, up) })
	owned.Go(func() {
		st.whenSilent(ctx, st.cfg.StallTimeout, &heard, func() bool { return st.sent > 0 || st.closed },
			func(context.Context) { cancel(errStalled) })
	})
	err = st.receiveAll(up, &heard)
	if cause := context.Cause(ctx); err != nil && errors.Is(cause, errStalled) {
		return cause
	}
	return orLeft(ctx, err)
}

// errStalled says that a connection was silent while groups were in flight.
var errStalled = status.Error(codes.Unavailable, "no answer in time")

// whenSilent calls act whenever no answer has come for limit, although one was due all the time. The context of that call
// ends with the silence. due runs under the stream's lock.
func (st *Stream) whenSilent(
	ctx context.Context, limit time.Duration, heard *atomic.Int64, due func() bool, act func(context.Context),
) {
	tick := time.NewTicker(limit / 2)
	defer tick.Stop()
	stop := func() {}
	defer func() { stop() }()
	for last, silent := int64(-1), 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		st.mu.Lock()
		waiting := due()
		st.mu.Unlock()
		if now := heard.Load(); !waiting || now != last {
			stop()
			last, silent = now, 0
		} else if silent++; silent == 2 {
			silence, cancel := context.WithCancel(ctx)
			stop = cancel
			go act(silence)
		}
	}
}

// sendAll sends the queue from its head, and each group that is added to it, until ctx ends.
func (st *Stream) sendAll(ctx context.Context, up grpc.ClientStream) {
	for {
		req, closing := st.next()
		switch {
		case req != nil:
			if up.SendMsg(req) != nil {
				return // the receiver gets the reason
			}
		case closing:
			_ = up.CloseSend()
			return
		default:
			select {
			case <-ctx.Done():
				return
			case <-st.more:
			}
		}
	}
}

// next returns the next group that this connection has to send.
func (st *Stream) next() (req *wire.Raw, closing bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	if st.sent == len(st.queue) {
		return nil, st.closed
	}
	g := st.queue[st.sent]
	st.sent++
	raw := wire.Raw(wire.AppendRequest(make([]byte, 0, len(g.subs)+24), st.session.reference, g.subs, st.acked))
	return &raw, false
}

func (st *Stream) receiveAll(up grpc.ClientStream, heard *atomic.Int64) error {
	for {
		var raw wire.Raw
		err := up.RecvMsg(&raw)
		if errors.Is(err, io.EOF) {
			if st.idle() {
				return nil
			}
			return status.Error(codes.Unavailable, "the stream ended early")
		}
		if err != nil {
			return err
		}
		heard.Add(1)
		if err := st.deliver(raw); err != nil {
			return err
		}
	}
}

func (st *Stream) idle() bool {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.closed && len(st.queue) == 0
}

// deliver gives the group at the head of the queue its receipts.
func (st *Stream) deliver(raw []byte) error {
	st.mu.Lock()
	if len(st.queue) == 0 {
		st.mu.Unlock()
		return errors.New("the server sent an answer without a request")
	}
	g := st.queue[0]
	st.mu.Unlock()
	resp, err := decodeResponse(raw, g.count, st.session.leader)
	if err != nil {
		return err
	}
	st.session.leader = resp.GetLeader()
	receipts := resp.GetReceipts()
	if len(receipts) != g.count {
		return fmt.Errorf("the server gave %d receipts for %d submissions", len(receipts), g.count)
	}
	for i, r := range receipts {
		if r.GetSequence() != g.first+uint64(i) || r.GetSession() != st.session.state.ID {
			return fmt.Errorf("the server gave a receipt of session %d, sequence %d for session %d, sequence %d",
				r.GetSession(), r.GetSequence(), st.session.state.ID, g.first+uint64(i))
		}
		if st.session.leaseEnded(r) || r.GetCode() == uint32(state.ClaimDiffers) {
			st.fenced.Store(true)
		} else if err := st.session.checkSettled(r); err != nil {
			return err
		}
	}
	st.mu.Lock()
	st.queue[0] = nil
	st.queue = st.queue[1:]
	st.sent--
	st.inFlight -= g.count
	st.acked = g.last
	close(st.room)
	st.room = make(chan struct{})
	st.mu.Unlock()
	st.results(Result{Receipts: receipts, Position: resp.GetPosition(), Leader: resp.GetLeader(), Latency: time.Since(g.since)})
	return nil
}
