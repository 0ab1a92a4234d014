package devnet

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
)

// assetSymbol returns the symbol of a flow's asset. Only the names are borrowed: every token is a development token.
func assetSymbol(flow string, asset uint32) string {
	symbols := []string{"USDC", "ETH", "BTC", "SOL", "AVAX"}
	if flow != workload.FlowMarket {
		symbols = []string{workload.BitstampBase - 1: "BTC", workload.BitstampQuote - 1: "USD"}
	}
	if int(asset) > len(symbols) {
		return fmt.Sprint("TOKEN", asset)
	}
	return symbols[asset-1]
}

// nameListings gives the assets and markets of the flow's setup their symbols.
func (r *run) nameListings(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	g, ctx := errgroup.WithContext(ctx)
	g.SetLimit(16)
	name := func(l cursor.Listing, symbol string) {
		g.Go(func() error {
			req := &pb.ChangeSettingRequest{Name: server.SymbolKey(l), Value: symbol}
			_, err := client.Ask(ctx, r.client, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, req)
			if err != nil {
				return fmt.Errorf("name %s: %w", l, err)
			}
			return nil
		})
	}
	for i := range r.setup {
		if t := &r.setup[i]; t.Kind == command.RegisterAsset {
			name(cursor.Listing{ID: t.Asset}, assetSymbol(r.o.Flow, t.Asset))
		} else if t.Kind == command.CreateMarket {
			pair := assetSymbol(r.o.Flow, t.Asset) + "-" + assetSymbol(r.o.Flow, t.Quote)
			name(cursor.Listing{Market: true, ID: t.Market}, pair)
		}
	}
	return g.Wait()
}
