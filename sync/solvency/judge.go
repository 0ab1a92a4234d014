package solvency

// The findings. This file reads nothing: it is a function of the figures and the two registries.

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// registries is what the rollup and the contract have under one asset id.
type registries struct {
	own     *state.Asset    // nil if the compared state does not have the asset
	reserve *layer1.Reserve // nil if the contract does not list it
	// symbol is the asset's. unnamed says that the rollup knows no symbols, so it cannot tell what they declare.
	symbol  string
	unnamed bool
	// twin is another id under which the rollup or the contract has own's token; 0 for none.
	twin uint32
	// unregistered says that not even an unsealed transition has registered the asset.
	unregistered bool
	// diverted says that deposits of another id were booked under this one: the asset does not exist, or the contract
	// holds more for that other id than is owed of it.
	diverted bool
}

// judge sets an asset's finding from its figures.
func judge(a *Asset, r registries) {
	a.Finding = Solvent
	find := func(f Finding, format string, args ...any) {
		if a.Detail != "" {
			a.Detail += "; "
		}
		a.Finding, a.Detail = max(a.Finding, f), a.Detail+fmt.Sprintf(format, args...)
	}
	switch {
	case r.reserve != nil:
		judgeMoney(a, r.reserve, find)
		judgeListing(r, find)
	case a.Owed > 0 && r.diverted:
		find(Shortfall, "%d units are owed, the contract does not list it, and its money is held under another id",
			a.Owed)
	case a.Owed > 0: // a book may have an asset that is never withdrawn; no claim of it can take anybody's deposit
		find(Unmatched, "%d units are owed, and the contract does not list it", a.Owed)
	}
	// A registration is permanent, and a second one harmless until it has a supply, so this alone is only a remark.
	if r.twin != 0 && r.reserve == nil {
		find(Solvent, "%s", Twin(r.twin))
	}
}

// Twin says what is wrong with an asset whose token another one has.
func Twin(other uint32) string {
	return fmt.Sprintf("asset %d has the same token, and the contract lists a token only once", other)
}

type findFunc func(f Finding, format string, args ...any)

func judgeMoney(a *Asset, r *layer1.Reserve, find findFunc) {
	if a.Missing() > 0 {
		find(Shortfall, "%d of %d owed units are missing", a.Missing(), a.Owed)
		if a.OwedVerified != nil && *a.OwedVerified <= a.Payable {
			find(Shortfall, "L1 has not verified the cause yet")
		}
		if a.Owed > a.Held {
			find(Shortfall, "%d units were neither deposited nor funded", a.Owed-a.Held)
		}
		switch {
		case r.Blocked:
			find(Shortfall, "the token refuses the contract's transfers")
		case a.Payable < a.Held:
			find(Shortfall, "the token's balance is %d units below the contract's count", a.Held-a.Payable)
		}
	}
	if r.Err != nil && a.Owed > 0 {
		find(Unknown, "%.300v", r.Err) // a token chooses the text of its revert
	}
}

// judgeListing compares the registries. A listing is permanent, so a wrong one counts only while it can do harm: while
// it takes deposits, or the rollup has balances under its id.
func judgeListing(r registries, find findFunc) {
	x := r.reserve
	if r.unregistered {
		find(Unmatched, "the contract takes deposits of token 0x%x, and the rollup has not registered the asset",
			x.Address)
	}
	if r.own == nil || !x.Open && r.own.Supply == 0 {
		return
	}
	// Deposits and withdrawals have the same scale, so a larger unit loses nobody's money.
	extra := int(r.own.Decimals) + int(x.Scale) - int(x.Decimals)
	if r.unnamed && r.own.Token == x.Address && x.HasDecimals && extra > 0 && extra%3 == 0 {
		find(Solvent, "one whole unit of the asset is 10^%d tokens", extra)
	} else if why := contradiction(r.own, x, r.symbol); why != "" {
		find(Mismatch, "%s", why)
	}
}

// contradiction says how an asset contradicts the listing with its id; empty if it does not.
func contradiction(own *state.Asset, x *layer1.Reserve, symbol string) string {
	switch sum := int(own.Decimals) + int(x.Scale); {
	case own.Token != x.Address:
		return fmt.Sprintf("the contract lists token 0x%x under this id, not 0x%x", x.Address, [20]byte(own.Token))
	case x.HasDecimals && !UnitsFit(symbol, own.Decimals, x.Scale, x.Decimals):
		return fmt.Sprintf("the token has %d decimals, but the asset's %d and the contract's scale of %d make %d",
			x.Decimals, own.Decimals, x.Scale, sum)
	}
	return ""
}
