package client_test

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// lossyReplica executes the first order under each sequence number, and may lose its answers. A receipt names its order by the
// client's id.
type lossyReplica struct {
	resumable

	mu     sync.Mutex        // guards the fields below
	orders map[uint64]uint64 // executed, by sequence
	faults
}

// faults are the failures that a lossyReplica plays.
type faults struct {
	halted  bool  // intake
	expired bool  // the session
	after   error // replaces each answer; nil if answers arrive
	once    bool  // after is for one answer, and the session expires with it

	then func() // is called when an order has arrived, if set
}

// loseAnswers has l lose its answers. It returns a context that ends when the first order has arrived.
func (l *lossyReplica) loseAnswers(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithCancel(within(t, time.Minute))
	l.set(faults{after: errCut, then: cancel})
	return ctx
}

func (l *lossyReplica) set(f faults) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.faults = f
}

func (l *lossyReplica) execute(session uint64, sub *pb.Submission) (*pb.Receipt, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	f := l.faults
	if f.then != nil {
		f.then()
	}
	if f.once {
		l.faults = faults{expired: true}
	}
	r := &pb.Receipt{Session: session, Sequence: sub.GetSequence(), Status: pb.ReceiptStatus_RECEIPT_STATUS_DUPLICATE}
	if f.halted {
		r.Status = pb.ReceiptStatus_RECEIPT_STATUS_HALTED
		return r, f.after
	}
	if f.expired {
		r.Status = pb.ReceiptStatus_RECEIPT_STATUS_EXPIRED
		return r, f.after
	}
	if _, known := l.orders[r.GetSequence()]; !known {
		r.Status = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
		l.orders[r.GetSequence()] = sub.GetTransition().GetPlace().GetClientOrderId()
	}
	r.OrderId = l.orders[r.GetSequence()]
	return r, f.after
}

func (l *lossyReplica) SubmitOne(_ context.Context, req *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	r, err := l.execute(req.GetSession(), req.GetSubmission())
	return &pb.SubmitOneResponse{Receipt: r}, err
}

func (l *lossyReplica) Submit(stream grpc.BidiStreamingServer[pb.SubmitRequest, pb.SubmitResponse]) error {
	for {
		req, err := stream.Recv()
		if err != nil {
			<-stream.Context().Done() // it ends no stream by itself
			return err
		}
		resp := &pb.SubmitResponse{}
		for _, sub := range req.GetSubmissions() {
			r, err := l.execute(req.GetSession(), sub)
			if err != nil {
				return err
			}
			resp.Receipts = append(resp.Receipts, r)
		}
		if err := stream.Send(resp); err != nil {
			return err
		}
	}
}

// session serves l, and returns a new session at it and a function that stops l.
func (l *lossyReplica) session(t *testing.T) (s *client.Session, stop func()) {
	t.Helper()
	return l.sessionWith(t, client.Config{})
}

func (l *lossyReplica) sessionWith(t *testing.T, cfg client.Config) (s *client.Session, stop func()) {
	t.Helper()
	l.orders = map[uint64]uint64{}
	c, stop := clientOfFake(t, cfg, &pb.SequencerService_ServiceDesc, l)
	return c.ResumeSession(client.SessionState{ID: 7, Next: 1}), stop
}

var errCut = status.Error(codes.Unavailable, "cut")

// orders are bids with these client order ids.
func orders(ids ...uint64) []command.Transition {
	ts := make([]command.Transition, len(ids))
	for i, id := range ids {
		ts[i] = bid(100, 1, id)
	}
	return ts
}

// stream sends groups, closes the stream, and returns the ids of the receipts.
func stream(ctx context.Context, s *client.Session, groups ...[]command.Transition) (ids []uint64, err error) {
	st := s.Stream(context.WithoutCancel(ctx), client.StreamConfig{StallTimeout: 200 * time.Millisecond}, func(r client.Result) {
		for _, x := range r.Receipts {
			ids = append(ids, x.GetOrderId())
		}
	})
	for _, g := range groups {
		err = errors.Join(err, st.Send(context.WithoutCancel(ctx), g))
	}
	err = errors.Join(err, st.Close(ctx))
	return ids, err
}

// Invariant 8: after an unknown outcome of Submit or of a Stream, no new order gets the receipt of an old one.
func TestNoOrderGetsAnothersReceipt(t *testing.T) {
	for name, lose := range map[string]func(context.Context, *client.Session) error{
		"Submit": func(ctx context.Context, s *client.Session) error {
			_, err := s.Submit(ctx, orders(1)[0])
			return err
		},
		"Stream": func(ctx context.Context, s *client.Session) error {
			_, err := stream(ctx, s, orders(1, 2), orders(3))
			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := &lossyReplica{}
			s, _ := l.session(t)
			if err := lose(l.loseAnswers(t), s); !errors.Is(err, client.ErrUnknownOutcome) {
				t.Fatal(err)
			}
			l.set(faults{})
			var unsettled *client.UnsettledError
			if r, err := s.Submit(within(t, time.Minute), orders(9)[0]); !errors.As(err, &unsettled) || unsettled.Sequence != 1 {
				t.Errorf("another order by Submit: %v, %v", r, err)
			}
			if ids, err := stream(within(t, time.Minute), s, orders(9)); !errors.As(err, &unsettled) {
				t.Errorf("another order by Send: %v, %v", ids, err)
			}
			if r := mustAccept(t, s, orders(1)[0]); r.GetOrderId() != 1 {
				t.Errorf("the same order again: %v", r)
			}
			ids, err := stream(within(t, time.Minute), s, orders(2), orders(3, 4))
			if err != nil || len(ids) != 3 || ids[0] != 2 || ids[1] != 3 || ids[2] != 4 {
				t.Errorf("the others again, and a new one: %v, %v", ids, err)
			}
			if r := mustAccept(t, s, orders(5)[0]); r.GetOrderId() != 5 {
				t.Errorf("a new order: %v", r)
			}
		})
	}
}

// A failure is definite only if neither this call nor an earlier one can have taken effect.
func TestWhatMayHaveHappenedIsNoDefiniteFailure(t *testing.T) {
	order := orders(1)[0]
	denied := faults{after: status.Error(codes.PermissionDenied, "not here")}
	for name, c := range map[string]struct {
		before  bool // a call before got no answer
		now     faults
		unknown bool
		lost    bool
	}{
		"the session is lost":                   {now: faults{expired: true}, lost: true},
		"the session is lost between two tries": {now: faults{after: errCut, once: true}, lost: true, unknown: true},
		"the session is lost between two calls": {before: true, now: faults{expired: true}, lost: true, unknown: true},
		"refused":                               {now: denied},
		"refused after another call":            {before: true, now: denied, unknown: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := &lossyReplica{}
			s, _ := l.session(t)
			if c.before {
				if _, err := s.Submit(l.loseAnswers(t), order); !errors.Is(err, client.ErrUnknownOutcome) {
					t.Fatal(err)
				}
			}
			l.set(c.now)
			for range 2 {
				if _, err := s.Submit(within(t, time.Minute), order); errors.Is(err, client.ErrUnknownOutcome) != c.unknown || errors.Is(err, client.ErrSessionLost) != c.lost {
					t.Errorf("%v", err)
				}
			}
		})
	}
}

// cancelOnLog ends a caller's context when a try has failed.
type cancelOnLog struct {
	slog.Handler
	end func()
}

func (cancelOnLog) Enabled(context.Context, slog.Level) bool { return true }

func (h cancelOnLog) Handle(context.Context, slog.Record) error {
	h.end()
	return nil
}

// A caller that gives up while intake is halted knows that nothing happened, unless a call before may have taken effect.
func TestAHaltIsNoUnknownOutcome(t *testing.T) {
	for _, cut := range []bool{false, true} {
		ctx, end := context.WithCancel(t.Context())
		l := &lossyReplica{halted: true}
		s, _ := l.sessionWith(t, client.Config{Logger: slog.New(cancelOnLog{slog.DiscardHandler, end})})
		if cut {
			l.set(faults{after: errCut})
			_, _ = s.Submit(ctx, orders(1)[0])
			l.set(faults{halted: true})
		}
		if _, err := s.Submit(ctx, orders(1)[0]); errors.Is(err, client.ErrUnknownOutcome) != cut || !errors.Is(err, context.Canceled) {
			t.Errorf("after a call without an answer %v: %v", cut, err)
		}
		end()
	}
}

// A stream that has ended refuses groups, because it would never send them.
func TestAnEndedStreamTakesNothing(t *testing.T) {
	l := &lossyReplica{expired: true}
	s, _ := l.session(t)
	st := s.Stream(t.Context(), client.StreamConfig{Window: 1 << 20}, func(client.Result) {})
	ctx := within(t, time.Minute)
	var err error
	for err == nil && ctx.Err() == nil {
		err = st.Send(ctx, orders(1))
		time.Sleep(time.Millisecond) // so that the window never fills
	}
	if !errors.Is(err, client.ErrSessionLost) {
		t.Errorf("Send: %v", err)
	}
	if err = st.Close(ctx); !errors.Is(err, client.ErrUnknownOutcome) {
		t.Errorf("Close: %v", err)
	}
	if again := st.Close(ctx); again != err { //nolint:errorlint // the very same
		t.Errorf("Close again: %v", again)
	}
}

// A stream with all its receipts needs no replica to end.
func TestAnsweredStreamsEndWithoutAReplica(t *testing.T) {
	for name, gone := range map[string]bool{"there is none": true, "it hangs": false} {
		t.Run(name, func(t *testing.T) {
			s, stop := new(lossyReplica).session(t)
			answered := make(chan struct{})
			st := s.Stream(t.Context(), client.StreamConfig{StallTimeout: 200 * time.Millisecond}, func(client.Result) { close(answered) })
			if err := st.Send(within(t, time.Minute), orders(1)); err != nil {
				t.Fatal(err)
			}
			<-answered
			if gone {
				stop()
			}
			if err := st.Close(within(t, time.Minute)); err != nil {
				t.Error(err)
			}
			if err := st.Send(within(t, time.Minute), orders(2)); err == nil {
				t.Error("a closed stream took an order")
			}
		})
	}
}
