package server

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/internal/share"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

func localRead() *pb.ReadOptions {
	return &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_LOCAL}
}

// cross makes an account buy 2 from account 1 at each price, in one command.
func (p *replicaPair) cross(market uint32, buyer uint64, prices ...uint64) {
	var ts []command.Transition
	for _, price := range prices {
		ts = append(ts,
			command.Transition{Kind: command.Place, Market: market, Account: 1, Side: command.Ask, Price: price, Size: 2},
			command.Transition{Kind: command.Place, Market: market, Account: buyer, Price: price, Size: 2})
	}
	p.submit(ts...)
}

// wantTrades reads trades in pages of one, from both replicas in turn.
func (p *replicaPair) wantTrades(market uint32, account uint64, want ...uint64) {
	p.t.Helper()
	var got []uint64
	req := &pb.ListTradesRequest{Market: market, Account: account, Limit: 1, Read: localRead()}
	for more := true; more; {
		resp, err := (&marketService{Server: p.servers[len(got)%2].Server}).ListTrades(p.t.Context(), req)
		if err != nil || resp.GetPosition().GetIndex() != p.index {
			p.t.Fatal(resp, err)
		}
		for _, trade := range resp.GetTrades() {
			got, req.Before = append(got, trade.GetFill().GetPrice()), trade.GetMark()
		}
		more = resp.GetMore()
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("market %d, account %d: prices %v, want %v", market, account, got, want)
	}
}

func (p *replicaPair) wantCandles(intervalMs int64, want ...string) {
	p.t.Helper()
	var got []string
	req := &pb.ListCandlesRequest{Market: 1, IntervalMs: intervalMs, Limit: 1, Read: localRead()}
	for more := true; more; {
		resp, err := (&marketService{Server: p.servers[1].Server}).ListCandles(p.t.Context(), req)
		if err != nil {
			p.t.Fatal(err)
		}
		for _, c := range resp.GetCandles() {
			req.BeforeMs = c.GetStartMs()
			got = append(got, fmt.Sprint(c.GetStartMs(), c.GetOpen(), c.GetHigh(), c.GetLow(), c.GetClose(), c.GetVolume(), c.GetQuoteVolume(), c.GetTrades(), c.GetPartial()))
		}
		more = resp.GetMore()
	}
	if !slices.Equal(got, want) {
		p.t.Errorf("candles of %d ms: %q, want %q", intervalMs, got, want)
	}
}

// Trades, candles and watched books follow the history through a rollback, an adoption and a restore.
func TestTradesAndCandlesFollowTheHistory(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		w := p.watchBook(p.servers[1], 1, nil)
		defer func() { _ = w.end() }()
		p.timeMs = 61_000
		p.cross(1, 2, 10, 30, 20)
		p.cross(2, 3, 7)
		p.seal(1)
		p.timeMs = 62_000
		p.cross(1, 3, 5)
		p.submit(bidOf(3, 1))
		second := p.seal(2)
		p.wantTrades(0, 0, 5, 7, 20, 30, 10)
		p.wantTrades(1, 0, 5, 20, 30, 10)
		p.wantTrades(0, 3, 5, 7)
		p.wantTrades(2, 1, 7)
		p.wantTrades(0, 4)
		p.wantCandles(1000, "62000 5 5 5 5 2 10 1 false", "61000 10 30 10 20 6 120 3 false")

		p.rollBack(1)
		wrong := second.Header
		wrong.PostRoot[9]++
		adopt := command.Adopt{Total: uint32(len(second.Payload)), Piece: second.Payload, Reason: "test", TimeMs: p.timeMs}
		copy(adopt.Header[:], wrong.Append(nil))
		p.refused(command.TypeAdopt, adopt.Append(nil))
		p.wantTrades(1, 0, 20, 30, 10)
		p.wantCandles(0, "60000 10 30 10 20 6 120 3 false")
		w.compare(p.servers[1])

		copy(adopt.Header[:], second.Header.Append(nil))
		p.both(command.TypeAdopt, adopt.Append(nil))
		p.wantTrades(1, 0, 5, 20, 30, 10)
		p.wantCandles(0, "60000 10 30 5 5 8 130 4 false")
		w.compare(p.servers[1])

		p.restoreAfter(bidOf(4, 1))
		p.cross(1, 2, 50)
		p.wantCandles(0, "60000 50 50 50 50 2 100 1 true")
		if w.compare(p.servers[1]); w.updates[len(w.updates)-1] != pb.BookUpdate_BOOK_UPDATE_SNAPSHOT {
			t.Errorf("a restore was told as the last of %v", w.updates)
		}
	})
}

func TestBestPricesAndDepthByOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		s := &marketService{Server: p.servers[0].Server}
		p.submit(bidOf(8, 1), bidOf(9, 2), bidOf(9, 3))
		p.seal(1)
		for _, read := range []*pb.ReadOptions{localRead(), {Consistency: pb.Consistency_CONSISTENCY_ANCHORED}} {
			best, err := s.GetBestPrices(t.Context(), &pb.GetBestPricesRequest{Market: 1, Read: read})
			if err != nil || best.GetAsk() != nil || !proto.Equal(best.GetBid(), &pb.Level{Price: 9, Size: 5, Orders: 2}) {
				t.Errorf("%v, %v", best, err)
			}
			depth, err := s.GetOrderDepth(t.Context(), &pb.GetOrderDepthRequest{Market: 1, Limit: 2, Read: read})
			if b := depth.GetBids(); err != nil || len(b) != 2 || b[0].GetRemaining() != 2 || b[1].GetRemaining() != 3 {
				t.Errorf("%v, %v", depth, err)
			}
		}
	})
}

// A page of orders may begin after an order of the account, a cancelled order, or an order of another account.
func TestOpenOrdersBeginBehindAnyID(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		first, other := p.sequence+1, bidOf(3, 1)
		other.Account = 2
		p.submit(bidOf(1, 1), bidOf(2, 1), other, bidOf(4, 1), bidOf(5, 1), command.Transition{Kind: command.Cancel, Account: 1, Order: first + 1})
		for after, price := range map[uint64]uint64{0: 1, first: 4, first + 1: 4, first + 2: 4, first + 3: 5} {
			resp, err := (&stateService{Server: p.servers[0].Server}).ListOrders(t.Context(), &pb.ListOrdersRequest{Account: 1, After: after, Limit: 1, Read: localRead()})
			if o := resp.GetOrders(); err != nil || len(o) != 1 || o[0].GetPrice() != price || resp.GetMore() != (price < 5) {
				t.Errorf("after %d: %v, %v", after, resp, err)
			}
		}
	})
}

func TestMarketDataNamesWhatIsWrong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx := t.Context()
		s := &marketService{Server: newReplicaPair(ctx, t).servers[0].Server}
		failed := func(_ any, err error) error { return err }
		for want, err := range map[string]error{
			"no market 6":      failed(s.GetBestPrices(ctx, &pb.GetBestPricesRequest{Market: 6, Read: localRead()})),
			"no market 7":      failed(s.GetOrderDepth(ctx, &pb.GetOrderDepthRequest{Market: 7, Read: localRead()})),
			"no market 8":      failed(s.ListTrades(ctx, &pb.ListTradesRequest{Market: 8, Read: localRead()})),
			"no market 9":      failed(s.ListCandles(ctx, &pb.ListCandlesRequest{Market: 9, Read: localRead()})),
			"no account 9":     failed(s.ListTrades(ctx, &pb.ListTradesRequest{Account: 9, Read: localRead()})),
			"at most 1000":     failed(s.ListTrades(ctx, &pb.ListTradesRequest{Limit: 1001})),
			"before.lineage":   failed(s.ListTrades(ctx, &pb.ListTradesRequest{Before: &pb.FillMark{}})),
			"is of lineage":    failed(s.ListTrades(ctx, &pb.ListTradesRequest{Before: &pb.FillMark{Lineage: make([]byte, 16)}})),
			"not be ANCHORED":  failed(s.ListTrades(ctx, &pb.ListTradesRequest{Read: &pb.ReadOptions{Consistency: pb.Consistency_CONSISTENCY_ANCHORED}})),
			"is 1500; must be": failed(s.ListCandles(ctx, &pb.ListCandlesRequest{IntervalMs: 1500})),
			"is -1000; must":   failed(s.ListCandles(ctx, &pb.ListCandlesRequest{IntervalMs: -1000})),
			"is 86401000":      failed(s.ListCandles(ctx, &pb.ListCandlesRequest{IntervalMs: maxIntervalMs + 1000})),
			"before_ms":        failed(s.ListCandles(ctx, &pb.ListCandlesRequest{BeforeMs: -1})),
		} {
			if r := reasonOf(err); !strings.Contains(fmt.Sprint(err), want) || r != wire.ReasonInvalid && r != wire.ReasonNotFound && r != wire.ReasonLineageChanged {
				t.Errorf("%s %v, want %q", r, err, want)
			}
		}
	})
}

// Searches and first copies of books wait for a slot.
func TestMarketDataWaitsForAPlace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newReplicaPair(t.Context(), t)
		s := &marketService{Server: p.servers[0].Server}
		s.reader.sealed.Slots = share.NewSlots(0, MaxWaitingReads)
		done := make(chan error, 1)
		go func() {
			_, err := s.ListTrades(t.Context(), &pb.ListTradesRequest{Read: localRead()})
			done <- err
		}()
		w := p.watchBook(p.servers[0], 1, nil)
		if p.submit(bidOf(1, 1)); len(done)+len(w.messages) > 0 {
			t.Error("a read did not wait")
		}
		s.reader.sealed.Slots.Release()
		if err := <-done; err != nil {
			t.Error(err)
		}
		w.compare(p.servers[0])
		_ = w.end()
	})
}

const oldestGo = "the oldest go"

func tryJournal(_ *testing.T, n int) string {
	var j fsm.Journal
	j.Add(fsm.BookChanges{Index: 1, Orders: make([]fsm.OrderChange, n)})
	return answerIf("a snapshot", errorIf(j.Floor > 0))
}

func tryTrades(_ *testing.T, n int) string {
	trades := feed.NewTrades(0)
	trades.Add(feed.Run{Fills: make([]state.Fill, n)})
	return answerIf(oldestGo, errorIf(trades.SinceMs > 0))
}

// tryCandles trades once in each of n intervals, after so many others.
func tryCandles(intervalMs int64, others int) func(*testing.T, int) string {
	return func(_ *testing.T, n int) string {
		trades, fills := feed.NewTrades(0), make([]state.Fill, 1)
		for i := range int64(others + n) {
			trades.Add(feed.Run{TimeMs: i * intervalMs, Fills: fills})
			if i%1024 != 0 {
				continue
			}
			if _, sinceMs := trades.Candles.Of(0, intervalMs); sinceMs > 0 {
				return oldestGo
			}
		}
		return ""
	}
}
