package fsm

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// ErrWithdrawalsRoot says that the withdrawals do not have the root in the
// header.
var ErrWithdrawalsRoot = errors.New("fsm: the payload's withdrawals have another root than the header")

// Withdrawals lists the withdrawals in a payload of transitions, in order.
// first is the index of the first one. It checks the whole list against the
// withdrawals root in the header.
func Withdrawals(header *batch.Header, payload []byte, first uint64) ([]batch.Withdrawal, error) {
	all, err := unnumberedWithdrawals(header, payload)
	if err != nil {
		return nil, err
	}
	if !numberWithdrawals(header, all, first) {
		return nil, fmt.Errorf("batch %d, first index %d: %w", header.Number, first, ErrWithdrawalsRoot)
	}
	return all, nil
}

// WithdrawalsWith is [Withdrawals] for a caller that knows the index of any one of them. A payload has no indices, so
// it tries that index at each position until the list has the header's root. Each try hashes the whole list, so fits
// should reject the withdrawals that cannot be the wanted one. An error of fits ends the search.
func WithdrawalsWith(
	header *batch.Header, payload []byte, index uint64, fits func(batch.Withdrawal) (bool, error),
) ([]batch.Withdrawal, error) {
	all, err := unnumberedWithdrawals(header, payload)
	for position := uint64(0); err == nil && position < uint64(len(all)) && position <= index; position++ {
		var ok bool
		if ok, err = fits(all[position]); ok && err == nil && numberWithdrawals(header, all, index-position) {
			return all, nil
		}
	}
	return nil, cmp.Or(err, fmt.Errorf("batch %d with withdrawal %d: %w", header.Number, index, ErrWithdrawalsRoot))
}

// WithdrawalsAmong is [Withdrawals] for a caller that knows no index. It looks for the payload's withdrawals among a
// state's, from the index first up to, but not including, end. It returns none if they are not there.
func WithdrawalsAmong(
	header *batch.Header, payload []byte, of state.Ascender, first, end uint64,
) (found []batch.Withdrawal, _ error) {
	all, err := unnumberedWithdrawals(header, payload)
	if len(all) == 0 {
		return nil, err
	}
	var window []batch.Withdrawal // the last records, as many as the payload has
	err = state.AscendWithdrawals(of, first, func(w state.Withdrawal) bool {
		window = append(window, batch.Withdrawal(w))
		window = window[max(0, len(window)-len(all)):]
		alike := slices.EqualFunc(window, all, func(a, b batch.Withdrawal) bool {
			return a.Amount == b.Amount && a.Asset == b.Asset && a.Address == b.Address
		})
		if alike && batch.WithdrawalsRoot(window) == header.WithdrawalsRoot {
			found = window
		}
		return found == nil && w.Index+1 < end
	})
	return found, err
}

func unnumberedWithdrawals(header *batch.Header, payload []byte) (all []batch.Withdrawal, _ error) {
	ts, err := batch.DecodePayload(payload, batch.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("withdrawals of batch %d: %w", header.Number, err)
	}
	for i := range ts {
		if t := &ts[i]; t.Withdraws() {
			all = append(all, batch.Withdrawal{Asset: t.Asset, Address: t.Address, Amount: t.Amount})
		}
	}
	return all, nil
}

// numberWithdrawals gives withdrawals their indices, and reports whether they then have the header's root.
func numberWithdrawals(header *batch.Header, all []batch.Withdrawal, first uint64) bool {
	for i := range all {
		all[i].Index = first + uint64(i)
	}
	return batch.WithdrawalsRoot(all) == header.WithdrawalsRoot
}

// Withdrawals lists the batch's withdrawals, in order.
func (b *SealedBatch) Withdrawals() ([]batch.Withdrawal, error) {
	return Withdrawals(&b.Header, b.Payload, b.FirstWithdrawal)
}
