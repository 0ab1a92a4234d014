package server

import (
	"bytes"
	"context"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A list comes in pages, sorted by id. Each page begins after the last id of the page before. So records that stay
// are neither repeated nor skipped when others change in between.

// page collects the records of one answer.
type page[T any] struct {
	most  int
	items []T
	more  bool
}

// add takes an item and returns true. If the page is full, add notes that the list has more, and returns false.
func (p *page[T]) add(item T) bool {
	if p.more = len(p.items) == p.most; !p.more {
		p.items = append(p.items, item)
	}
	return !p.more
}

// list reads a page of records from one state.
func list[T any](
	ctx context.Context, sr *stateReader, count uint32, o *pb.ReadOptions, ascend func(source, *page[T]) error,
) (p page[T], at *pb.Position, err error) {
	if p.most, err = pageSize("limit", count); err != nil {
		return p, nil, err
	}
	if o.GetWithProof() {
		return p, nil, &wire.FieldError{Field: "read.with_proof", Problem: "lists are proved by VerifyService.Prove with a range"}
	}
	err = sr.read(ctx, o, func(src source) error {
		at = positionProto(src.position)
		return ascend(src, &p)
	})
	return p, at, err
}

func (s *stateService) ListAssets(ctx context.Context, req *pb.ListAssetsRequest) (*pb.ListAssetsResponse, error) {
	p, at, err := list(ctx, s.reader, req.GetLimit(), req.GetRead(), func(src source, p *page[*pb.Asset]) error {
		return state.AscendAssets(src.state, func(id uint32, a state.Asset) bool {
			return id <= req.GetAfter() || p.add(s.assetProto(id, a))
		})
	})
	if err != nil {
		return nil, err
	}
	return &pb.ListAssetsResponse{Assets: p.items, Position: at, More: p.more}, nil
}

func (s *stateService) ListMarkets(ctx context.Context, req *pb.ListMarketsRequest) (*pb.ListMarketsResponse, error) {
	p, at, err := list(ctx, s.reader, req.GetLimit(), req.GetRead(), func(src source, p *page[*pb.Market]) error {
		return state.AscendMarkets(src.state, func(id uint32, m state.Market) bool {
			return id <= req.GetAfter() || p.add(s.marketProto(id, m))
		})
	})
	if err != nil {
		return nil, err
	}
	return &pb.ListMarketsResponse{Markets: p.items, Position: at, More: p.more}, nil
}

func (s *stateService) ListOrders(ctx context.Context, req *pb.ListOrdersRequest) (*pb.ListOrdersResponse, error) {
	most, err := pageSize("limit", req.GetLimit())
	if err != nil {
		return nil, err
	}
	p := page[*pb.Order]{most: most}
	resp := &pb.ListOrdersResponse{}
	err = s.reader.readOpen(ctx, req.GetRead(), func(r *fsm.Reader) error {
		resp.Position = positionProto(r.Position())
		if _, ok := r.Account(req.GetAccount()); !ok {
			return fail(wire.ReasonNotFound, "there is no account %d", req.GetAccount())
		}
		r.AccountOrders(req.GetAccount(), req.GetAfter(), func(k state.OrderKey, o state.Order) bool { return p.add(orderProto(k, o)) })
		return nil
	})
	if err != nil {
		return nil, err
	}
	resp.Orders, resp.More = p.items, p.more
	return resp, nil
}

func (s *stateService) assetProto(id uint32, a state.Asset) *pb.Asset {
	symbol := s.cfg.Machine.Cursor().Symbol(cursor.Listing{ID: id})
	if symbol == "" && s.cfg.TokenSymbol != nil {
		symbol = s.cfg.TokenSymbol(id)
	}
	return &pb.Asset{
		Id: id, Decimals: uint32(a.Decimals), Token: bytes.Clone(a.Token[:]), Supply: a.Supply, Symbol: symbol,
	}
}

func (s *stateService) marketProto(id uint32, m state.Market) *pb.Market {
	return &pb.Market{
		Id: id, Base: m.Base, Quote: m.Quote, Tick: m.Tick, Lot: m.Lot,
		MakerFee: uint32(m.MakerFee), TakerFee: uint32(m.TakerFee), Status: wire.StatusProto(m.Status),
		Symbol: s.cfg.Machine.Cursor().Symbol(cursor.Listing{Market: true, ID: id}),
	}
}
