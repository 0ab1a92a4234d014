package client_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A program with an old saved number is refused however it submits, and neither fences the session's owner nor closes
// its session. So is one whose number the session has not reached.
func TestStaleStateIsRefused(t *testing.T) {
	for _, version := range []uint32{fsm.KeptSizes, fsm.Version} {
		t.Run(fmt.Sprint("minimum version ", version), func(t *testing.T) {
			t.Parallel()
			g := startGroup(t, options{replicas: 1, minVersion: version})
			c, ctx := g.client(nil), within(t, time.Minute)
			owner := openWith(t, c, setup()...)
			old, order := owner.State(), bid(100, 1, 0)
			idle, err := c.TakeOverSession(ctx, old)
			if err != nil {
				t.Fatal(err)
			}
			owner = c.ResumeSession(old)
			mustAccept(t, owner, order)
			mustAccept(t, owner, order)

			stale := c.ResumeSession(old)
			_, submitted := stale.Submit(ctx, order)
			stream := c.ResumeSession(old).Stream(ctx, client.StreamConfig{},
				func(client.Result) { t.Error("a receipt") })
			_, taken := c.TakeOverSession(ctx, old)
			for name, err := range map[string]error{
				"Submit": submitted, "Close": stale.Close(ctx), "TakeOverSession": taken,
				"Stream": errors.Join(stream.Send(ctx, []command.Transition{order}), stream.Close(ctx)),
			} {
				if !errors.Is(err, client.ErrStaleState) || errors.Is(err, client.ErrUnknownOutcome) ||
					errors.Is(err, client.ErrSessionLost) {
					t.Errorf("%s: %v", name, err)
				}
			}
			if r, err := idle.Submit(ctx, order); !errors.Is(err, client.ErrTakenOver) {
				t.Errorf("a program that has fallen behind since it resumed: %v, %v", r, err)
			}
			mustAccept(t, owner, order)

			ahead := owner.State()
			ahead.Next++
			if r, err := c.ResumeSession(ahead).Submit(ctx, order); !errors.Is(err, client.ErrStaleState) ||
				errors.Is(err, client.ErrSessionLost) {
				t.Errorf("a number that the session has not reached: %v, %v", r, err)
			}
			if _, err := c.TakeOverSession(ctx, client.SessionState{ID: 99}); !errors.Is(err, client.ErrSessionLost) {
				t.Errorf("a session that never was: %v", err)
			}
		})
	}
}

// recoveredCluster is a cluster that a recovery has left with a session, but without that session's first transition.
type recoveredCluster struct {
	pb.UnimplementedSequencerServiceServer
}

func (recoveredCluster) OpenSession(context.Context, *pb.OpenSessionRequest) (*pb.OpenSessionResponse, error) {
	return &pb.OpenSessionResponse{Session: 7, Reference: 7, MaxInFlight: 8}, nil
}

func (recoveredCluster) SubmitOne(_ context.Context, q *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	r := &pb.Receipt{Session: 7, Sequence: q.GetSubmission().GetSequence(), Status: pb.ReceiptStatus_RECEIPT_STATUS_GAP}
	if r.GetSequence() == 1 { // before the recovery
		r.Status = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
	}
	return &pb.SubmitOneResponse{Receipt: r}, nil
}

func (f recoveredCluster) Submit(stream pb.SequencerService_SubmitServer) error {
	q, err := stream.Recv()
	if err != nil {
		return err
	}
	one, _ := f.SubmitOne(stream.Context(), &pb.SubmitOneRequest{Submission: q.GetSubmissions()[0]})
	return stream.Send(&pb.SubmitResponse{Receipts: []*pb.Receipt{one.GetReceipt()}})
}

func TestASessionThatIsAheadOfTheClusterStopsRetrying(t *testing.T) {
	t.Parallel()
	c, _ := clientOfFake(t, client.Config{}, &pb.SequencerService_ServiceDesc, recoveredCluster{})
	ctx, order := within(t, time.Minute), bid(100, 1, 0)
	s := openWith(t, c, order)
	_, submitted := s.Submit(ctx, order)
	stream := s.Stream(ctx, client.StreamConfig{}, func(client.Result) { t.Error("a receipt") })
	streamed := errors.Join(stream.Send(ctx, []command.Transition{order}), stream.Close(ctx))
	for name, err := range map[string]error{"Submit": submitted, "Stream": streamed, "Close": s.Close(ctx)} {
		if !errors.Is(err, client.ErrStaleState) || errors.Is(err, client.ErrSessionLost) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// The backoff outlasts each call's context here, so a call that returns earlier has not waited.
func TestAFailureThatProgramsRepeatWaitsForTheBackoff(t *testing.T) {
	t.Parallel()
	order := bid(100, 1, 0)
	for name, submit := range map[string]func(context.Context, *client.Session) error{
		"Submit": func(ctx context.Context, s *client.Session) error {
			_, err := s.Submit(ctx, order)
			return err
		},
		"Stream": func(ctx context.Context, s *client.Session) error {
			stream := s.Stream(ctx, client.StreamConfig{}, func(client.Result) {})
			return errors.Join(stream.Send(ctx, []command.Transition{order}), stream.Close(ctx))
		},
	} {
		cfg := client.Config{MinBackoff: time.Hour, MaxBackoff: time.Hour, TryTimeout: time.Hour}
		c, _ := clientOfFake(t, cfg, &pb.SequencerService_ServiceDesc, recoveredCluster{})
		s := openWith(t, c, order)
		ctx := within(t, 100*time.Millisecond)
		if err := submit(ctx, s); err == nil || ctx.Err() == nil {
			t.Errorf("%s returned at once: %v", name, err)
		}
	}
}

// refilledCluster answers GAP once. Then another program has submitted the lost transitions under the session's id.
type refilledCluster struct {
	recoveredCluster
	refilled atomic.Bool
}

func (f *refilledCluster) SubmitOne(ctx context.Context, q *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	resp, err := f.recoveredCluster.SubmitOne(ctx, q)
	if q.GetSubmission().GetSequence() > 1 && f.refilled.Swap(true) {
		resp.Receipt.Status = pb.ReceiptStatus_RECEIPT_STATUS_EXECUTED
	}
	return resp, err
}

func (*refilledCluster) CloseSession(context.Context, *pb.CloseSessionRequest) (*pb.CloseSessionResponse, error) {
	return &pb.CloseSessionResponse{}, nil
}

func TestASessionWhoseGapWasFilledCloses(t *testing.T) {
	t.Parallel()
	c, _ := clientOfFake(t, client.Config{}, &pb.SequencerService_ServiceDesc, &refilledCluster{})
	ctx, order := within(t, time.Minute), bid(100, 1, 0)
	s := openWith(t, c, order)
	if _, err := s.Submit(ctx, order); !errors.Is(err, client.ErrStaleState) {
		t.Fatalf("at the gap: %v", err)
	}
	mustAccept(t, s, order)
	if err := s.Close(ctx); err != nil {
		t.Error(err)
	}
}

// acknowledgingCluster has acknowledged every number, and shows that only in receipts.
type acknowledgingCluster struct{ resumable }

func (acknowledgingCluster) SubmitOne(context.Context, *pb.SubmitOneRequest) (*pb.SubmitOneResponse, error) {
	return &pb.SubmitOneResponse{Receipt: &pb.Receipt{Status: pb.ReceiptStatus_RECEIPT_STATUS_ACKNOWLEDGED}}, nil
}

// A program replays its journal from an old state. It gets no error that asks for a new session or a retry, whether the
// resumption or a receipt shows that the number was acknowledged. After the remedy each order has run once.
func TestReplayedJournalRunsOnce(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c, ctx := g.client(nil), within(t, time.Minute)
	saved := openWith(t, c, setup()...).State()
	journal := []command.Transition{bid(100, 1, 0), bid(100, 2, 0), bid(100, 3, 0)}
	crashed := c.ResumeSession(saved)
	mustAccept(t, crashed, journal[0])
	mustAccept(t, crashed, journal[1])

	fake, _ := clientOfFake(t, client.Config{}, &pb.SequencerService_ServiceDesc, acknowledgingCluster{})
	for name, s := range map[string]*client.Session{
		"resumption": c.ResumeSession(saved), "receipt": fake.ResumeSession(saved),
	} {
		if _, err := s.Submit(ctx, journal[0]); !errors.Is(err, client.ErrStaleState) ||
			errors.Is(err, client.ErrSessionLost) || errors.Is(err, client.ErrUnknownOutcome) {
			t.Errorf("%s: %v", name, err)
		}
	}
	s, err := c.TakeOverSession(ctx, client.SessionState{ID: saved.ID})
	if err != nil {
		t.Fatal(err)
	}
	for _, order := range journal[s.State().Next-saved.Next:] {
		mustAccept(t, s, order)
	}
	book, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListOrders,
		&pb.ListOrdersRequest{Account: journal[0].Account})
	if err != nil || len(book.GetOrders()) != len(journal) {
		t.Errorf("the book has %v, %v", book.GetOrders(), err)
	}
}

// A standby that knows only the session's id fences the primary before it submits, and continues at the next number.
// The primary stays fenced when it repeats its OpenSession.
func TestTakeOverFencesForGood(t *testing.T) {
	for _, version := range []uint32{fsm.KeptSizes, fsm.Version} {
		t.Run(fmt.Sprint("minimum version ", version), func(t *testing.T) {
			t.Parallel()
			g := startGroup(t, options{replicas: 1, minVersion: version})
			c, ctx := g.client(nil), within(t, time.Minute)
			open := func() *pb.OpenSessionResponse {
				req := &pb.OpenSessionRequest{Nonce: make([]byte, 16)}
				resp, err := client.Ask(ctx, c, pb.NewSequencerServiceClient, pb.SequencerServiceClient.OpenSession,
					req)
				if err != nil {
					t.Fatal(err)
				}
				return resp
			}
			first := open()
			primary := c.ResumeSession(client.SessionState{ID: first.GetSession(), Next: 1})
			for _, tr := range setup() {
				mustAccept(t, primary, tr)
			}
			standby, err := c.TakeOverSession(ctx, client.SessionState{ID: first.GetSession()})
			if err != nil || standby.State().Next != primary.State().Next ||
				standby.State().Lineage != g.leader().machine.Position().Lineage {
				t.Fatalf("the standby has %+v, the primary %+v: %v", standby, primary.State(), err)
			}
			if r, err := primary.Submit(ctx, bid(100, 1, 0)); !errors.Is(err, client.ErrTakenOver) {
				t.Errorf("the primary: %v, %v", r, err)
			}
			again := open()
			if first.GetFenced() || !again.GetFenced() || again.GetReference() != first.GetReference() ||
				again.GetNextSequence() != standby.State().Next {
				t.Errorf("opened as %v, then as %v", first, again)
			}
			mustAccept(t, standby, bid(100, 2, 0))
		})
	}
}

// An UpdateMarket that keeps the fees changes only the status.
func TestUpdateMarketKeepsFees(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c, ctx := g.client(nil), within(t, time.Minute)
	s := openWith(t, c, append(setup(),
		command.Transition{Kind: command.UpdateMarket, Market: 1, MakerFee: 10, TakerFee: 20, Explicit: true})...)
	update := command.Transition{
		Kind: command.UpdateMarket, Market: 1, Status: command.Halted | command.KeepFees,
	}
	if r, err := s.Submit(ctx, update); err != nil || !client.Accepted(r) {
		t.Fatalf("%v, %v", r, err)
	}
	got, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket,
		&pb.GetMarketRequest{Market: 1})
	m := got.GetMarket()
	if halted := m.GetStatus() == pb.MarketStatus_MARKET_STATUS_HALTED; err != nil || m.GetMakerFee() != 10 ||
		m.GetTakerFee() != 20 || !halted {
		t.Errorf("%v, %v", m, err)
	}
	update.TakerFee = 5
	var field *wire.FieldError
	if _, err = s.Submit(ctx, update); !errors.As(err, &field) {
		t.Errorf("with a fee: %v", err)
	}
}
