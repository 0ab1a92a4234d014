package app

// Commands take a symbol in place of an id, and amounts in the forms of package units. A replica knows the symbols, and
// is asked if an argument has one, or for a table; ids and base units need no replica. A book has symbols too.

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/client"
)

// Catalog reads the assets and markets of the endpoints, once for each command.
func (a *App) Catalog(ctx context.Context) (units.Catalog, error) {
	if a.Listed == nil {
		c, err := remote.Obtain(ctx, a.Cluster, remote.ReadCatalog)
		if err != nil {
			return c, err
		}
		a.Listed = &c
	}
	return *a.Listed, nil
}

// Shown returns the catalog for a table, after the endpoints have answered the command. Without a catalog the table has
// ids and base units, which are right too, so a command that has done its work does not fail here.
func (a *App) Shown(ctx context.Context) units.Catalog {
	c, _ := a.Catalog(ctx)
	a.Listed = &c // a failure is not repeated for each row
	return c
}

// Learn reads the catalog from a server that has answered a command which also works without one.
func (a *App) Learn(ctx context.Context, c *client.Client) {
	ctx, cancel := context.WithTimeout(ctx, LookupLimit)
	defer cancel()
	if names, err := remote.ReadCatalog(ctx, c); err == nil {
		a.Listed = &names
	}
}

// LookUp reads the catalog for the table of a command that needs no replica, if the user has named one that belongs to
// the contract. config is the file of --config, if any.
func (a *App) LookUp(ctx context.Context, flags *pflag.FlagSet, config string, chain uint64, contract [20]byte) {
	if a.Listed != nil || a.Format == "json" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, LookupLimit)
	defer cancel()
	_, _ = AskSolvency(ctx, flags, a, config, chain, contract) // it learns from the replica that answers
}

// Known is Shown for a command that works without a replica. It asks nobody.
func (a *App) Known() units.Catalog { return *cmp.Or(a.Listed, new(units.Catalog)) }

// withoutReplica explains why a command that may need no replica has asked one.
func withoutReplica(symbol string, err error) error {
	return fmt.Errorf("look up the symbol %s (ids and base units need no lookup): %w", symbol, err)
}

// AssetID returns the id that a reference stands for; 0 for an empty one.
func (a *App) AssetID(ctx context.Context, n arg.Reference) (uint32, error) {
	return a.IDOf(ctx, n, false)
}

// MarketID is AssetID for a market.
func (a *App) MarketID(ctx context.Context, n arg.Reference) (uint32, error) {
	return a.IDOf(ctx, n, true)
}

// ArgumentID is IDOf for an argument, which must not be empty.
func (a *App) ArgumentID(ctx context.Context, text string, market bool) (uint32, error) {
	id, err := a.IDOf(ctx, arg.Reference(text), market)
	if err == nil && id == 0 {
		err = exitcode.Usagef("%q is neither an id nor a symbol", text)
	}
	return id, err
}

// IDOf returns the id of the asset, or else of the market, that a reference names; 0 for an empty one.
func (a *App) IDOf(ctx context.Context, n arg.Reference, market bool) (uint32, error) {
	text, kind, list := string(n), "asset", "`holdfast market asset list`"
	if market {
		kind, list = "market", "`holdfast market list`"
	}
	if id, err := literal.Uint(text, 32); err == nil || text == "" {
		return uint32(id), nil
	}
	if cursor.CheckSymbol(text) != nil {
		return 0, exitcode.Usagef("%q is neither an id nor a symbol", text)
	}
	c, err := a.Catalog(ctx)
	if err != nil {
		return 0, withoutReplica(text, err)
	}
	switch l, found := c.Find(text); {
	case !found:
		return 0, exitcode.Usagef("no %s has the symbol %s; see %s", kind, text, list)
	case l.Market != market:
		return 0, exitcode.Usagef("%s is the symbol of %s; see %s", text, l, list)
	default:
		a.usesSymbols = true
		return l.ID, nil
	}
}

// AssetAmount returns the asset of a reference, or else of the amount's symbol, and the amount in its base units. The
// asset is 0 if neither names one.
func (a *App) AssetAmount(
	ctx context.Context, n arg.Reference, x units.Amount,
) (asset uint32, amount uint64, err error) {
	if n == "" && x.Symbol() != "" {
		c, failed := a.Catalog(ctx)
		if failed != nil {
			return 0, 0, withoutReplica(x.Symbol(), failed)
		}
		if err = c.CheckSymbolOf(x); err != nil {
			return 0, 0, exitcode.Usagef("%v", err)
		}
		n = arg.Reference(x.Symbol())
	}
	if asset, err = a.AssetID(ctx, n); err != nil {
		return 0, 0, err
	}
	pick := func(c units.Catalog) units.Asset { return c.Asset(asset) }
	amount, err = a.convert(ctx, x, cursor.Listing{ID: asset}, pick)
	return asset, amount, err
}

// SizeAndPrice returns an order's size and price in base units.
func (a *App) SizeAndPrice(ctx context.Context, market uint32, size, price units.Amount) (s, p uint64, err error) {
	if err = CheckUnmixed(size, price); err != nil {
		return 0, 0, err
	}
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
func (a *App) convert(
	ctx context.Context, x units.Amount, of cursor.Listing, pick func(units.Catalog) units.Asset,
) (uint64, error) {
	var asset units.Asset
	if !x.IsBase() && of.ID != 0 {
		if x.Symbol() == "" { // the replica only improves the refusal
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, LookupLimit)
			defer cancel()
		}
		switch c, err := a.Catalog(ctx); {
		case err == nil && c.Has(of):
			asset = pick(c)
		case x.Symbol() == "":
		case err != nil:
			return 0, withoutReplica(x.Symbol(), err)
		default:
			return 0, exitcode.NotFoundf("there is no %s", of)
		}
	}
	n, err := x.In(asset)
	if err != nil {
		return 0, exitcode.Usagef("%w", err)
	}
	return n, a.checkBare(x, n, pick)
}

// Timing of lookups by commands that also work without a replica.
const (
	LookupLimit    = 3 * time.Second // of one lookup; a deposit needs no cluster
	LookupInterval = 250 * time.Millisecond
)
