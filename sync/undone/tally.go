package undone

import (
	"cmp"
	"math/bits"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/effects"
)

// Change is how much an account's total balance of an asset rises or falls.
type Change struct {
	Account uint64
	Asset   uint32
	Amount  uint64 // never 0
	Falls   bool
}

type holding struct {
	account uint64
	asset   uint32
}

// tally adds up postings, in 128 bits and two's complement. The result is a difference of two balances, so its
// magnitude has 64 bits.
type tally map[holding][2]uint64

// add adds postings, or with undo their opposites.
func (t tally) add(postings []effects.Posting, undo bool) {
	for _, p := range postings {
		key := holding{p.Account, p.Asset}
		sum := t[key]
		var carry uint64
		if p.Debit == undo {
			sum[1], carry = bits.Add64(sum[1], p.Amount, 0)
			sum[0] += carry
		} else {
			sum[1], carry = bits.Sub64(sum[1], p.Amount, 0)
			sum[0] -= carry
		}
		t[key] = sum
	}
}

// changes returns the sums other than 0, by account and asset.
func (t tally) changes() (all []Change) {
	for key, sum := range t {
		c := Change{Account: key.account, Asset: key.asset, Amount: sum[1], Falls: int64(sum[0]) < 0}
		if c.Falls {
			c.Amount = -c.Amount
		}
		if c.Amount != 0 {
			all = append(all, c)
		}
	}
	slices.SortFunc(all, func(a, b Change) int {
		return cmp.Or(cmp.Compare(a.Account, b.Account), cmp.Compare(a.Asset, b.Asset))
	})
	return all
}
