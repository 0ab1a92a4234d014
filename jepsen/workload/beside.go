package workload

import "github.com/holdfast-rollup/holdfast/fsm/command"

// Flows beside each other share nothing but the quote asset, so that the answers to one do not depend on the others.
const (
	idStride      = 10 // of markets, and of assets other than the quote asset
	accountStride = 1000
)

// Beside moves a transition of flow i to that flow's own markets, assets and accounts. A flow may have at most 9 markets and
// 999 accounts.
func Beside(i int, t command.Transition) command.Transition {
	if t.Market > 0 {
		t.Market += uint32(i * idStride)
	}
	if t.Asset > quoteAsset {
		t.Asset += uint32(i * idStride)
	}
	if t.Kind == command.Transfer && t.Recipient() > 0 {
		t.Tick += uint64(i * accountStride) // the recipient
	}
	if t.Account > 0 {
		t.Account += uint64(i * accountStride)
	}
	return t
}

// SetupsBeside returns the setups of flows that run beside each other, one for each. They do not end the import of balances.
func SetupsBeside(flows []*Market) [][]command.Transition {
	setups := make([][]command.Transition, len(flows))
	for i, f := range flows {
		for _, t := range f.Setup() {
			again := i > 0 && t.Kind == command.RegisterAsset && t.Asset == quoteAsset
			if t.Kind != command.EndImport && !again {
				setups[i] = append(setups[i], Beside(i, t))
			}
		}
	}
	return setups
}
