package tables

import (
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/sync/undone"
)

var changesLayout = layout{"balance_changes", "account:serial asset:serial symbol:word? change:amount"}

// WriteChanges writes how a rollback changes each balance. s has the assets.
func (e *Export) WriteChanges(changes []undone.Change, s state.Getter) error {
	n := newNames(e.Symbols, s)
	return e.writeWhole(changesLayout, func(t *table) error {
		for _, c := range changes {
			a := n.asset(c.Asset)
			t.number(c.Account).asset(a).signed(c.Amount, a, c.Falls).end()
		}
		return n.err
	})
}
