package fsm

import (
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Only an asset or a market that exists has a symbol. A rollback can remove an asset, and its id can then be registered
// for another token, which must not inherit the symbol.

// ErrNotListed refuses a symbol for an asset or a market that does not exist.
var ErrNotListed = errors.New("does not exist")

// listed reports whether the open state has an asset or a market.
func (r *replica) listed(l cursor.Listing) (ok bool) {
	if l.Market {
		_, ok = r.store.Market(l.ID)
	} else {
		_, ok = r.store.Asset(l.ID)
	}
	return ok
}

func (r *replica) applyNamed(e cursor.Named) error {
	if !r.listed(e.Listing) {
		return fmt.Errorf("%s %w", e.Listing, ErrNotListed)
	}
	return r.cursor.Apply(e, r.at())
}

// keepSymbols gives the replica those symbols of a cursor that its state and its minimum version allow.
func (r *replica) keepSymbols(from *cursor.Cursor) {
	r.cursor.KeepSymbols(from, func(l cursor.Listing) bool {
		return r.listed(l) && r.minVersion >= cursor.Since(cursor.Named{Listing: l, Symbol: from.Symbol(l)})
	})
}
