package consent

import (
	"cmp"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// shownWithdrawals is how many withdrawals of each asset a payout names.
const shownWithdrawals = 5

// Payout is what L1 pays once it has verified some batches.
type Payout struct {
	First, Last uint64      // Last is the newest sealed one; withdrawals after it may count too
	HeaderHash  cursor.Hash // of Last
	Assets      []Paid      // by asset id
	Consent     string      // with which an operator accepts this payout
}

// Paid is a payout in one asset.
type Paid struct {
	Asset   uint32
	Count   uint64
	Sum     uint64
	Largest []batch.Withdrawal // the largest first, and the earlier of equal ones
}

func (p *Payout) add(w batch.Withdrawal) {
	i, found := slices.BinarySearchFunc(p.Assets, w.Asset, func(x Paid, id uint32) int { return cmp.Compare(x.Asset, id) })
	if !found {
		p.Assets = slices.Insert(p.Assets, i, Paid{Asset: w.Asset})
	}
	x := &p.Assets[i]
	x.Count++
	x.Sum += min(w.Amount, math.MaxUint64-x.Sum) // it must never wrap around to a small one
	x.Largest = append(x.Largest, w)
	slices.SortStableFunc(x.Largest, func(a, b batch.Withdrawal) int { return cmp.Compare(b.Amount, a.Amount) })
	x.Largest = x.Largest[:min(len(x.Largest), shownWithdrawals)]
}
