package stream

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// sendSnapshot sends the state at the newest seal, and sets the mark there.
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
	return r.sendRecords(ctx, next, version)
}

// sendSnapshotOf sends the state at the end of batch n, and sets the mark there. The replica keeps few old versions, so
// the state is rebuilt in a copy.
func (r *reader) sendSnapshotOf(ctx context.Context, n uint64) error {
	if n > r.history.Batch {
		message := fmt.Sprintf("batch %d is not sealed; the newest is %d", n, r.history.Batch)
		return &Error{Reason: wire.ReasonNotSealed, Message: message}
	}
	next, err := r.batchAfter(ctx, n)
	for r.at = next.start; err == nil && !r.replay.reached(r.at); {
		err = r.replayToMark(ctx)
	}
	if err != nil {
		return err
	}
	records := &copiedRecords{store: r.replay.store}
	if !r.withReceipts {
		r.replay = nil
	}
	return r.sendRecords(ctx, next, records)
}

// scanner is a state that is read page by page, in key order. That is the order that Records promises: assets, markets,
// accounts, balances, and orders by priority.
type scanner interface {
	scan(fn func(key, value []byte) error) (more bool, err error)
	close()
}

// copiedRecords scans a reader's own store. The store sorts a kind of record whenever it is scanned, so each kind is
// read once, and kept until it is sent.
type copiedRecords struct {
	store *state.Native
	kind  byte      // first byte of the keys that were read last
	rest  []tree.KV // of that kind
}

func (c *copiedRecords) scan(fn func(key, value []byte) error) (more bool, err error) {
	for len(c.rest) == 0 && c.kind < keyOrder && err == nil {
		c.kind++
		err = c.store.Ascend([]byte{c.kind}, nil, func(key, value []byte) bool {
			c.rest = append(c.rest, tree.KV{Key: slices.Clone(key), Value: slices.Clone(value)})
			return true
		})
	}
	page := c.rest[:min(len(c.rest), pageItems)]
	for _, record := range page {
		err = cmp.Or(err, fn(record.Key, record.Value))
	}
	c.rest = c.rest[len(page):]
	return len(c.rest) > 0 || c.kind < keyOrder, err
}

func (c *copiedRecords) close() { c.store, c.rest = nil, nil }

// sendRecords sends the state before a batch, and sets the mark there.
func (r *reader) sendRecords(ctx context.Context, next span, version scanner) (err error) {
	sealed := &pb.Sealed{Root: next.root[:]}
	var nextInbox uint64
	if next.start.batch > 0 {
		h, failed := r.header(ctx, next.start.batch)
		if failed != nil {
			return failed
		}
		sealed, nextInbox = r.sealedProto(&h), h.InboxTo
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

// The first byte of a key says what the record is (deploy/manual/reference/formats.md).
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
