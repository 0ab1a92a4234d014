package undo

import (
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/units"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

// Print writes the totals and the largest entries.
func (r *Report) Print(w io.Writer) {
	s, names := &r.summary, r.listings.catalog
	output.Row(w, "undone", fmt.Sprintf("transitions: %d, orders: %d, fills: %d, accounts: %d",
		s.Transitions, s.Orders, s.Fills, s.Accounts()))
	if n := r.unknown(); n > 0 {
		output.Row(w, "  not shown", fmt.Sprintf("the last %d transitions, whose receipts the replicas do not keep. "+
			"Their cancels and halts of markets are undone too, and no replay is possible", n))
	}
	for _, a := range s.Assets() {
		printAsset(w, names.Asset(a.ID), &a)
	}
	if s.Protected > 0 {
		output.Row(w, "stay cancelled or reduced", fmt.Sprintf("orders: %d", s.Protected))
	}
	restricted := s.Restricted()
	for _, id := range slices.Sorted(maps.Keys(restricted)) {
		output.Row(w, "stays "+restricted[id].String(), "market "+names.Market(id).String())
	}
}

func printAsset(w io.Writer, asset units.Asset, a *undone.Asset) {
	output.Row(w, "  asset "+asset.String(), fmt.Sprintf("deposits: %d, of %s; withdrawals: %d, of %s",
		a.Deposits.Count, asset.Quantity(a.Deposits.Sum), a.Withdrawals.Count, asset.Quantity(a.Withdrawals.Sum)))
	for _, x := range a.LargestWithdrawals {
		output.Row(w, "    "+string(x.Reason), fmt.Sprintf("%s from account %d to %s, sequence %d",
			asset.Quantity(x.Amount), x.Account, output.AddressText(x.Address), x.Sequence))
	}
	for _, c := range a.LargestChanges {
		output.Row(w, fmt.Sprint("    account ", c.Account), Signed(asset, c.Amount, c.Falls))
	}
}

// Signed writes a change of a balance.
func Signed(asset units.Asset, amount uint64, falls bool) string {
	if falls {
		return "-" + asset.Quantity(amount)
	}
	return "+" + asset.Quantity(amount)
}

// Document returns the same for JSON.
func (r *Report) Document() map[string]any {
	s := &r.summary
	assets, markets := []any{}, []any{}
	for _, a := range s.Assets() {
		withdrawals, changes := []any{}, []any{}
		for _, x := range a.LargestWithdrawals {
			withdrawals = append(withdrawals, map[string]any{
				"sequence": x.Sequence, "account": x.Account, "address": output.AddressText(x.Address), "amount": x.Amount,
				"reason": x.Reason,
			})
		}
		for _, c := range a.LargestChanges {
			changes = append(changes, map[string]any{"account": c.Account, "amount": c.Amount, "falls": c.Falls})
		}
		assets = append(assets, map[string]any{
			"asset": a.ID, "largest_withdrawals": withdrawals, "largest_changes": changes,
			"deposits":    map[string]any{"count": a.Deposits.Count, "amount": a.Deposits.Sum},
			"withdrawals": map[string]any{"count": a.Withdrawals.Count, "amount": a.Withdrawals.Sum},
		})
	}
	restricted := s.Restricted()
	for _, id := range slices.Sorted(maps.Keys(restricted)) {
		markets = append(markets, map[string]any{"market": id, "status": restricted[id].String()})
	}
	return map[string]any{
		"to_batch": r.rollback.GetToBatch(), "transitions": s.Transitions, "unknown_transitions": r.unknown(),
		"placed_orders": s.Orders, "trades": s.Fills, "accounts": s.Accounts(), "assets": assets,
		"protected_orders": s.Protected, "restricted_markets": markets,
	}
}
