package simulation

import (
	"context"
	"errors"
	"net"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/jepsen/simulation/internal/ledger"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// A watch follows one cluster through the Go client, across its failovers.
type watch func(ctx context.Context, s *simulation, l *lineage) error

var watches = []watch{watchHeads, watchBook, watchFills, watchReverted}

// whileNewest returns a watch's callback, which checks each item until the cluster is replaced.
func whileNewest[T any](s *simulation, l *lineage, check func(T)) func(T) error {
	return func(item T) error {
		if s.current() != l {
			return errors.New("the cluster has been replaced")
		}
		check(item)
		return nil
	}
}

// keepWatching begins a watch again whenever it ends, until ctx does.
func (s *simulation) keepWatching(ctx context.Context, w watch) {
	for harness.Sleep(ctx, time.Second) {
		err := w(ctx, s, s.current())
		s.log.Info("watch ends", "watch", nameOf(w), "error", err)
	}
}

func watchHeads(ctx context.Context, s *simulation, l *lineage) error {
	return s.api.WatchHeads(ctx, nil, nil, whileNewest(s, l, func(r *pb.WatchHeadsResponse) {
		l.Heads(r.GetPosition().GetIndex(), r.GetHeads())
	}))
}

func watchBook(ctx context.Context, s *simulation, l *lineage) error {
	q := ledger.Query{Market: pick(s.random, s.traders.markets...).Market}
	levels := func(side []state.Level) (all []*pb.Level) {
		for _, x := range side {
			all = append(all, &pb.Level{Price: x.Price, Size: x.Size, Orders: uint32(x.Orders)})
		}
		return all
	}
	return s.api.WatchBook(ctx, q.Market, whileNewest(s, l, func(b *rpcclient.Book) {
		bids, asks := levels(b.Bids(wholeBook)), levels(b.Asks(wholeBook))
		l.Read(q, &pb.GetDepthResponse{Position: b.Position, Bids: bids, Asks: asks})
	}))
}

// watchFills has a client of its own, which a firewall may cut off for a moment right after the watch has begun.
func watchFills(ctx context.Context, s *simulation, l *lineage) error {
	ctx, cancel := context.WithTimeout(ctx, s.random.upTo(20*time.Second))
	defer cancel()
	firewall, breakOff := context.WithCancel(ctx)
	defer breakOff()
	api, err := s.connect(func(ctx context.Context, addr string) (net.Conn, error) {
		if firewall.Err() != nil {
			time.Sleep(2 * probeLimit)
		}
		conn, err := s.outside.dial(ctx, addr)
		if err == nil && firewall.Err() == nil {
			context.AfterFunc(firewall, func() { _ = conn.Close() })
		}
		return conn, err
	})
	if err != nil {
		return err
	}
	defer func() { _ = api.Close() }()
	account := uint64(pick(s.random, 0, 1+s.random.below(len(s.traders.accounts))))
	var check func(*pb.WatchFillsResponse)
	ready := func() {
		if check = s.current().Fills(account); s.random.chance(30) {
			breakOff()
		}
	}
	return api.WatchTrades(ctx, account, nil, ready, whileNewest(s, l, func(r *pb.WatchFillsResponse) { check(r) }))
}

func watchReverted(ctx context.Context, s *simulation, l *lineage) error {
	return s.api.WatchReverted(ctx, nil, nil, whileNewest(s, l, l.Removals(s.frugal)))
}
