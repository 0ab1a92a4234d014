package manager

import (
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Check compares the contract's schedule for a program version with the configuration. A rehearsal sends no proofs to L1,
// so it needs the adapter that takes none.
func (c *ProofsConfig) Check(scheduled layer1.Program) error {
	key := c.Programs[scheduled.Version]
	switch {
	case !c.Rehearsal:
		return CheckProgram(scheduled, c.System, key)
	case scheduled.Kind != layer1.AdapterExecution:
		return fmt.Errorf("zkvm.rehearsal is only for a contract that takes batches without proofs: %w",
			&ProgramMismatchError{Scheduled: scheduled, System: c.System, Key: key})
	}
	return nil
}
