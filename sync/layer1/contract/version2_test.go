package contract_test

import (
	"math"
	"testing"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
)

// Version 2 refuses terms under which an honest exchange would freeze, or fees could not be paid.
func TestTermsAreChecked(t *testing.T) {
	w := newWorld(t, 2, 0)
	w.refuseCreation("no treasury", func(c *creation) { c.options.Treasury = common.Address{} }, &contract.HoldfastZeroAddress{})
	w.refuseCreation("no deadline", func(c *creation) { c.options.ExitDeadline = 0 }, &contract.Holdfast2DeadlineZero{})
	w.refuseCreation("program 1", func(c *creation) { c.program = 1 }, &contract.Holdfast2ProgramTooOld{Version: 1})
	w.refuse("program 1 later", w.owner, w.binding.PackScheduleProgram(1, w.verifier), &contract.Holdfast2ProgramTooOld{Version: 1})
}

// A second pause does not hold a withdrawal again, but holds one that was verified since in full.
func TestPauseHoldsAClaimOnce(t *testing.T) {
	w := newWorld(t, 2, 0)
	w.listTokens()
	w.depositETH(w.stranger, addr(w.stranger), ether(1))
	old := []batch.Withdrawal{{Index: 0, Asset: assetETH, Address: [20]byte{1}, Amount: 5}}
	fresh := []batch.Withdrawal{{Index: 1, Asset: assetETH, Address: [20]byte{1}, Amount: 5}}
	first := w.withdraw(old)
	w.do(w.guardian, w.binding.PackPause())
	w.later(6 * day)
	w.refuse("in its first pause", w.stranger, w.packClaim(first, old, 0), &contract.HoldfastIsPaused{})
	w.do(w.owner, w.binding.PackUnpause())
	second := w.withdraw(fresh)
	w.do(w.guardian, w.binding.PackPause())
	w.later(2 * day)
	w.claim(w.stranger, first, old, 0)
	w.later(4 * day)
	w.refuse("verified between the pauses", w.stranger, w.packClaim(second, fresh, 0), &contract.HoldfastIsPaused{})
	w.later(day + time.Minute)
	w.claim(w.stranger, second, fresh, 0)
}

// The highest epoch that a stolen key can set has a successor, and a new submitter may use any epoch: its old one, or one
// that has followed the thief's.
func TestEpochAlwaysHasASuccessor(t *testing.T) {
	w := newWorld(t, 2, 0)
	h := w.tip.run(1, 1)[0]
	refusal, ok := w.try(w.submitter, w.binding.PackCommitBatches(math.MaxUint64, packed(h), archived(h))).(*contract.Holdfast2EpochTooHigh)
	if !ok {
		t.Fatal("the highest epoch is taken")
	}
	for _, w.epoch = range []uint64{refusal.Limit, refusal.Limit + 1} {
		w.commit(w.tip.run(1, 1)...)
	}
	w.do(w.owner, w.binding.PackSetRoles(addr(w.submitter), addr(w.prover), addr(w.owner)))
	if got := w.inspect(0).State.Epoch; got != w.epoch {
		t.Errorf("another guardian changed the epoch to %d", got)
	}
	w.submitter = w.stranger
	w.do(w.owner, w.binding.PackSetRoles(addr(w.submitter), addr(w.prover), addr(w.owner)))
	for _, w.epoch = range []uint64{epoch, refusal.Limit + 2} {
		w.commit(w.tip.run(1, 1)...)
	}
}

// In rollup mode the contract takes only batches whose data the transaction carries.
func TestRollupMode(t *testing.T) {
	w := newWorld(t, 2, 0, func(c *creation) { c.options.Rollup = true })
	h := w.tip.next(1)
	commit := func(ref contract.DaRef) []byte {
		return w.binding.PackCommitBatches(epoch, packed(h), []contract.DaRef{ref})
	}
	for _, provider := range []uint8{1, 4} {
		w.refuse("off chain", w.submitter, commit(contract.DaRef{Provider: provider}), &contract.HoldfastProviderUnsupported{Number: 1, Provider: provider})
	}
	hashes := []common.Hash{{1, 1}}
	if err := w.try(w.submitter, commit(blobRef(0, 1, hashes)), sent{hashes: hashes}); err != nil || !w.terms().Rollup {
		t.Errorf("a blob: %v", err)
	}
	envelope := []byte("header...data")
	ref := contract.DaRef{Provider: 3, Size: 4, Extra: []byte{0, 0, 0, 13}, Commitment: crypto.Keccak256Hash(envelope)}
	w.do(w.submitter, append(commit(ref), envelope...))
}

// A spare verifies what the first adapter refuses, but only after the delay and until it is retired.
func TestSpareVerifiers(t *testing.T) {
	w := newWorld(t, 2, 1000)
	all := w.adapters(w.fixture("TestVerifier").address)
	sp1, zero := all["SP1"], all["RISC Zero"]
	schedule := func(a common.Address) []byte { return calls.ScheduleVerifierOrder(programVersion, a).Data }
	retire := func(a common.Address) []byte { return calls.RetireVerifierOrder(programVersion, a).Data }
	verifies := func(want bool, prove func([]byte) []byte) {
		t.Helper()
		h := w.headers[w.inspect(0).State.LastVerified]
		data := w.binding.PackVerifyBatches(h.Number, packed(h), [][]byte{prove(w.journal(h))})
		if got := w.transact(w.prover, &w.address, data, sent{}).Status == 1; got != want {
			t.Errorf("batch %d verified: %t", h.Number, got)
		}
	}
	none := func([]byte) []byte { return nil }
	w.commit(w.tip.run(5, 1)...)
	w.refuse("scheduled by another role", w.guardian, schedule(sp1.address), &contract.HoldfastNotOwner{Caller: addr(w.guardian)})
	w.refuse("retired by another role", w.guardian, retire(w.verifier), &contract.HoldfastNotOwner{Caller: addr(w.guardian)})
	w.refuse("no code", w.owner, schedule(treasury), &contract.HoldfastNotAVerifier{Verifier: treasury})
	w.refuse("no version", w.owner, w.added.PackScheduleVerifier(8, sp1.address), &contract.HoldfastProgramUnknown{Version: 8})
	w.refuse("twice", w.owner, schedule(w.verifier), &contract.Holdfast2VerifierExists{Version: programVersion, Verifier: w.verifier})
	w.refuse("an empty place", w.owner, retire(common.Address{}), &contract.Holdfast2VerifierUnknown{Version: programVersion})
	w.do(w.owner, schedule(sp1.address))
	verifies(false, sp1.prove)
	w.later(1001 * time.Second)
	w.do(w.owner, schedule(zero.address))
	w.do(w.owner, schedule(w.address))
	w.refuse("a fifth", w.owner, schedule(w.fixture("TestVerifier").address), &contract.Holdfast2TooManyVerifiers{Version: programVersion})
	w.do(w.owner, retire(w.address))
	verifies(true, sp1.prove)
	verifies(true, none)
	w.do(w.owner, retire(w.verifier))
	verifies(false, none)
	verifies(true, sp1.prove)
	w.do(w.owner, retire(sp1.address))
	verifies(false, sp1.prove)
	verifies(false, zero.prove) // to be the first does not shorten its delay
	w.later(1001 * time.Second)
	verifies(true, zero.prove)

	w.do(w.owner, schedule(sp1.address))
	w.later(1001 * time.Second)
	w.do(w.owner, w.binding.PackRetireProgram(programVersion))
	verifies(false, sp1.prove)
	w.refuse("revived by its spare", w.owner, retire(zero.address), &contract.HoldfastProgramUnknown{Version: programVersion})

	w.do(w.owner, w.binding.PackScheduleProgram(8, w.verifier))
	if len(events(w.do(w.owner, w.added.PackRetireVerifier(8, w.verifier)), w.binding.UnpackProgramRetiredEvent)) != 1 {
		t.Error("a version outlives its only adapter")
	}
}
