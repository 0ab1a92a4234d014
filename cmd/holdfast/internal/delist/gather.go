package delist

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// concurrentReads is how many orders are looked up at a time.
const concurrentReads = 16

// errChanged says that the book has changed while it was read, or that it came from a replica that is behind.
var errChanged = errors.New("the market keeps changing")

// gather reads the status before the orders. So if it finds a market closed and empty, no order can follow.
func gather(ctx context.Context, c *client.Client, g Goal) (f Facts, err error) {
	if f.Market, err = readMarket(ctx, c, g.Market); err != nil {
		return f, err
	}
	if g.Replacement != 0 {
		if f.Replacement, err = readMarket(ctx, c, g.Replacement); err != nil && !notFound(err) {
			return f, err
		}
	}
	// The depth is linearizable, and a watch is not. So only the depth may say that the book is empty.
	depth, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetDepth,
		&pb.GetDepthRequest{Market: g.Market, Levels: 1})
	if err != nil || len(depth.GetBids())+len(depth.GetAsks()) == 0 {
		return f, err
	}
	if f.Orders, err = countOrders(ctx, c, g.Market); err == nil && len(f.Orders) == 0 {
		err = errChanged
	}
	return f, err
}

func notFound(err error) bool { return wire.ErrorDetails(err).Reason == wire.ReasonNotFound }

func readMarket(ctx context.Context, c *client.Client, id uint32) (*pb.Market, error) {
	req := &pb.GetMarketRequest{Market: id}
	resp, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetMarket, req)
	return resp.GetMarket(), err
}

// countOrders returns how many orders each account has in a market. A book does not name the accounts.
func countOrders(ctx context.Context, c *client.Client, market uint32) (map[uint64]int, error) {
	var ids []uint64
	read := errors.New("the book is read")
	err := c.WatchBookByOrder(ctx, market, func(b *client.Book) error {
		for _, side := range []command.Side{command.Bid, command.Ask} {
			for o := range b.Orders(side) {
				ids = append(ids, o.ID)
			}
		}
		return read
	})
	if !errors.Is(err, read) {
		return nil, fmt.Errorf("read the book: %w", err)
	}
	var mu sync.Mutex
	orders := map[uint64]int{}
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(concurrentReads)
	for _, id := range ids {
		reads.Go(func() error {
			req := &pb.GetOrderRequest{OrderId: id}
			resp, failed := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.GetOrder, req)
			if notFound(failed) {
				return nil
			} else if failed != nil {
				return fmt.Errorf("read order %d: %w", id, failed)
			}
			mu.Lock()
			defer mu.Unlock()
			orders[resp.GetOrder().GetAccount()]++
			return nil
		})
	}
	return orders, reads.Wait()
}
