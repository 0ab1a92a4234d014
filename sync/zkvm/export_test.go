package zkvm

import (
	"io/fs"
	"time"
)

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

// SetRoot replaces the file system in which the cgroups are read.
func (p *Processes) SetRoot(root fs.FS) { p.root = root }

// FreeMemory is freeMemory.
func FreeMemory(root fs.FS) (free int, limited bool) { return freeMemory(root) }
