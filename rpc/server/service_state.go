package server

import (
	"bytes"
	"cmp"
	"context"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/book"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Records are read from the source's tree only, so the answer equals the record that a proof shows. The local index
// serves only to find ids.

// Bounds of one page of a list.
const (
	defaultList = 20
	maxList     = 1000
)

type stateService struct {
	pb.UnimplementedStateServiceServer
	*Server
}

// pageSize returns how many records a list may have.
func pageSize(field string, n uint32) (int, error) {
	if n > maxList {
		return 0, &wire.FieldError{Field: field, Problem: "must be at most 1000"}
	}
	return int(cmp.Or(n, defaultList)), nil
}

func (s *stateService) GetAsset(ctx context.Context, req *pb.GetAssetRequest) (*pb.GetAssetResponse, error) {
	resp := &pb.GetAssetResponse{}
	err := s.reader.read(ctx, req.GetRead(), func(src source) error {
		a, ok, err := state.ReadAsset(src.state, req.GetAsset())
		if err != nil {
			return err
		}
		if ok {
			resp.Asset = s.assetProto(req.GetAsset(), a)
		}
		raw := state.AppendAssetKey(nil, req.GetAsset())
		resp.Position, resp.Proof, err = src.evidence(raw, ok, "there is no asset %d", uint64(req.GetAsset()))
		return err
	})
	return resp, err
}

func (s *stateService) GetMarket(ctx context.Context, req *pb.GetMarketRequest) (*pb.GetMarketResponse, error) {
	resp := &pb.GetMarketResponse{}
	err := s.reader.read(ctx, req.GetRead(), func(src source) error {
		m, ok, err := state.ReadMarket(src.state, req.GetMarket())
		if err != nil {
			return err
		}
		if ok {
			resp.Market = s.marketProto(req.GetMarket(), m)
		}
		raw := state.AppendMarketKey(nil, req.GetMarket())
		resp.Position, resp.Proof, err = src.evidence(raw, ok, "there is no market %d", uint64(req.GetMarket()))
		return err
	})
	return resp, err
}

func (s *stateService) GetAccount(ctx context.Context, req *pb.GetAccountRequest) (*pb.GetAccountResponse, error) {
	id, missing := s.account(ctx, req)
	if missing != nil {
		return nil, missing
	}
	resp := &pb.GetAccountResponse{}
	err := s.reader.read(ctx, req.GetRead(), func(src source) error {
		a, ok, err := state.ReadAccount(src.state, id)
		if err != nil {
			return err
		}
		if ok {
			resp.Account = &pb.Account{Id: id, Address: bytes.Clone(a.Address[:])}
		}
		raw := state.AppendAccountKey(nil, id)
		resp.Position, resp.Proof, err = src.evidence(raw, ok, "there is no account %d", id)
		return err
	})
	return resp, err
}

// account returns the id of the account that a request names. The id of an address never changes, so the lookup and
// the read may see different states.
func (s *stateService) account(ctx context.Context, req *pb.GetAccountRequest) (id uint64, err error) {
	if req.GetAddress() == "" {
		return req.GetAccount(), nil
	}
	if req.GetAccount() != 0 {
		return 0, &wire.FieldError{Field: "address", Problem: "give account or address, not both"}
	}
	address, err := book.ParseAddress(req.GetAddress())
	if err != nil {
		return 0, &wire.FieldError{Field: "address", Problem: err.Error()}
	}
	if err = s.reader.awaitFresh(ctx, req.GetRead()); err != nil {
		return 0, err
	}
	return id, s.cfg.Machine.Read(func(r *fsm.Reader) error {
		found := false
		if id, found = r.AccountAfter(address, req.GetAfter()); !found {
			return fail(wire.ReasonNotFound, "no account has the address %s; a deposit from it opens one", req.GetAddress())
		}
		return nil
	})
}

func (s *stateService) ListBalances(ctx context.Context, req *pb.ListBalancesRequest) (*pb.ListBalancesResponse, error) {
	resp := &pb.ListBalancesResponse{}
	err := s.reader.read(ctx, req.GetRead(), func(src source) error {
		err := state.AscendBalances(src.state, req.GetAccount(), func(asset uint32, b state.Balance) bool {
			resp.Balances = append(resp.Balances, &pb.Balance{Asset: asset, Available: b.Available, Locked: b.Locked})
			return true
		})
		if err != nil {
			return err
		}
		resp.Position = positionProto(src.position)
		resp.Proof, err = src.rangeProof(state.AppendBalancePrefix(nil, req.GetAccount()))
		return err
	})
	return resp, err
}

func findOrder(r *fsm.Reader, req *pb.GetOrderRequest) (state.OrderKey, bool) {
	id := req.GetOrderId()
	if id == 0 {
		var ok bool
		if id, ok = r.ClientOrder(req.GetAccount(), req.GetClientOrderId()); !ok {
			return state.OrderKey{}, false
		}
	}
	key, _, ok := r.Order(id)
	return key, ok
}

func (s *stateService) GetOrder(ctx context.Context, req *pb.GetOrderRequest) (*pb.GetOrderResponse, error) {
	if (req.GetOrderId() == 0) == (req.GetClientOrderId() == 0) {
		return nil, &wire.FieldError{Field: "order_id", Problem: "give exactly one of order_id and client_order_id"}
	}
	if req.GetClientOrderId() != 0 && req.GetAccount() == 0 {
		return nil, &wire.FieldError{Field: "account", Problem: "must be given with client_order_id"}
	}
	var key state.OrderKey
	found := false
	if req.GetRead().GetConsistency() == pb.Consistency_CONSISTENCY_ANCHORED { // a batch has no index of ids: the present one serves
		err := s.reader.awaitFresh(ctx, req.GetRead())
		if err == nil {
			err = s.cfg.Machine.Read(func(r *fsm.Reader) error {
				key, found = findOrder(r, req)
				return nil
			})
		}
		if err != nil {
			return nil, err
		}
	}
	resp := &pb.GetOrderResponse{}
	return resp, s.reader.read(ctx, req.GetRead(), func(src source) error {
		if src.open != nil { // under one lock with the read, because an amendment gives the order another id
			key, found = findOrder(src.open, req)
		}
		if !found {
			return fail(wire.ReasonNotFound, "no such order is in the book; an order that has left it cannot be found by its id")
		}
		order, ok, err := state.ReadOrder(src.state, key)
		if err != nil {
			return err
		}
		if ok {
			resp.Order = orderProto(key, order)
		}
		raw := state.AppendOrderKey(nil, key)
		resp.Position, resp.Proof, err = src.evidence(raw, ok, "order %d does not rest in this state", key.ID)
		return err
	})
}

func orderProto(k state.OrderKey, o state.Order) *pb.Order {
	return &pb.Order{
		Id: k.ID, Market: k.Market, Side: wire.SideProto(k.Side), Price: k.Price,
		Account: o.Account, Remaining: o.Remaining, ClientOrderId: o.ClientID, PostOnly: o.PostOnly,
	}
}

func (s *stateService) GetDepth(ctx context.Context, req *pb.GetDepthRequest) (*pb.GetDepthResponse, error) {
	n, err := pageSize("levels", req.GetLevels())
	if err != nil {
		return nil, err
	}
	if req.GetRead().GetWithProof() {
		return nil, &wire.FieldError{Field: "read.with_proof", Problem: "depth is proved by VerifyService.Prove with a range of the book"}
	}
	resp := &pb.GetDepthResponse{}
	err = s.reader.read(ctx, req.GetRead(), func(src source) error {
		resp.Position = positionProto(src.position)
		return depth(src, req.GetMarket(), n, resp)
	})
	return resp, err
}

func depth(src source, market uint32, n int, resp *pb.GetDepthResponse) error {
	if err := needMarket(src.state, market); err != nil {
		return err
	}
	for side, into := range map[command.Side]*[]*pb.Level{command.Bid: &resp.Bids, command.Ask: &resp.Asks} {
		levels, err := state.Depth(src.state, market, side, n)
		if err != nil {
			return err
		}
		for _, l := range levels {
			*into = append(*into, levelProto(l))
		}
	}
	return nil
}

func (s *stateService) GetReceipt(ctx context.Context, req *pb.GetReceiptRequest) (*pb.GetReceiptResponse, error) {
	if req.GetSession() == 0 || req.GetSequence() == 0 {
		return nil, &wire.FieldError{Field: "sequence", Problem: "session and sequence must not be 0"}
	}
	resp := &pb.GetReceiptResponse{}
	err := s.reader.readOpen(ctx, req.GetRead(), func(r *fsm.Reader) error {
		receipt := r.Receipt(req.GetSession(), req.GetSequence())
		if receipt.Status == session.UnknownSession || receipt.Status == session.Gap {
			return fail(wire.ReasonNotFound, "session %d has no sequence %d", req.GetSession(), req.GetSequence())
		}
		resp.Receipt, resp.Position = receiptProto(&receipt), positionProto(r.Position())
		return nil
	})
	return resp, err
}
