package main

// Commands take a symbol in place of an id, and amounts in the forms of package units. A replica knows the symbols, and
// is asked if an argument has one, or for a table; ids and base units need no replica. A book has symbols too.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/spf13/cobra"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// amountHelp ends the help of a command that takes an amount.
const amountHelp = "\n\nA number with a symbol, such as 0.5ETH, is in whole units. A bare integer is in base units."

// assetHelp describes --asset of such a command.
const assetHelp = "the asset's id or symbol; by default the symbol of the amount"

// reference is the id or the symbol of an asset or a market; empty if none is given. As a flag it keeps the type under
// which it was released, and the notations that go with that type.
type reference string

func (n *reference) String() string { return string(*n) }

func (n *reference) Type() string { return "uint32" }

func (n *reference) Set(text string) error {
	id, err := strconv.ParseUint(text, 0, 32)
	switch {
	case err == nil && id == 0:
		*n = ""
	case err == nil:
		*n = reference(fmt.Sprint(id))
	case cursor.CheckSymbol(text) == nil:
		*n = reference(text)
	default:
		return errors.New("must be an id or a symbol, such as 1, ETH or ETH-USDC")
	}
	return nil
}

// amountFlag is an amount, with a released type like reference.
type amountFlag struct{ units.Amount }

func (f *amountFlag) Type() string { return "uint" }

func (f *amountFlag) Set(text string) (err error) {
	if n, notInteger := strconv.ParseUint(text, 0, 64); notInteger == nil {
		text = fmt.Sprint(n)
	}
	f.Amount, err = units.Parse(text)
	return err
}

// amountOf reads an argument that is an amount above 0.
func amountOf(text string) (units.Amount, error) {
	x, err := units.Parse(text)
	if err != nil {
		return x, usage("%v", err)
	}
	if x.IsZero() {
		return x, usage("%q is not an amount above 0", text)
	}
	return x, nil
}

func listAssets(ctx context.Context, c *client.Client) (*pb.ListAssetsResponse, error) {
	all, req := &pb.ListAssetsResponse{More: true}, &pb.ListAssetsRequest{Limit: fullPage}
	for all.GetMore() {
		page, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListAssets, req)
		if err != nil {
			return nil, err
		}
		for _, x := range page.GetAssets() {
			all.Assets, req.After = append(all.Assets, x), x.GetId()
		}
		all.Position, all.More = page.GetPosition(), page.GetMore()
	}
	return all, nil
}

func listMarkets(ctx context.Context, c *client.Client) (*pb.ListMarketsResponse, error) {
	all, req := &pb.ListMarketsResponse{More: true}, &pb.ListMarketsRequest{Limit: fullPage}
	for all.GetMore() {
		page, err := client.Ask(ctx, c, pb.NewStateServiceClient, pb.StateServiceClient.ListMarkets, req)
		if err != nil {
			return nil, err
		}
		for _, x := range page.GetMarkets() {
			all.Markets, req.After = append(all.Markets, x), x.GetId()
		}
		all.Position, all.More = page.GetPosition(), page.GetMore()
	}
	return all, nil
}

// readCatalog reads the markets first, so that it has the assets of each.
func readCatalog(ctx context.Context, c *client.Client) (units.Catalog, error) {
	markets, err := listMarkets(ctx, c)
	if err != nil {
		return units.Catalog{}, err
	}
	assets, err := listAssets(ctx, c)
	return units.NewCatalog(assets.GetAssets(), markets.GetMarkets()), err
}

// catalog reads the assets and markets of the endpoints, once for each command.
func (a *app) catalog(ctx context.Context) (units.Catalog, error) {
	if a.listed == nil {
		c, err := obtain(ctx, a.remote, readCatalog)
		if err != nil {
			return c, err
		}
		a.listed = &c
	}
	return *a.listed, nil
}

// shown returns the catalog for a table, after the endpoints have answered the command. Without a catalog the table has
// ids and base units, which are right too, so a command that has done its work does not fail here.
func (a *app) shown(ctx context.Context) units.Catalog {
	c, _ := a.catalog(ctx)
	a.listed = &c // a failure is not repeated for each row
	return c
}

// learn reads the catalog from a server that has answered a command which also works without one.
func (a *app) learn(ctx context.Context, c *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()
	if names, err := readCatalog(ctx, c); err == nil {
		a.listed = &names
	}
}

// lookUp reads the catalog for the table of a command that needs no replica, if the user has named one that belongs to
// the contract. config is the file of --config, if any.
func (a *app) lookUp(ctx context.Context, cmd *cobra.Command, config string, chain uint64, contract [20]byte) {
	if a.listed != nil || a.format == "json" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lookupLimit)
	defer cancel()
	_, _ = askSolvency(ctx, cmd, a, config, chain, contract) // it learns from the replica that answers
}

// bookCatalog returns the catalog of a book's assets.
func bookCatalog(assets []fsm.ImportedAsset) units.Catalog {
	list := make([]*pb.Asset, len(assets))
	for i, x := range assets {
		list[i] = &pb.Asset{Id: x.ID, Symbol: x.Symbol, Decimals: uint32(x.Decimals), Token: x.Token[:]}
	}
	return units.NewCatalog(list, nil)
}

// known is shown for a command that works without a replica. It asks nobody.
func (a *app) known() units.Catalog { return *cmp.Or(a.listed, new(units.Catalog)) }

// withoutReplica explains why a command that may need no replica has asked one.
func withoutReplica(symbol string, err error) error {
	return &exitError{exitCode(err), fmt.Errorf(
		"only a replica knows the symbol %s; ids and base units need none: %s", symbol, status.Convert(err).Message())}
}

// assetID returns the id that a reference stands for; 0 for an empty one.
func (a *app) assetID(ctx context.Context, n reference) (uint32, error) {
	return a.idOf(ctx, n, false)
}

// marketID is assetID for a market.
func (a *app) marketID(ctx context.Context, n reference) (uint32, error) {
	return a.idOf(ctx, n, true)
}

// argumentID is idOf for an argument, which must not be empty.
func (a *app) argumentID(ctx context.Context, text string, market bool) (uint32, error) {
	id, err := a.idOf(ctx, reference(text), market)
	if err == nil && id == 0 {
		err = usage("%q is neither an id nor a symbol", text)
	}
	return id, err
}

func (a *app) idOf(ctx context.Context, n reference, market bool) (uint32, error) {
	text, kind, list := string(n), "asset", "`holdfast market asset list`"
	if market {
		kind, list = "market", "`holdfast market list`"
	}
	if id, err := strconv.ParseUint(text, 10, 32); err == nil || text == "" {
		return uint32(id), nil
	}
	if cursor.CheckSymbol(text) != nil {
		return 0, usage("%q is neither an id nor a symbol", text)
	}
	c, err := a.catalog(ctx)
	if err != nil {
		return 0, withoutReplica(text, err)
	}
	switch l, found := c.Find(text); {
	case !found:
		return 0, usage("no %s has the symbol %s; see %s", kind, text, list)
	case l.Market != market:
		return 0, usage("%s is the symbol of %s; see %s", text, l, list)
	default:
		return l.ID, nil
	}
}

// assetAmount returns the asset of a reference, or else of the amount's symbol, and the amount in its base units. The
// asset is 0 if neither names one.
func (a *app) assetAmount(
	ctx context.Context, n reference, x units.Amount,
) (asset uint32, amount uint64, err error) {
	if n == "" {
		n = reference(x.Symbol())
	}
	if asset, err = a.assetID(ctx, n); err != nil {
		return 0, 0, err
	}
	pick := func(c units.Catalog) units.Asset { return c.Asset(asset) }
	amount, err = a.convert(ctx, x, cursor.Listing{ID: asset}, pick)
	return asset, amount, err
}

// sizeAndPrice returns an order's size and price in base units.
func (a *app) sizeAndPrice(ctx context.Context, market uint32, size, price units.Amount) (s, p uint64, err error) {
	l := cursor.Listing{Market: true, ID: market}
	base := func(c units.Catalog) units.Asset { return c.Market(market).Base }
	quote := func(c units.Catalog) units.Asset { return c.Market(market).Quote }
	if s, err = a.convert(ctx, size, l, base); err != nil {
		return 0, 0, fmt.Errorf("size: %w", err)
	}
	if p, err = a.convert(ctx, price, l, quote); err != nil {
		return 0, 0, fmt.Errorf("price: %w", err)
	}
	return s, p, nil
}

// convert returns an amount in base units. pick chooses the asset of a listing, and is not needed for a bare integer.
// A bare decimal is a usage error even if no replica answers.
func (a *app) convert(
	ctx context.Context, x units.Amount, of cursor.Listing, pick func(units.Catalog) units.Asset,
) (uint64, error) {
	var asset units.Asset
	if !x.IsBase() && of.ID != 0 {
		if x.Symbol() == "" { // the replica only improves the refusal
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, lookupLimit)
			defer cancel()
		}
		switch c, err := a.catalog(ctx); {
		case err == nil && c.Has(of):
			asset = pick(c)
		case x.Symbol() == "":
		case err != nil:
			return 0, withoutReplica(x.Symbol(), err)
		default:
			return 0, notFound("there is no %s", of)
		}
	}
	n, err := x.In(asset)
	if err != nil {
		return 0, usage("%v", err)
	}
	return n, nil
}

// checkOnL1 refuses an asset that the catalog describes otherwise than the contract lists it: its symbol would then
// stand for another token, or its whole unit for another amount. Call it once the arguments are read. If they had no
// symbol, it checks nothing.
func (a *app) checkOnL1(ctx context.Context, x *wallet, id uint32) error {
	if a.listed == nil {
		return nil
	}
	asset := a.listed.Asset(id)
	token, err := x.contract.Token(ctx, id, layer1.Latest)
	if err != nil || !token.Listed {
		return err
	}
	if token.Address != asset.Token {
		return inconsistent("nothing was sent: %s is token %s in the rollup, "+
			"but the contract lists asset %d with token %s",
			asset, tokenText(asset.Token), id, tokenText(token.Address))
	}
	decimals, stated, err := x.client.TokenDecimals(ctx, token.Address, layer1.Latest)
	if listed := int(decimals) - int(token.Scale); err == nil && stated && listed != int(asset.Decimals) {
		return inconsistent("nothing was sent: %s has %d decimals in the rollup, but %d as the contract lists it; "+
			"give its id and base units", asset, asset.Decimals, listed)
	}
	return err
}
