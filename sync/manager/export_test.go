package manager

import "time"

// Leads says whether the duties run. They begin a moment after the node takes writes.
func (m *Manager) Leads() bool { return m.leading.Load() != nil }

// AwaitMarks sets how long the first looks wait. Call it before the manager runs.
func (m *Manager) AwaitMarks(patience time.Duration) {
	if m.continuity.patience = patience; m.successor != nil {
		m.successor.timeout = patience
	}
}

// ProbeEvery sets the pace at which a leader in trouble probes. Call it before the manager runs.
func (m *Manager) ProbeEvery(interval time.Duration) { m.probeInterval = interval }
