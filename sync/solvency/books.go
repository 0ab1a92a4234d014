package solvency

import (
	"errors"
	"fmt"
	"maps"
	"math"
	"math/big"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Rollup is the local state, such as an *fsm.Machine.
type Rollup interface {
	Position() fsm.Position
	SealedHeader(batch uint64) (*fsm.SealedBatch, error)
	View(batch uint64) (*tree.View, error)
}

// sums has an amount for each asset. Totals over a whole history may exceed 64 bits. The values are never mutated, so a
// shallow copy is a copy.
type sums map[uint32]*big.Int

func (s sums) of(asset uint32) *big.Int {
	if v, ok := s[asset]; ok {
		return v
	}
	return new(big.Int)
}

func (s sums) add(asset uint32, units uint64) { s[asset] = plus(s.of(asset), wide(units)) }

func wide(units uint64) *big.Int   { return new(big.Int).SetUint64(units) }
func plus(a, b *big.Int) *big.Int  { return new(big.Int).Add(a, b) }
func minus(a, b *big.Int) *big.Int { return new(big.Int).Sub(a, b) }

// narrow limits an amount to the range of 64 bits.
func narrow(v *big.Int) uint64 {
	switch {
	case v.Sign() < 0:
		return 0
	case v.IsUint64():
		return v.Uint64()
	default:
		return math.MaxUint64
	}
}

// books is what one batch's state says about money. It is immutable.
type books struct {
	batch       uint64
	root        tree.Hash
	assets      map[uint32]state.Asset
	inbox       state.Inbox
	withdrawals uint64 // how many there have been
	withdrawn   sums   // by all of them, claimed or not
}

var errRolledBack = errors.New("the state was rolled back while it was read")

// readBooks reads the state of batch n. earlier may be nil. If it is of the same history, only the withdrawals after it
// are read.
func readBooks(r Rollup, n uint64, earlier *books) (*books, error) {
	if earlier != nil && earlier.batch == n && earlier.inHistory(r) {
		return earlier, nil
	}
	view, err := r.View(n)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	b := &books{batch: n, root: view.Root(), assets: map[uint32]state.Asset{}, withdrawn: sums{}}
	if earlier != nil && earlier.batch < n && earlier.inHistory(r) {
		b.withdrawals, b.withdrawn = earlier.withdrawals, maps.Clone(earlier.withdrawn)
	}
	if n > 0 && !b.inHistory(r) { // checked after earlier, so that both are of one history
		return nil, errRolledBack
	}
	b.inbox, err = state.ReadInbox(view)
	err = errors.Join(err, state.AscendAssets(view, func(id uint32, a state.Asset) bool {
		b.assets[id] = a
		return true
	}), state.AscendWithdrawals(view, b.withdrawals, func(w state.Withdrawal) bool {
		b.withdrawn.add(w.Asset, w.Amount)
		b.withdrawals++
		return true
	}))
	if err != nil {
		return nil, fmt.Errorf("read the state of batch %d: %w", n, err)
	}
	return b, nil
}

// inHistory reports whether the rollup is known to still have this state under its batch number.
func (b *books) inHistory(r Rollup) bool {
	sealed, err := r.SealedHeader(b.batch)
	return err == nil && sealed.Header.PostRoot == b.root
}

// readWithdrawals reads at most limit withdrawals of the newest state, from an index on. It pins the state only for
// that long, because a pinned version keeps the tree from freeing memory.
func readWithdrawals(r Rollup, first uint64, limit int) (ws []state.Withdrawal, err error) {
	view, err := r.View(r.Position().Batch)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	err = state.AscendWithdrawals(view, first, func(w state.Withdrawal) bool {
		ws = append(ws, w)
		return len(ws) < limit
	})
	return ws, err
}
