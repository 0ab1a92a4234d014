package node

import (
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// contract reports the contract's terms and its pending exit requests, once L1 has been followed.
func (w writer) contract(c *cursor.Cursor, now time.Time) {
	version, contract, exits := c.ContractVersion(), c.Contract(), c.PendingExits(now.UnixMilli())
	if version == 0 {
		return
	}
	w.gauge("contract_version", "Version of the contract on L1.", float64(version))
	w.flag("contract_rollup", "Whether the contract accepts only batches whose data is on L1.", contract.Rollup)
	w.flag("contract_frozen", "Whether the contract is frozen.", contract.Frozen)
	w.gauge("exit_requests_pending", "Exit requests that no verified batch has consumed.", float64(exits.Count))
	w.gauge("exit_deadline_elapsed_ratio",
		"Largest share of the time to its deadline that a pending exit request has used; above 1 anybody can freeze.",
		float64(exits.ElapsedPercent)/100)
}
