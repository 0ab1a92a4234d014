package zkvm

import "time"

// RenewBusySpell lets the spell begin now, if one has begun.
func (p *Processes) RenewBusySpell() {
	if !p.starved.IsZero() {
		p.starved = time.Now()
	}
}

// SetPatience replaces basePatience.
func (p *Processes) SetPatience(d time.Duration) { p.patience = d }

// IDs returns the hash that a process sends in its hello.
func IDs() ([32]byte, error) { return ids() }
