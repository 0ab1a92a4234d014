package fsm

import (
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// MaxCuts is how many batches may wait for their seal.
const MaxCuts = maxCuts

// MakeRoom cuts the open batch as a submission does that costs more than is left.
func (m *Machine) MakeRoom() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, err := m.makeRoom(MaxBatchCost, 0)
	m.publish()
	return err
}

// Depth returns the best levels of one side of a market.
func (r *Reader) Depth(market uint32, side command.Side, limit int) ([]state.Level, error) {
	return state.Depth(r.r.store, market, side, limit)
}
