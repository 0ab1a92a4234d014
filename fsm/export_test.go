package fsm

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
