package client

import (
	"context"
	"fmt"
	"iter"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Book is a copy of one market's order book, as WatchBook keeps it.
type Book struct {
	// Position is the state that the copy belongs to.
	Position *pb.Position
	// Update is the kind of the last update: a snapshot, a change, or a rollback.
	Update pb.BookUpdate

	levels  *wire.Book
	pending []*pb.WatchBookResponse // messages of an update whose last one has not come yet
	mark    *pb.BookMark
}

// Bids returns the best price levels to sell to, at most limit, the highest first.
func (b *Book) Bids(limit int) []state.Level { return b.levels.Best(command.Bid, limit) }

// Asks returns the best price levels to buy from, at most limit, the lowest first.
func (b *Book) Asks(limit int) []state.Level { return b.levels.Best(command.Ask, limit) }

// Orders gives the orders of one side in the order in which they trade. Only WatchBookByOrder keeps them.
func (b *Book) Orders(side command.Side) iter.Seq[wire.BookOrder] { return b.levels.Orders(side) }

// WatchBook keeps a copy of a market's order book, and calls fn with it: first with the whole book, then after each
// command that changed the book, until ctx ends or fn fails. If the replica fails, the watch continues at another one
// after the last update. fn must not use the copy after it has returned. If the checksum of the copy differs from the
// replica's, the watch ends with an error.
func (c *Client) WatchBook(ctx context.Context, market uint32, fn func(*Book) error) error {
	return c.watchBook(ctx, market, false, fn)
}

// WatchBookByOrder is WatchBook with a copy that also has the single orders.
func (c *Client) WatchBookByOrder(ctx context.Context, market uint32, fn func(*Book) error) error {
	return c.watchBook(ctx, market, true, fn)
}

func (c *Client) watchBook(ctx context.Context, market uint32, byOrder bool, fn func(*Book) error) error {
	b := &Book{levels: wire.NewBook()}
	return watch(ctx, c, "the book", func(ctx context.Context, s pb.SequencerServiceClient) (grpc.ServerStreamingClient[pb.WatchBookResponse], error) {
		b.pending = nil // the next replica sends the update again from its first message
		return s.WatchBook(ctx, &pb.WatchBookRequest{Market: market, After: b.mark, ByOrder: byOrder})
	}, func() {}, func(m *pb.WatchBookResponse) (bool, error) {
		b.pending = append(b.pending, m)
		if m.GetMore() {
			return true, nil
		}
		if err := b.apply(); err != nil {
			return true, fmt.Errorf("watch the book of market %d: %w", market, err)
		}
		return true, fn(b)
	})
}

// apply adds an update to the copy once all its messages have come.
func (b *Book) apply() error {
	last := b.pending[len(b.pending)-1]
	if last.GetUpdate() != pb.BookUpdate_BOOK_UPDATE_CHANGE {
		b.levels = wire.NewBook()
	}
	for _, m := range b.pending {
		for _, l := range m.GetBids() {
			b.levels.Set(command.Bid, levelOf(l))
		}
		for _, l := range m.GetAsks() {
			b.levels.Set(command.Ask, levelOf(l))
		}
		for side, orders := range [...][]*pb.BookOrder{command.Bid: m.GetBidOrders(), command.Ask: m.GetAskOrders()} {
			for _, o := range orders {
				b.levels.SetOrder(command.Side(side), wire.BookOrder{ID: o.GetId(), Price: o.GetPrice(), Size: o.GetSize()})
			}
		}
	}
	b.pending = nil
	b.Position, b.Update, b.mark = last.GetPosition(), last.GetUpdate(), last.GetMark()
	if sum := b.levels.Checksum(); sum != last.GetChecksum() {
		return fmt.Errorf("at index %d the copy has checksum %d, the replica's book %d; watch it again from the beginning",
			b.Position.GetIndex(), sum, last.GetChecksum())
	}
	return nil
}

func levelOf(l *pb.Level) state.Level {
	return state.Level{Price: l.GetPrice(), Size: l.GetSize(), Orders: int(l.GetOrders())}
}
