package manager

// Leads says whether the duties run. They begin a moment after the node takes writes.
func (m *Manager) Leads() bool { return m.leading.Load() != nil }
