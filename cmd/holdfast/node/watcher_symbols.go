package node

// The operator's symbols are in no batch, so a watcher names the listed assets as their tokens do on L1.

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/solvency"
)

const etherSymbol = "ETH"

// watchSymbols keeps the assets' symbols up to date until ctx ends. Each token answers only once.
func (w *watcherNode) watchSymbols(ctx context.Context) {
	if w.money == nil {
		return
	}
	stated := map[[20]byte]string{{}: etherSymbol}
	for {
		assets := w.money.Solvency.Report().Assets
		if err := w.askSymbols(ctx, assets, stated); err == nil { // the solvency monitor reports an L1 that fails
			w.symbols.Store(new(distinctSymbols(assets, stated)))
		}
		select {
		case <-ctx.Done():
			return
		case <-time.After(max(w.Poll, minMoneyInterval)):
		}
	}
}

// askSymbols adds the listed tokens that stated lacks.
func (w *watcherNode) askSymbols(ctx context.Context, assets []solvency.Asset, stated map[[20]byte]string) error {
	for i := range assets {
		a := &assets[i]
		if _, asked := stated[a.Token]; a.Listed && !asked {
			symbol, err := w.client.TokenSymbol(ctx, a.Token, w.followed())
			if err != nil {
				return err
			}
			stated[a.Token] = symbol
		}
	}
	return nil
}

// distinctSymbols returns the symbols by asset. A token may state any symbol, and commands choose assets by symbol. So
// no asset gets one that two tokens state, and no token gets ether's.
func distinctSymbols(assets []solvency.Asset, stated map[[20]byte]string) map[uint32]string {
	uses := map[string]int{}
	for _, symbol := range stated {
		uses[strings.ToUpper(symbol)]++
	}
	symbols := map[uint32]string{}
	for i := range assets {
		a := &assets[i]
		symbol := stated[a.Token]
		distinct := a.Token == [20]byte{} || uses[strings.ToUpper(symbol)] == 1
		if a.Listed && distinct && cursor.CheckSymbol(symbol) == nil {
			symbols[a.ID] = symbol
		}
	}
	return symbols
}

// tokenSymbol returns the symbol of an asset's token, or "" if it has none or the book gave it to something else.
func (w *watcherNode) tokenSymbol(asset uint32) string {
	symbols := w.symbols.Load()
	if symbols == nil {
		return ""
	}
	named := cursor.Named{Listing: cursor.Listing{ID: asset}, Symbol: (*symbols)[asset]}
	if w.follower.Machine().Cursor().CanName(named) != nil {
		return ""
	}
	return named.Symbol
}
