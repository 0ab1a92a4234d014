package cost

// The work of a transaction depends only on its own bytes and on its batches, so every replica finds the same in a
// recorded intent. The figures of the contract's code are measured at Osaka's prices, and a fork's schedule
// adds what it charges more.

import (
	"bytes"
	"fmt"
	"math/big"
)

const (
	gasZeroByte    = 4
	gasByte        = 16
	blobGasPerBlob = 1 << 17
	gasCommit      = 23_600 // a commit, without its batches
	gasCommitBatch = 30_200 // the header hash stored, its checks, its event
	gasCommitBlob  = 300    // blobhash, and its part of the commitment
	gasCommitFirst = 77_600 // on top for the first commit: it registers the lineage and uses storage slots for the first time
	gasVerify      = 13_400
	gasVerifyBatch = 7_170
	gasVerifyRoot  = 6_000   // contract version 2 stores the verified root
	gasPost        = 5_000   // a part of a checkpoint, without its storage
	noticeSlots    = 4       // that the bulletin fills for a complete checkpoint
	gasChangeSlot  = 5_000   // a write to a storage slot that is in use
	gasFillSlot    = 17_100  // what a new storage slot costs more than a changed one
	gasProof       = 250_000 // a Groth16 proof: four pairings, and the work of its adapter
	gasTailPerWord = 12      // envelopes in the call data: copy, hash and memory
	callPerBatch   = 640     // bytes of call data for a batch's header and reference
)

// Estimate is the gas that a transaction will use.
type Estimate struct{ Gas, BlobGas uint64 }

// Prices of the block that a transaction lands in, in wei per gas. A nil price is 0.
type Prices struct{ BaseFee, Tip, BlobFee *big.Int }

// Wei returns the cost of the estimated transaction at these prices.
func (e Estimate) Wei(p Prices) *big.Int {
	total := new(big.Int)
	add := func(gas uint64, price *big.Int) {
		if price != nil {
			total.Add(total, new(big.Int).Mul(new(big.Int).SetUint64(gas), price))
		}
	}
	add(e.Gas, p.BaseFee)
	add(e.Gas, p.Tip)
	add(e.BlobGas, p.BlobFee)
	return total
}

// Ether writes wei as ether, with nine decimals.
func Ether(wei *big.Int) string {
	gwei := new(big.Int).Div(wei, big.NewInt(1_000_000_000))
	whole, rest := new(big.Int).DivMod(gwei, big.NewInt(1_000_000_000), new(big.Int))
	return fmt.Sprintf("%s.%09d", whole, rest.Uint64())
}

// Work is what decides the gas of a transaction, whatever the prices.
type Work struct {
	zeros, others          uint64 // bytes of call data
	blobs                  uint64
	execution              uint64 // gas of the code at Osaka's prices, storage included
	newSlots, changedSlots uint64
}

func workOf(data []byte, blobs int, execution uint64) Work {
	zeros := uint64(bytes.Count(data, []byte{0}))
	return Work{zeros: zeros, others: uint64(len(data)) - zeros, blobs: uint64(blobs), execution: execution}
}

// CommitWork is the work of a transaction with this call data that commits so many batches and carries so many blobs.
// The call data includes the envelopes behind the call.
func CommitWork(data []byte, batches, blobs int) Work {
	w := workOf(data, blobs, uint64(gasCommit+gasCommitBatch*batches+gasCommitBlob*blobs))
	w.newSlots, w.changedSlots = uint64(batches), 2 // the header hashes; the tip and the root
	// The call data behind headers and references is envelopes, which the contract hashes.
	if tail := len(data) - batches*callPerBatch; tail > 0 {
		w.execution += uint64(tail / 32 * gasTailPerWord)
	}
	return w
}

// FirstCommit returns the work of a commit if it is the contract's first. imported says that the genesis root is not
// zero, so that its slot is in use already.
func (w Work) FirstCommit(imported bool) Work {
	w.execution, w.newSlots, w.changedSlots = w.execution+gasCommitFirst, w.newSlots+4, 0
	if imported {
		w.execution, w.newSlots, w.changedSlots = w.execution-gasFillSlot, w.newSlots-1, 1
	}
	return w
}

// VerifyWork is the work of a transaction with this call data that verifies a batch or a range with each of these
// proofs, on a version of the contract. Proofs for the execution-only adapter are empty.
func VerifyWork(data []byte, proofs [][]byte, contractVersion uint32) Work {
	w := workOf(data, 0, gasVerify)
	w.changedSlots = 1
	if contractVersion >= 2 {
		w.execution, w.changedSlots = w.execution+gasVerifyRoot, 2
	}
	for _, p := range proofs {
		w.execution += gasVerifyBatch
		if len(p) > 0 {
			w.execution += gasProof
		}
	}
	return w
}

// PostWork is the work of a transaction that posts a part of a checkpoint to the bulletin, with this call data and so
// many blobs. The part's index counts from 0.
func PostWork(data []byte, blobs, index, parts int) Work {
	w := workOf(data, blobs, gasPost)
	write := func(fills bool) {
		if fills {
			w.execution, w.newSlots = w.execution+gasChangeSlot+gasFillSlot, w.newSlots+1
		} else {
			w.execution, w.changedSlots = w.execution+gasChangeSlot, w.changedSlots+1
		}
	}
	write(index == 0)   // the number of parts so far
	write(index%4 == 0) // the part's block; four share a slot
	if index == 0 {
		write(true) // the time
	}
	if index == parts-1 {
		write(false) // the number of the rollup's notices
		for range noticeSlots {
			write(true)
		}
	}
	return w
}

// PerMille returns an estimate in thousandths of the amount that a receipt states: 1000 is exact.
func PerMille(estimated, used uint64) uint64 {
	if used == 0 {
		return 0
	}
	return estimated * 1000 / used
}
