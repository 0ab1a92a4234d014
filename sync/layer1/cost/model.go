package cost

import "cmp"

// Fork names a schedule of gas prices on L1.
type Fork uint8

// The schedules that this package knows. Receipts correct the estimates for any other.
const (
	Amsterdam Fork = iota
	Osaka          // and the forks since Prague
)

// schedule has the prices that differ between forks, in gas.
type schedule struct {
	transaction          uint64 // a call without value
	floorZero, floorByte uint64 // the least price of a byte of call data
	newSlot, changedSlot uint64 // what a write to storage costs more than under Osaka
}

func (f Fork) schedule() schedule {
	if f == Amsterdam { // EIP-2780, EIP-7976, EIP-8037 and EIP-8038
		return schedule{transaction: 15_000, floorZero: 64, floorByte: 64, newSlot: 87_920, changedSlot: 7_100}
	}
	return schedule{transaction: 21_000, floorZero: 10, floorByte: 40} // EIP-7623
}

// Model prices the work of one kind of transaction: by its fork's schedule, corrected by the receipts that it has
// seen. The zero value has Amsterdam's prices.
type Model struct {
	fork Fork
	// A transaction pays for its execution or the floor price of its call data, whichever is more. The two change
	// independently, so each has a correction, in thousandths; 0 means none.
	corrections [2]uint64
}

// Under returns the model for a fork. What was learned under another one is dropped.
func (m Model) Under(fork Fork) Model {
	if m.fork != fork {
		return Model{fork: fork}
	}
	return m
}

// Estimate returns the gas of a transaction with this work.
func (m Model) Estimate(w Work) Estimate {
	_, _, gas := m.decisive(w)
	return Estimate{Gas: gas, BlobGas: w.blobs * blobGasPerBlob}
}

// Learned returns the model after a receipt. An error of more than a tenth means other prices, and is corrected at
// once. A smaller one may be the transaction's own, and is corrected by half.
func (m Model) Learned(w Work, used uint64) Model {
	term, scheduled, gas := m.decisive(w)
	if ratio := PerMille(gas, used); ratio >= 900 && ratio <= 1100 {
		used = (used + gas) / 2
	}
	m.corrections[term] = PerMille(used, scheduled)
	return m
}

// decisive returns which of the two prices decides by the schedule, its gas, and its corrected gas.
func (m Model) decisive(w Work) (term int, scheduled, corrected uint64) {
	s := m.fork.schedule()
	scheduled = gasZeroByte*w.zeros + gasByte*w.others + w.execution + s.newSlot*w.newSlots + s.changedSlot*w.changedSlots
	if floor := s.floorZero*w.zeros + s.floorByte*w.others; floor > scheduled {
		term, scheduled = 1, floor
	}
	scheduled += s.transaction
	return term, scheduled, scheduled * cmp.Or(m.corrections[term], 1000) / 1000
}
