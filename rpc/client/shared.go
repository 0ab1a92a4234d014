package client

import (
	"context"
	"runtime"
	"sync"
	"time"

	"go.opentelemetry.io/otel/trace"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A unary call costs gRPC a stream, headers and a goroutine: several times what the order in it costs. So while
// calls of SubmitOne follow each other closely, those of one connection share a stream, and those that wait at the same
// time share a message. No call waits for another one, or for the stream.
//
// The stream answers only the calls that succeed. A call is an ordinary one if the stream is not open, and becomes one if the
// replica does not take it. If the stream fails, the calls that were sent have an unknown outcome, and their sessions repeat
// them.

const (
	// A stream without calls ends after sharedPause, and the next one opens no sooner than sharedPause after that.
	sharedPause = time.Second
	// sharedCalls is the most calls in one message.
	sharedCalls = 256
)

// sharer carries the calls of SubmitOne of one connection.
type sharer struct {
	try   time.Duration
	codec grpc.CallOption
	never bool // each call stays one of its own

	mu       sync.Mutex // guards the fields below; nothing blocks under it
	open     *sharedStream
	busy     bool      // a stream is being opened, is open, or ended less than sharedPause ago
	lastCall time.Time // noted while no stream is open
}

// sharedStream is one stream of SubmitShared.
type sharedStream struct {
	grpc.ClientStream
	end   context.CancelFunc
	wake  chan struct{} // for the sender: a bundle waits, or the stream takes no more calls
	queue []*bundle     // not sent yet; the sharer's mu guards it
	sent  chan *bundle  // in order
}

// A bundle is the calls of one message.
type bundle struct {
	request wire.Raw
	calls   int
	limit   *time.Timer
	slow    chan struct{} // closed by slowing, once the calls have waited for lookAfter
	slowing *time.Timer

	done    chan struct{} // closed when the fields below are set
	answers [][]byte      // nil, or empty for a call, if the replica did not take it
	err     error
}

func (b *bundle) finish(answers [][]byte, err error) {
	b.limit.Stop()
	b.slowing.Stop()
	b.answers, b.err = answers, err
	close(b.done)
}

// intercept is the innermost interceptor of a connection, so the program's own ones see every call.
func (s *sharer) intercept(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, opts ...grpc.CallOption) error {
	var look *lookout
	for _, o := range opts {
		if l, ok := o.(*lookout); ok {
			look = l
		}
	}
	if look == nil { // no call of Session.Submit
		return invoke(ctx, method, req, reply, conn, opts...)
	}
	request, raw := req.(*wire.Raw)
	answer, rawToo := reply.(*wire.Raw)
	if !s.never && raw && rawToo && shareable(ctx, opts) {
		if b, i := s.add(conn, *request); b != nil {
			if err := b.await(ctx, look); err != nil {
				return err
			}
			if b.answers != nil && len(b.answers[i]) > 0 {
				*answer = b.answers[i]
				return nil
			}
		}
	}
	return look.during(ctx, lookAfter, func(ctx context.Context) error { return invoke(ctx, method, req, reply, conn, opts...) })
}

// await waits for the bundle's answer. Once that is slow, it waits under the lookout, unless that is nil.
func (b *bundle) await(ctx context.Context, look *lookout) error {
	var slow <-chan struct{}
	if look != nil {
		slow = b.slow
	}
	select {
	case <-ctx.Done():
		return status.FromContextError(ctx.Err()).Err()
	case <-b.done:
		return b.err
	case <-slow:
		return look.during(ctx, 0, func(ctx context.Context) error { return b.await(ctx, nil) })
	}
}

// shareable reports whether a call consists of its request alone: no metadata, trace or credentials, and no option that asks
// for headers.
func shareable(ctx context.Context, opts []grpc.CallOption) bool {
	for _, o := range opts {
		switch o.(type) {
		case grpc.MaxRecvMsgSizeCallOption, grpc.MaxSendMsgSizeCallOption, grpc.ForceCodecV2CallOption, grpc.StaticMethodCallOption,
			*lookout:
		default:
			return false
		}
	}
	_, headed := metadata.FromOutgoingContext(ctx)
	return !headed && !trace.SpanContextFromContext(ctx).IsValid() && ctx.Err() == nil
}

// add puts a call into the next message, and returns its place there. It returns nil if no stream is open.
func (s *sharer) add(conn *grpc.ClientConn, request []byte) (b *bundle, place int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := s.open
	if st == nil {
		if !s.busy && time.Since(s.lastCall) < sharedPause {
			s.busy = true
			go s.run(conn)
		}
		s.lastCall = time.Now()
		return nil, 0
	}
	if n := len(st.queue); n == 0 || st.queue[n-1].calls == sharedCalls {
		slow := make(chan struct{})
		st.queue = append(st.queue, &bundle{
			done: make(chan struct{}), limit: time.AfterFunc(s.try, st.end),
			slow: slow, slowing: time.AfterFunc(lookAfter, func() { close(slow) }),
		})
		signal(st.wake)
	}
	b = st.queue[len(st.queue)-1]
	b.request = wire.AppendBytes(b.request, wire.TagShared, request)
	b.calls++
	return b, b.calls - 1
}

// signal wakes the receiver of a channel with one place, unless it has been woken already.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// run opens a stream and serves it. A follower and a closed connection refuse it.
func (s *sharer) run(conn *grpc.ClientConn) {
	defer time.AfterFunc(sharedPause, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.busy = false
	})
	ctx, end := context.WithCancel(context.Background())
	defer end()
	limit := time.AfterFunc(s.try, end)
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, pb.SequencerService_SubmitShared_FullMethodName, s.codec)
	var header metadata.MD
	if err == nil {
		header, _ = stream.Header() // nil if the replica refuses
	}
	if !limit.Stop() || header == nil {
		return
	}
	st := &sharedStream{ClientStream: stream, end: end, wake: make(chan struct{}, 1), sent: make(chan *bundle, sharedCalls)}
	s.mu.Lock()
	s.open = st
	s.mu.Unlock()
	go s.send(st)
	s.receive(st)
	s.retire(st)
	end()
	for b := range st.sent {
		b.finish(nil, status.Error(codes.Unavailable, "the replica did not answer: its stream ended, or the time for one try"))
	}
}

// retire makes a stream take no more calls. Those that were not sent become ordinary ones.
func (s *sharer) retire(st *sharedStream) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range st.queue {
		b.finish(nil, nil)
	}
	s.open, st.queue = nil, nil
	signal(st.wake)
}

// send sends the bundles until the stream is retired.
func (s *sharer) send(st *sharedStream) {
	defer close(st.sent)
	defer st.CloseSend() //nolint:errcheck // it never fails
	tick := time.NewTicker(sharedPause)
	defer tick.Stop()
	for used, crowd := true, false; ; {
		select {
		case <-tick.C:
			if !used {
				s.retire(st)
			}
			used = false
			continue
		case <-st.wake:
		}
		if crowd {
			runtime.Gosched() // callers that got their answers together come back together
		}
		s.mu.Lock()
		bundles, open := st.queue, s.open == st
		st.queue = nil
		s.mu.Unlock()
		if !open {
			return
		}
		for _, b := range bundles {
			used, crowd = true, b.calls > 1 || len(st.sent) > 0
			st.sent <- b
			_ = st.SendMsg(&b.request) // after a failure the receiver fails too
		}
	}
}

// receive gives the bundles their answers until the stream ends.
func (s *sharer) receive(st *sharedStream) {
	for {
		var raw wire.Raw
		if st.RecvMsg(&raw) != nil {
			return
		}
		var b *bundle
		select {
		case b = <-st.sent:
		default:
		}
		if b == nil { // an answer without a request
			return
		}
		answers, err := wire.SplitShared(make([][]byte, 0, b.calls), raw)
		if err != nil || len(answers) != b.calls {
			b.finish(nil, status.Errorf(codes.Internal, "the replica gave %d answers to %d calls", len(answers), b.calls))
			return
		}
		if len(raw) == 2*b.calls { // all are empty: the replica leads no longer, or has no room
			s.retire(st)
		}
		b.finish(answers, nil)
	}
}
