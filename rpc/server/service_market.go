package server

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
	"github.com/holdfast-rollup/holdfast/sync/aside"
)

// A search through trades or candles runs in a slot (share_slots.go), and never under the machine's lock.

// maxIntervalMs is the length of the longest candle.
const maxIntervalMs = 24 * 60 * feed.MinuteMs

type marketService struct {
	pb.UnimplementedMarketServiceServer
	*Server
}

func (s *marketService) GetBestPrices(ctx context.Context, req *pb.GetBestPricesRequest) (*pb.GetBestPricesResponse, error) {
	best, err := (&stateService{Server: s.Server}).GetDepth(ctx, &pb.GetDepthRequest{Market: req.GetMarket(), Levels: 1, Read: req.GetRead()})
	if err != nil {
		return nil, err
	}
	resp := &pb.GetBestPricesResponse{Position: best.GetPosition()}
	if bids := best.GetBids(); len(bids) > 0 {
		resp.Bid = bids[0]
	}
	if asks := best.GetAsks(); len(asks) > 0 {
		resp.Ask = asks[0]
	}
	return resp, nil
}

func (s *marketService) GetOrderDepth(ctx context.Context, req *pb.GetOrderDepthRequest) (*pb.GetOrderDepthResponse, error) {
	var asks page[*pb.Order]
	bids, at, err := list(ctx, s.reader, req.GetLimit(), req.GetRead(), func(src source, bids *page[*pb.Order]) error {
		asks.most = bids.most
		if err := needMarket(src.state, req.GetMarket()); err != nil {
			return err
		}
		for side, p := range map[command.Side]*page[*pb.Order]{command.Bid: bids, command.Ask: &asks} {
			add := func(k state.OrderKey, o state.Order) bool { return p.add(orderProto(k, o)) }
			if err := state.AscendBook(src.state, req.GetMarket(), side, add); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return &pb.GetOrderDepthResponse{Bids: bids.items, Asks: asks.items, Position: at}, nil
}

// needMarket returns NOT_FOUND unless the state has the market.
func needMarket(records state.Getter, market uint32) error {
	_, ok, err := state.ReadMarket(records, market)
	if err == nil && !ok {
		return fail(wire.ReasonNotFound, "there is no market %d", market)
	}
	return err
}

// search reads a page of recent data. view runs under the machine's lock, and the sequence that it returns runs after it.
// The view is taken in the slot, so that waiting reads keep no old data in memory.
func search[T any](
	ctx context.Context, sr *stateReader, count uint32, o *pb.ReadOptions, view func(*fsm.Reader) (iter.Seq[T], error),
) (p page[T], err error) {
	if p.most, err = pageSize("limit", count); err != nil {
		return p, err
	}
	if err = sr.awaitFreshOpen(ctx, o); err != nil {
		return p, err
	}
	if err = sr.sealed.Slots.Acquire(ctx, turnKey(ctx)); err != nil {
		return p, err
	}
	defer sr.sealed.Slots.Release()
	var found iter.Seq[T]
	if err = sr.machine.Read(func(r *fsm.Reader) (failed error) {
		found, failed = view(r)
		return failed
	}); err != nil {
		return p, err
	}
	err = aside.Run(func() error {
		found(p.add)
		return nil
	})
	return p, err
}

func (s *marketService) ListTrades(ctx context.Context, req *pb.ListTradesRequest) (*pb.ListTradesResponse, error) {
	before := endOf(math.MaxUint64)
	if m := req.GetBefore(); m != nil {
		if len(m.GetLineage()) != len(fsm.Position{}.Lineage) {
			return nil, &wire.FieldError{Field: "before.lineage", Problem: "must have 16 bytes"}
		}
		if err := s.sameLineage(m.GetLineage()); err != nil {
			return nil, err
		}
		before = mark{index: m.GetIndex(), offset: m.GetOffset()}
	}
	resp := &pb.ListTradesResponse{}
	p, err := search(ctx, s.reader, req.GetLimit(), req.GetRead(), func(r *fsm.Reader) (iter.Seq[*pb.Trade], error) {
		if _, ok := r.Account(req.GetAccount()); !ok && req.GetAccount() != 0 {
			return nil, fail(wire.ReasonNotFound, "there is no account %d", req.GetAccount())
		}
		if req.GetMarket() != 0 {
			if err := needMarket(r.Records(), req.GetMarket()); err != nil {
				return nil, err
			}
		}
		runs, sinceMs := r.Trades()
		resp.Position, resp.SinceMs = positionProto(r.Position()), sinceMs
		return selectTrades(runs, r.Position().Lineage, req.GetMarket(), req.GetAccount(), before), nil
	})
	resp.Trades, resp.More = p.items, p.more
	return resp, err
}

// selectTrades gives the trades before a mark, newest first. A market or an account of 0 stands for all.
func selectTrades(runs []feed.Run, lineage [16]byte, market uint32, account uint64, before mark) iter.Seq[*pb.Trade] {
	return func(yield func(*pb.Trade) bool) {
		for _, run := range slices.Backward(runs) {
			for i := range slices.Backward(run.Fills) {
				f, at := &run.Fills[i], mark{index: run.Index, offset: run.Offset + uint32(i)}
				wanted := at.before(before) && (market == 0 || f.Market == market) &&
					(account == 0 || f.MakerAccount == account || f.TakerAccount == account)
				if !wanted {
					continue
				}
				fill := wire.FillProto(f, run.Batch, run.TimeMs)
				if !yield(&pb.Trade{Mark: at.proto(lineage), TimeMs: run.TimeMs, Fill: fill}) {
					return
				}
			}
		}
	}
}

func (s *marketService) ListCandles(ctx context.Context, req *pb.ListCandlesRequest) (*pb.ListCandlesResponse, error) {
	intervalMs, beforeMs := cmp.Or(req.GetIntervalMs(), feed.MinuteMs), cmp.Or(req.GetBeforeMs(), math.MaxInt64)
	if intervalMs < 0 || intervalMs > maxIntervalMs || intervalMs%feed.SecondMs != 0 {
		return nil, &wire.FieldError{Field: "interval_ms", Problem: fmt.Sprintf("is %d; must be whole seconds, from 1000 to %d (a day)", intervalMs, maxIntervalMs)}
	}
	if beforeMs < 0 {
		return nil, &wire.FieldError{Field: "before_ms", Problem: "must not be negative"}
	}
	resp := &pb.ListCandlesResponse{}
	p, err := search(ctx, s.reader, req.GetLimit(), req.GetRead(), func(r *fsm.Reader) (iter.Seq[*pb.Candle], error) {
		candles, sinceMs := r.Candles(req.GetMarket(), intervalMs)
		resp.Position, resp.SinceMs = positionProto(r.Position()), sinceMs
		return func(yield func(*pb.Candle) bool) {
			candles(func(c feed.Candle) bool { return c.StartMs >= beforeMs || yield(candleProto(c, sinceMs)) })
		}, needMarket(r.Records(), req.GetMarket())
	})
	resp.Candles, resp.More = p.items, p.more
	return resp, err
}

func candleProto(c feed.Candle, sinceMs int64) *pb.Candle {
	return &pb.Candle{
		StartMs: c.StartMs, Open: c.Open, High: c.High, Low: c.Low, Close: c.Close,
		Volume: c.Volume, QuoteVolume: c.QuoteVolume, Trades: c.Trades, Partial: c.StartMs < sinceMs,
	}
}
