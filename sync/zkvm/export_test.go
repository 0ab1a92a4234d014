package zkvm

import "time"

// RenewBusySpell lets the spell begin now, if one has begun.
func (p *Processes) RenewBusySpell() {
	if !p.starved.IsZero() {
		p.starved = time.Now()
	}
}

// IDs is what a process says first.
func IDs() ([32]byte, error) { return ids() }
