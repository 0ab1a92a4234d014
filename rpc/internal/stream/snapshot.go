package stream

import (
	"context"
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// sendSnapshot sends the state at the newest seal, and sets the mark there. Key order is the order that Records
// promises: assets, markets, accounts, balances, and orders by priority.
func (r *reader) sendSnapshot(ctx context.Context) error {
	next, err := r.batchAfter(ctx, r.history.Batch)
	if err != nil {
		return err
	}
	version, err := r.pinVersion(ctx, r.history.Batch, next.root)
	if err != nil {
		return err
	}
	defer version.close()
	sealed := &pb.Sealed{Root: next.root[:]}
	var nextInbox uint64
	if b := r.retained(r.history.Batch); b != nil {
		sealed, nextInbox = r.sealedProto(&b.Header), b.Header.InboxTo
	}
	var p recordsPage
	for first := true; ; first = false {
		var body int
		var more bool
		err = r.Pace.Bulk(ctx, func() (failed error) {
			size := markBytes + min(r.history.Records, pageItems)*itemBytes
			p.page, body = wire.Open(make([]byte, 0, size), message(responseRecords))
			more, failed = version.scan(p.add)
			return failed
		})
		if err != nil {
			return err
		}
		rest := &pb.Records{First: first, More: more}
		if !more {
			version.close()
			sealed.Checksums = wire.Checksums(p.checksums)
			rest.Sealed, rest.NextInbox = sealed, nextInbox
		}
		if p.page, err = (proto.MarshalOptions{}).MarshalAppend(p.page, rest); err != nil {
			return fmt.Errorf("encode a page of the snapshot: %w", err)
		}
		page := wire.Raw(wire.Close(p.page, body))
		if !more {
			r.at, page = next.start, appendMark(page, next.start)
		}
		if err = r.send(&page); err != nil || !more {
			return err
		}
	}
}

// recordsPage encodes records as the fields of Records. It also sums the checksums, which a replica does not know for
// every batch.
type recordsPage struct {
	page      []byte
	checksums state.Checksums
}

// The first byte of a key says what the record is (fsm/FORMATS.md).
const (
	keyAsset = 1 + iota
	keyMarket
	keyAccount
	keyBalance
	keyOrder
)

func (p *recordsPage) add(key, value []byte) (err error) {
	switch key[0] {
	case keyAsset:
		err = decode(key, value, state.DecodeAssetKey, state.DecodeAsset, p.asset)
	case keyMarket:
		err = decode(key, value, state.DecodeMarketKey, state.DecodeMarket, p.market)
	case keyAccount:
		err = decode(key, value, state.DecodeAccountKey, state.DecodeAccount, p.account)
	case keyBalance:
		err = decode(key, value, decodeHolding, state.DecodeBalance, p.balance)
	case keyOrder:
		err = decode(key, value, state.DecodeOrderKey, state.DecodeOrder, p.order)
	}
	if err != nil {
		return fmt.Errorf("record %x: %w", key, err)
	}
	return nil
}

func decode[K, V any](
	key, value []byte, decodeKey func([]byte) (K, error), decodeValue func([]byte) (V, error), then func(K, V),
) error {
	k, err := decodeKey(key)
	if err != nil {
		return err
	}
	v, err := decodeValue(value)
	if err == nil {
		then(k, v)
	}
	return err
}

// holding is the key of a balance.
type holding struct {
	account uint64
	asset   uint32
}

func decodeHolding(key []byte) (h holding, err error) {
	h.account, h.asset, err = state.DecodeBalanceKey(key)
	return h, err
}

func (p *recordsPage) asset(id uint32, a state.Asset) {
	dst, at := wire.Open(p.page, message(3))
	dst = appendNumbers(dst, 1, uint64(id), uint64(a.Decimals))
	dst = wire.AppendBytes(dst, message(3), a.Token[:])
	p.page = wire.Close(appendNumbers(dst, 4, a.Supply), at)
}

func (p *recordsPage) market(id uint32, m state.Market) {
	dst, at := wire.Open(p.page, message(4))
	dst = appendNumbers(dst, 1, uint64(id), uint64(m.Base), uint64(m.Quote), m.Tick, m.Lot,
		uint64(m.MakerFee), uint64(m.TakerFee), uint64(wire.StatusProto(m.Status)))
	p.page = wire.Close(dst, at)
}

func (p *recordsPage) account(id uint64, a state.Account) {
	dst, at := wire.Open(p.page, message(5))
	p.page = wire.Close(wire.AppendBytes(appendNumbers(dst, 1, id), message(2), a.Address[:]), at)
}

func (p *recordsPage) balance(h holding, b state.Balance) {
	p.checksums.Funds += state.FundsWeight(h.account, h.asset) * (b.Available + b.Locked)
	dst, outer := wire.Open(p.page, message(6))
	dst, inner := wire.Open(appendNumbers(dst, 1, h.account), message(2))
	dst = wire.Close(appendNumbers(dst, 1, uint64(h.asset), b.Available, b.Locked), inner)
	p.page = wire.Close(dst, outer)
}

func (p *recordsPage) order(k state.OrderKey, o state.Order) {
	p.checksums.Orders += state.OrderWeight(k.Market, k.Side, k.Price, o.Account, o.ClientID) * o.Remaining
	dst, outer := wire.Open(p.page, message(7))
	dst, inner := wire.Open(dst, message(1))
	dst = appendNumbers(dst, 1, k.ID, uint64(k.Market), uint64(wire.SideProto(k.Side)), k.Price,
		o.Account, o.Remaining, o.ClientID, flag(o.PostOnly))
	p.page = wire.Close(appendNumbers(wire.Close(dst, inner), 2, uint64(o.FeeCap)), outer)
}
