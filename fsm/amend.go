package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// An amend's size replaces what remains of the order. A trader who has not seen the newest fill would so offer the
// filled part again: an ask of 10 that is cut to 8 after a fill of 6 would sell 14. Only the replicas know what remains
// when the amend runs, so they reject one that adds size without saying so. The rule holds at intake only. A payload
// has just the new size, so the zkVM programs and the cores that follow the stream need not know it.

// AddsSizeUnasked reports whether a transition is an amend that would add size without command.AddSize.
func (r *Reader) AddsSizeUnasked(t *command.Transition) bool { return r.r.addsSizeUnasked(t) }

func (r *replica) addsSizeUnasked(t *command.Transition) bool {
	if t.Kind != command.Amend || t.Status&command.AddSize != 0 {
		return false
	}
	o, rests := r.amendedOrder(t)
	return rests && o.Account == t.Account && t.Size > o.Remaining
}

// amendedOrder finds the order that an amend names. It may be another account's.
func (r *replica) amendedOrder(t *command.Transition) (o state.Order, rests bool) {
	id := t.Order
	if id == 0 {
		id, _ = r.store.ClientOrder(t.Account, t.ClientID)
	}
	_, o, rests = r.store.Order(id)
	return o, rests
}
