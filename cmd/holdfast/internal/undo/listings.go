package undo

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// listings are the assets and markets that removed transitions can name: the cluster's, and those that they create.
type listings struct {
	store   *state.Native
	symbols *cursor.Cursor
	catalog units.Catalog
}

func readListings(ctx context.Context, c *client.Client) (*listings, error) {
	markets, err := remote.ListMarkets(ctx, c) // first, so that the assets of each are listed
	if err != nil {
		return nil, err
	}
	assets, err := remote.ListAssets(ctx, c)
	if err != nil {
		return nil, err
	}
	l := &listings{state.NewNative(0), cursor.New(), units.NewCatalog(assets.GetAssets(), markets.GetMarkets())}
	for _, listed := range assets.GetAssets() {
		a := l.catalog.Asset(listed.GetId())
		l.add(&command.Transition{Kind: command.RegisterAsset, Asset: a.ID, Decimals: a.Decimals, Address: a.Token})
		l.name(cursor.Listing{ID: a.ID}, a.Symbol)
	}
	for _, m := range markets.GetMarkets() {
		l.add(&command.Transition{
			Kind: command.CreateMarket, Market: m.GetId(), Asset: m.GetBase(), Quote: m.GetQuote(), Tick: m.GetTick(),
			Lot: m.GetLot(),
		})
		l.name(cursor.Listing{Market: true, ID: m.GetId()}, m.GetSymbol())
	}
	return l, nil
}

// add takes a transition's asset or market, unless that is known.
func (l *listings) add(t *command.Transition) {
	if t.Kind == command.RegisterAsset || t.Kind == command.CreateMarket {
		state.Version1.Apply(l.store, t, &state.Receipt{}, nil)
	}
}

func (l *listings) name(of cursor.Listing, symbol string) {
	_ = l.symbols.Apply(cursor.Named{Listing: of, Symbol: symbol}, cursor.Context{}) // the cluster has accepted it
}
