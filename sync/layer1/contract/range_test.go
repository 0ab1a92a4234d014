package contract_test

import (
	"math/big"
	"testing"

	"github.com/ethereum/go-ethereum/core/types"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// rangeJournal is what the program writes for a range.
func (w *world) rangeJournal(first, last batch.Header, edits ...func(*guest.RangeJournal)) []byte {
	j := guest.RangeJournal{
		ParentHash: first.ParentHash, LastHash: last.Hash(),
		ChainID: chainID, Contract: w.address, ProgramVersion: last.ProgramVersion,
	}
	for _, edit := range edits {
		edit(&j)
	}
	return j.Append(nil)
}

// Only the proof of exactly the unverified batches up to a header verifies them, for the same gas whatever their number.
func TestVerifyRange(t *testing.T) {
	w := newWorld(t, 2, 0)
	sp1 := w.adapters(w.fixture("TestVerifier").address)["SP1"]
	w.do(w.owner, calls.ScheduleVerifierOrder(programVersion, sp1.address).Data)
	w.do(w.owner, calls.RetireVerifierOrder(programVersion, w.verifier).Data)
	hs := w.tip.run(45, 1)
	w.commit(hs...)
	verify := func(first, last int) []byte {
		return w.packVerifyRange(hs[last-1], sp1.prove(w.rangeJournal(hs[first-1], hs[last-1])))
	}
	w.do(w.prover, verify(1, 2)) // from the genesis
	for name, journal := range map[string][]byte{
		"with a gap":          w.rangeJournal(hs[3], hs[4]),
		"that overlaps":       w.rangeJournal(hs[1], hs[4]),
		"that ends earlier":   w.rangeJournal(hs[2], hs[3]),
		"of the last alone":   w.journal(hs[4]),
		"of another chain":    w.rangeJournal(hs[2], hs[4], func(j *guest.RangeJournal) { j.ChainID++ }),
		"of another contract": w.rangeJournal(hs[2], hs[4], func(j *guest.RangeJournal) { j.Contract[0]++ }),
		"of another version":  w.rangeJournal(hs[2], hs[4], func(j *guest.RangeJournal) { j.ProgramVersion++ }),
	} {
		data := w.packVerifyRange(hs[4], sp1.prove(journal))
		if w.transact(w.prover, &w.address, data, sent{}).Status == types.ReceiptStatusSuccessful {
			t.Fatalf("a proof %s is taken", name)
		}
	}
	altered, uncommitted := hs[4], w.tip.run(1, 2)[0]
	altered.PostRoot[0]++
	w.refuse("by another role", w.submitter, verify(3, 5), &contract.HoldfastNotProver{Caller: addr(w.submitter)})
	w.refuse("again", w.prover, verify(1, 2), &contract.HoldfastAlreadyVerified{Number: 2, LastVerified: 2})
	w.refuse("uncommitted", w.prover, w.packVerifyRange(uncommitted, nil),
		&contract.HoldfastNotCommitted{Number: 46, LastCommitted: 45})
	w.refuse("altered", w.prover, w.packVerifyRange(altered, nil),
		&contract.HoldfastHeaderMismatch{Number: 5, Expected: hs[4].Hash(), Given: altered.Hash()})
	w.refuse("no header", w.prover, w.added.PackVerifyRange([]byte{1}, nil), &contract.HoldfastHeaderLength{Length: big.NewInt(1)})
	w.do(w.guardian, w.binding.PackPause())
	w.refuse("in a pause", w.prover, verify(3, 5), &contract.HoldfastIsPaused{})
	w.do(w.owner, w.binding.PackUnpause())

	short, long := w.do(w.prover, verify(3, 5)), w.do(w.prover, verify(6, 45))
	if max(short.GasUsed, long.GasUsed)-min(short.GasUsed, long.GasUsed) > 200 { // zero bytes are cheaper
		t.Errorf("%d gas for 3 batches, %d for 40", short.GasUsed, long.GasUsed)
	}
	e := events(long, w.added.UnpackRangeVerifiedEvent)[0]
	if len(long.Logs) != 1 || e.First != 6 || e.Last != 45 || e.PostRoot != hs[44].PostRoot || e.HeaderHash != hs[44].Hash() ||
		w.inspect(0).State.LastVerified != 45 {
		t.Errorf("event %+v of %d, state %+v", e, len(long.Logs), w.inspect(0).State)
	}
}
