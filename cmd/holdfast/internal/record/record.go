// Package record reads the names of the state's records, and describes their values.
//
//	key, err := record.Key("balance/7/1")
package record

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/app"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/arg"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/literal"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Help explains how a RECORD is written on the command line.
const Help = `A RECORD is one of
  asset/ID  market/ID  account/ID  balance/ACCOUNT/ASSET
  order/MARKET/bid|ask/PRICE/ID  raw/HEX
or, alone, a range, whose proof also shows that it has no other records:
  balances/ACCOUNT     all balances of an account
  book/MARKET/bid|ask  all orders of one side
  best/MARKET/bid|ask  the best order of one side, and so the best price
  range/HEX/HEX        from a key up to, and without, a higher one; an empty one is no bound
An asset, a market or a price may be given with its symbol. No proof covers symbols, so the
result has ids and base units, with a replica's symbols and whole units in parentheses.`

// Select is selectRecords for names that may have symbols.
func Select(ctx context.Context, a *app.App, names []string) (Selection, error) {
	plain := make([]string, len(names))
	for i, text := range names {
		parts := strings.Split(text, "/")
		if err := replaceSymbols(ctx, a, parts); err != nil {
			return Selection{}, err
		}
		plain[i] = strings.Join(parts, "/")
	}
	return selectRecords(plain)
}

// replaceSymbols puts ids and base units into the parts of a record's name. It leaves other faults to selectRecords.
func replaceSymbols(ctx context.Context, a *app.App, parts []string) error {
	kind := parts[0]
	at, has := map[string]int{"asset": 1, "balance": 2, "market": 1, "order": 1, "book": 1, "best": 1}[kind]
	if !has || at >= len(parts) {
		return nil
	}
	if cursor.CheckSymbol(parts[at]) == nil {
		id, err := a.IDOf(ctx, arg.Reference(parts[at]), kind != "asset" && kind != "balance")
		if err != nil {
			return err
		}
		parts[at] = fmt.Sprint(id)
	}
	market, _ := literal.Uint(parts[at], 32)
	if kind != "order" || len(parts) != 5 {
		return nil
	}
	typed, err := units.Parse(parts[3])
	if err != nil {
		return exitcode.Usagef("%v", err)
	}
	_, price, err := a.SizeAndPrice(ctx, uint32(market), units.Amount{}, typed)
	parts[3] = fmt.Sprint(price)
	return err
}

// Key returns the raw key of a record that the command line names.
func Key(name string) ([]byte, error) {
	parts := strings.Split(name, "/")
	bad := func() ([]byte, error) { return nil, exitcode.Usagef("%q is not a record\n%s", name, Help) }
	kind, rest := parts[0], parts[1:]
	if kind == "raw" && len(rest) == 1 {
		key, err := arg.Bytes(rest[0])
		if err != nil || len(key) == 0 || len(key) > 31 {
			return nil, exitcode.Usagef("%q is not a key of 1 to 31 bytes in hexadecimal digits", rest[0])
		}
		return key, nil
	}
	var side command.Side
	if kind == "order" && len(rest) == 4 {
		switch rest[1] {
		case "bid":
			side = command.Bid
		case "ask":
			side = command.Ask
		default:
			return bad()
		}
		rest = []string{rest[0], rest[2], rest[3]}
	}
	n := make([]uint64, len(rest))
	for i, r := range rest {
		bits := 64
		if i == 0 && kind != "account" && kind != "balance" || i == 1 && kind == "balance" {
			bits = 32
		}
		var err error
		if n[i], err = literal.Uint(r, bits); err != nil {
			return bad()
		}
	}
	switch {
	case kind == "asset" && len(n) == 1:
		return state.AppendAssetKey(nil, uint32(n[0])), nil
	case kind == "market" && len(n) == 1:
		return state.AppendMarketKey(nil, uint32(n[0])), nil
	case kind == "account" && len(n) == 1:
		return state.AppendAccountKey(nil, n[0]), nil
	case kind == "balance" && len(n) == 2:
		return state.AppendBalanceKey(nil, n[0], uint32(n[1])), nil
	case kind == "order" && len(parts) == 5:
		return state.AppendOrderKey(nil, state.OrderKey{Market: uint32(n[0]), Side: side, Price: n[1], ID: n[2]}), nil
	default:
		return bad()
	}
}

// A proof covers ids and base units, but no symbol. So a proved record keeps those, and gets in parentheses what a
// replica's catalog makes of them.

func provedID(id uint32, symbol string) string {
	if symbol == "" {
		return fmt.Sprint(id)
	}
	return fmt.Sprintf("%d (%s)", id, symbol)
}

func provedAmount(asset units.Asset, n uint64) string {
	if asset.Symbol == "" || n == 0 {
		return fmt.Sprint(n)
	}
	return fmt.Sprintf("%d (%s)", n, asset.Format(n))
}

// Describe decodes a record for people. It shows an unknown one in hexadecimal digits.
func Describe(names units.Catalog, key, value []byte) string {
	if id, err := state.DecodeAccountKey(key); err == nil {
		if v, err := state.DecodeAccount(value); err == nil {
			return fmt.Sprintf("account %d: address 0x%x", id, v.Address)
		}
	}
	if account, id, err := state.DecodeBalanceKey(key); err == nil {
		if v, err := state.DecodeBalance(value); err == nil {
			asset := names.Asset(id)
			return fmt.Sprintf("balance of account %d, asset %s: available %s, locked %s",
				account, provedID(id, asset.Symbol), provedAmount(asset, v.Available), provedAmount(asset, v.Locked))
		}
	}
	if k, err := state.DecodeOrderKey(key); err == nil {
		if v, err := state.DecodeOrder(value); err == nil {
			m := names.Market(k.Market)
			return fmt.Sprintf("order %d: market %s, %s at %s, account %d, remaining %s", k.ID,
				provedID(m.ID, m.Symbol), k.Side, provedAmount(m.Quote, k.Price), v.Account,
				provedAmount(m.Base, v.Remaining))
		}
	}
	if id, err := state.DecodeMarketKey(key); err == nil {
		if v, err := state.DecodeMarket(value); err == nil {
			base, quote := names.Asset(v.Base), names.Asset(v.Quote)
			return fmt.Sprintf("market %s: base %d, quote %d, tick %s, lot %s", provedID(id, names.Market(id).Symbol),
				v.Base, v.Quote, provedAmount(quote, v.Tick), provedAmount(base, v.Lot))
		}
	}
	if id, err := state.DecodeAssetKey(key); err == nil {
		if v, err := state.DecodeAsset(value); err == nil {
			asset := names.Asset(id)
			return fmt.Sprintf("asset %s: %d decimals, supply %s",
				provedID(id, asset.Symbol), v.Decimals, provedAmount(asset, v.Supply))
		}
	}
	return hex.EncodeToString(value)
}
