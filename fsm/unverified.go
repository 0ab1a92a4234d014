package fsm

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// EachWithdrawal calls fn for the withdrawals of the batches from first to last, in order. Those batches need not be
// sealed yet, and need no payloads. first must not be finalized.
func (m *Machine) EachWithdrawal(first, last uint64, fn func(batch.Withdrawal)) error {
	if first > last {
		return nil
	}
	span, err := m.withdrawalSpan(first, last)
	if err == nil && span.from < span.to {
		err = m.eachSealedWithdrawal(span, fn)
	}
	if err != nil {
		return fmt.Errorf("list the withdrawals from batch %d on: %w", first, err)
	}
	for _, w := range span.unsealed {
		fn(w)
	}
	return nil
}

// withdrawalSpan says where the withdrawals of some batches are.
type withdrawalSpan struct {
	newest   uint64 // the sealed batch whose state has
	from, to uint64 // those with the indices in [from, to)
	unsealed []batch.Withdrawal
}

func (m *Machine) withdrawalSpan(first, last uint64) (withdrawalSpan, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	r := m.r
	span := withdrawalSpan{newest: r.newestBatch()}
	next := r.base.counters.Withdrawals
	span.from, span.to = next, next
	for _, end := range []struct {
		batch uint64
		index *uint64
	}{{first, &span.from}, {min(last, span.newest) + 1, &span.to}} {
		if end.batch <= span.newest {
			b, err := r.sealed.find(end.batch)
			if err != nil {
				return span, err
			}
			*end.index = b.FirstWithdrawal
		}
	}
	collect := func(number uint64, transitions []command.Transition) {
		for i := range transitions {
			if t := &transitions[i]; t.Withdraws() {
				w := batch.Withdrawal{Index: next, Asset: t.Asset, Address: t.Address, Amount: t.Amount}
				if next++; first <= number && number <= last {
					span.unsealed = append(span.unsealed, w)
				}
			}
		}
	}
	for _, cut := range r.cuts {
		collect(cut.number, cut.open.transitions)
	}
	collect(r.openNumber(), r.open.transitions)
	return span, nil
}

func (m *Machine) eachSealedWithdrawal(span withdrawalSpan, fn func(batch.Withdrawal)) error {
	view, err := m.View(span.newest)
	if err != nil {
		return err
	}
	defer view.Close()
	return state.AscendWithdrawals(view, span.from, func(w state.Withdrawal) bool {
		if w.Index < span.to {
			fn(batch.Withdrawal(w))
		}
		return w.Index < span.to
	})
}
