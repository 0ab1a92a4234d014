package client_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// collect runs a watch until it has delivered n messages. It returns when the watch has begun, with a function that
// waits for them.
func collect[M any](
	t *testing.T, n int, watch func(ctx context.Context, ready func(), fn func(*M) error) error,
) func() []*M {
	t.Helper()
	var got []*M
	ctx, ready, done := within(t, time.Minute), make(chan struct{}), make(chan error, 1)
	go func() {
		done <- watch(ctx, func() { close(ready) }, func(m *M) error {
			if got = append(got, m); len(got) == n {
				return errEnough
			}
			return nil
		})
	}()
	select {
	case <-ready:
	case <-ctx.Done():
	}
	return func() []*M {
		t.Helper()
		if err := <-done; !errors.Is(err, errEnough) {
			t.Fatalf("after %d of %d messages: %v", len(got), n, err)
		}
		return got
	}
}

// An order of 10 trades 4, a rollback removes that trade, and the order trades 10. A watcher is told of the rollback,
// live and resumed, although it was acknowledged. Receipt, watch and list agree about the trade that stays.
func TestWatchOfFillsReportsARollback(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	s := openWith(t, c, append(setup(), ask(100, 10, 71))...)
	g.seal()
	trades := func(n int, account uint64, after *pb.FillMark) func() []*pb.WatchFillsResponse {
		return collect(t, n, func(ctx context.Context, ready func(), fn func(*pb.WatchFillsResponse) error) error {
			return c.WatchTrades(ctx, account, after, ready, fn)
		})
	}
	live, stranger := trades(3, 0, nil), trades(1, 99, nil)
	fillsAlone := collect(t, 2, func(ctx context.Context, ready func(), fn func(*pb.Fill) error) error {
		take := func(_ *pb.FillMark, f *pb.Fill) error { return fn(f) }
		voided, ok := errors.AsType[*client.RollbackError](c.WatchFills(ctx, 0, nil, ready, take))
		if !ok || voided.Rollback.GetToBatch() != 1 {
			return errors.New("WatchFills has not reported the rollback")
		}
		return c.WatchFills(ctx, 0, voided.Mark, nil, take)
	})
	mustAccept(t, s, bid(100, 4, 72))
	g.rollBack(1)
	if err := c.AcknowledgeReverted(within(t, time.Minute), 1); err != nil {
		t.Fatal(err)
	}
	if err := s.AcknowledgeRollback(within(t, time.Minute), 1); err != nil {
		t.Fatal(err)
	}
	last := bid(100, 10, 73)
	last.TIF = command.IOC
	stays := mustAccept(t, s, last).GetFills()[0]

	got := live()
	voided, rollback := got[0].GetFill(), got[1].GetRollback()
	if voided.GetBatch() != 2 || voided.GetMakerRemaining() != 6 || rollback.GetNumber() != 1 ||
		rollback.GetToBatch() != 1 {
		t.Errorf("the watch sent %v", got)
	}
	if stays.GetMakerClientOrderId() != 71 || stays.GetTakerClientOrderId() != 73 ||
		stays.GetTimeMs() < rollback.GetTimeMs() {
		t.Errorf("the receipt has %v", stays)
	}
	listed, err := client.Ask(within(t, time.Minute), c, pb.NewMarketServiceClient, pb.MarketServiceClient.ListTrades,
		&pb.ListTradesRequest{})
	if all := listed.GetTrades(); err != nil || len(all) != 1 || !proto.Equal(all[0].GetFill(), stays) ||
		!proto.Equal(got[2].GetFill(), stays) {
		t.Errorf("the receipt has %v, the watch %v, the list %v (%v)", stays, got[2], all, err)
	}
	same := func(a, b *pb.WatchFillsResponse) bool { return proto.Equal(a, b) }
	for i := range 2 {
		if resumed := trades(2-i, 0, got[i].GetMark())(); !slices.EqualFunc(resumed, got[i+1:], same) {
			t.Errorf("resumed after message %d: %v", i, resumed)
		}
	}
	if m := stranger()[0]; !same(m, got[1]) {
		t.Errorf("the watcher of another account got %v", m)
	}
	if fills := fillsAlone(); fills[0].GetSize() != 4 || fills[1].GetSize() != 10 {
		t.Errorf("WatchFills gave %v", fills)
	}
}

// A rollback that removes only a rejected submission moves no head, and is still reported and counted.
func TestWatchOfHeadsReportsEveryRollback(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1})
	c := g.client(nil)
	s := openWith(t, c, setup()...)
	g.seal()
	if _, err := s.Submit(within(t, time.Minute), command.Transition{Kind: command.CancelAll, Account: 1}); err != nil {
		t.Fatal(err)
	}
	wait := collect(t, 1, func(ctx context.Context, ready func(), fn func(*pb.WatchHeadsResponse) error) error {
		return c.WatchHeads(ctx, nil, ready, func(m *pb.WatchHeadsResponse) error {
			if m.GetRollbacks() == 0 {
				return nil
			}
			return fn(m)
		})
	})
	g.rollBack(1)
	if m := wait()[0]; m.GetMove() != pb.HeadsMove_HEADS_MOVE_ROLLED_BACK || m.GetRollbacks() != 1 {
		t.Errorf("got %v", m)
	}
}

// brokenStream fails at its first message, once broken is closed.
type brokenStream struct {
	grpc.ClientStream
	broken <-chan struct{}
}

func (s brokenStream) RecvMsg(any) error {
	<-s.broken
	return status.Error(codes.Unavailable, "the connection broke")
}

// One reader's acknowledgement hides a rollback from no other reader: not from one that is in the middle of it, that
// asks for it by number, or that was reconnecting and had no mark yet.
func TestAnAcknowledgedRollbackIsStillReported(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	s := openWith(t, c, append(setup(), bid(5, 10, 71))...)
	g.seal()
	broken, streams := make(chan struct{}), atomic.Int32{}
	flaky, err := client.New(client.Config{
		Endpoints: g.endpoints(),
		DialOptions: []grpc.DialOption{grpc.WithStreamInterceptor(
			func(
				ctx context.Context, d *grpc.StreamDesc, cc *grpc.ClientConn, method string, open grpc.Streamer,
				opts ...grpc.CallOption,
			) (grpc.ClientStream, error) {
				stream, failed := open(ctx, d, cc, method, opts...)
				if streams.Add(1) == 1 {
					stream = brokenStream{stream, broken}
				}
				return stream, failed
			})},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = flaky.Close() })
	reconnected := collect(t, 1, func(ctx context.Context, ready func(),
		fn func(*pb.WatchRevertedResponse) error,
	) error {
		return flaky.WatchReverted(ctx, nil, ready, fn)
	})
	mustAccept(t, s, command.Transition{Kind: command.Cancel, Account: 1, ClientID: 71})
	g.rollBack(1)
	all := entries(t, c, nil, 3)
	cancel, err := wire.Transition(all[2].GetTransition().GetTransition())
	if err != nil || all[2].GetTransition().GetClientOrderId() != 71 {
		t.Fatalf("the reverted cancel is %v: %v", all[2], err)
	}
	if err = s.AcknowledgeRollback(within(t, time.Minute), 1); err != nil {
		t.Fatal(err)
	}
	if r, failed := s.Submit(within(t, time.Minute), cancel); failed != nil || r.GetCodeName() != "unknown_order" {
		t.Errorf("the cancel, which the rollback has left effective, again: %v, %v", r, failed)
	}

	if err = c.AcknowledgeReverted(within(t, time.Minute), 1); err != nil {
		t.Fatal(err)
	}
	close(broken)
	want := proto.CloneOf(all[0].GetRollback())
	want.Entries, want.Acknowledged = 0, true
	byNumber := collect(t, 1, func(ctx context.Context, ready func(), fn func(*pb.WatchRevertedResponse) error) error {
		return c.WatchRevertedFrom(ctx, 1, ready, fn)
	})
	told := map[string]*pb.WatchRevertedResponse{
		"reconnected": reconnected()[0], "by number": byNumber()[0],
		"in the middle": entries(t, c, all[1].GetMark(), 1)[0],
	}
	g.rollBack(1)
	for name, m := range told {
		if !proto.Equal(m.GetRollback(), want) {
			t.Errorf("%s: got %v", name, m)
		}
		if next := entries(t, c, m.GetMark(), 1)[0]; next.GetRollback().GetNumber() != 2 {
			t.Errorf("%s: then came %v", name, next)
		}
	}
}

// No order trades with one whose fill a rollback has removed, until the program says that it knows.
func TestStopOnRollback(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	saved, c := openWith(t, continuingClient(t, g), setup()...).State(), g.client(nil)
	for i, s := range []*client.Session{openWith(t, c), c.ResumeSession(saved)} {
		mustAccept(t, s, ask(100, 10, 1))
		kept := g.seal().Header.Number
		mustAccept(t, s, bid(100, 10, 0))
		g.rollBack(kept)
		if r, err := s.Submit(within(t, time.Minute), bid(100, 10, 0)); err != nil ||
			r.GetCodeName() != "rollback_unacknowledged" {
			t.Fatalf("session %d, after the rollback: %v, %v", i, r, err)
		}
		rollback := uint64(i + 1)
		if err := s.AcknowledgeRollback(within(t, time.Minute), rollback-1); err == nil {
			t.Errorf("session %d continued without its rollback", i)
		}
		if err := s.AcknowledgeRollback(within(t, time.Minute), rollback); err != nil {
			t.Fatal(err)
		}
		if r := mustAccept(t, s, bid(100, 10, 0)); r.GetFilled() != 10 {
			t.Errorf("session %d, after the acknowledgement: %v", i, r)
		}
	}
	if first := entries(t, c, nil, 1)[0].GetRollback(); first.GetNumber() != 1 || first.GetAcknowledged() {
		t.Errorf("a session's acknowledgement dropped the entries of other readers: %v", first)
	}
}

// A rollback removes an order and a cancel. The cancel comes back under the order's sequence, and the order is gone.
func TestFatesTellWhatMayBeSubmittedAgain(t *testing.T) {
	t.Parallel()
	g := startGroup(t, options{replicas: 1, minVersion: fsm.Version})
	c := g.client(nil)
	s := openWith(t, c, setup()...)
	kept := mustAccept(t, s, ask(100, 10, 1)).GetAcceptedSequence()
	batch := g.seal().Header.Number
	order := mustAccept(t, s, bid(90, 10, 0)).GetAcceptedSequence()
	cancel := mustAccept(t, s, command.Transition{Kind: command.Cancel, Account: 2, ClientID: 1}).GetAcceptedSequence()
	g.rollBack(batch)

	fates, err := c.Fates(within(t, time.Minute), 0)
	if err != nil {
		t.Fatal(err)
	}
	if as, returned := fates.Returned(cancel); !returned || as != order {
		t.Errorf("the cancel has returned: %v, as sequence %d; want %d", returned, as, order)
	}
	for sequence, want := range map[uint64]bool{kept: false, order: true, cancel: false, cancel + 1: false} {
		if fates.Gone(sequence) != want {
			t.Errorf("sequence %d is gone: %v, by %v", sequence, !want, fates)
		}
	}
}

// A core hears of a rollback before it trades again, and only until the rollback is final.
func TestACoreHearsOfARollbackBeforeItTrades(t *testing.T) {
	t.Parallel()
	g, _ := startExchange(t, 1)
	told := make(chan client.Fates, 8)
	s := g.run(t, client.CoreConfig{Name: "a", RolledBack: func(f client.Fates) { told <- f }}, true)
	first := s.leads(1)
	order := first.want(first.send(bid(90, 1, 0)), client.OutcomeAcknowledged).Receipts[0].GetAcceptedSequence()
	g.rollBack(1)
	second := s.leads(2)
	if len(told) != 1 || !(<-told).Gone(order) {
		t.Fatal("the core trades, and has not heard once that its order is gone")
	}
	resign := &pb.ResignRequest{Session: second.Granted.GetSession()}
	if _, err := client.Ask(t.Context(), s.client, pb.NewCoreServiceClient, pb.CoreServiceClient.Resign, resign); err != nil {
		t.Fatal(err)
	}
	if s.leads(3); len(told) > 0 {
		t.Error("the core hears of a final rollback again")
	}
}
