package manager

import "time"

// Leads says whether the duties run. They begin a moment after the node takes writes.
func (m *Manager) Leads() bool { return m.leading.Load() != nil }

// AwaitMarks sets how long the first look waits for the archive. Call it before the manager runs.
func (m *Manager) AwaitMarks(patience time.Duration) { m.continuity.patience = patience }

// ProbeEvery sets the pace at which a leader in trouble probes. Call it before the manager runs.
func (m *Manager) ProbeEvery(interval time.Duration) { m.probeInterval = interval }
