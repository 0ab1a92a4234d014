package proof_test

// `make prove-local-key` has made local.proof and local.vk: a Groth16 proof that Holdfast's program executed the range,
// on SP1's unchanged circuit, under a key from gnark's setup.

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/contract"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
)

func keptProof(t *testing.T) proved {
	t.Helper()
	registry, verifier, err := proof.TrustLocalKey("v6.1", kept(t, "local.vk"))
	must(t, err)
	return proved{registry, verifier, programKey(t, rangeProgram), kept(t, "local.proof")}
}

func TestKeptProofFinalizesItsRange(t *testing.T) {
	p := keptProof(t)
	newRollup(t, p.verifier, p.program).finalize(p)
}

// The contract accepts the commit of each of these ranges, so only the proof keeps it from becoming final.
func TestKeptProofProvesNothingElse(t *testing.T) {
	p := keptProof(t)
	r := newRollup(t, p.verifier, p.program)
	first, second := r.batches[0].Header, r.batches[1].Header
	otherRoot, otherWithdrawals, otherFirst := second, second, first
	otherRoot.PostRoot[0] ^= 1
	otherWithdrawals.WithdrawalsRoot[0] ^= 1
	otherFirst.PostRoot[0] ^= 1
	for _, c := range []struct {
		name    string
		headers []batch.Header
	}{
		{"another root", []batch.Header{first, otherRoot}},
		{"another root between the batches", []batch.Header{otherFirst, following(otherFirst, second)}},
		{"other withdrawals", []batch.Header{first, otherWithdrawals}},
		{"a shorter range", []batch.Header{first}},
		{"a longer range", []batch.Header{first, second, following(second, second)}},
	} {
		r.refuses(c.name, p, c.headers...)
	}
	if replicas, l1 := r.verify(p, first, second); replicas != nil || l1 != nil {
		t.Errorf("the proved range: the replicas say %v, and L1 says %v", replicas, l1)
	}

	p.program = programKey(t, rangeProgram-1)
	other := newRollup(t, p.verifier, p.program)
	if other.journal() != r.journal() {
		t.Fatal("the second rollup differs in more than its program")
	}
	other.refuses("another program", p, first, second)
}

// Whoever ran the setup could forge proofs, so no chain accepts the key, and no verifier is deployed for it.
func TestLocalKeyIsRefused(t *testing.T) {
	key := proof.Key{System: proof.SP1, File: kept(t, "local.vk")}
	refused := func(err error) bool { return err != nil && strings.Contains(err.Error(), "which nobody published") }
	for _, chain := range []uint64{0, 1, embedded.DefaultChainID} {
		if _, err := proof.NewRegistry(chain, key); !refused(err) {
			t.Errorf("chain %d: %v", chain, err)
		}
	}
	if _, err := key.OnChain(); !refused(err) {
		t.Errorf("a verifier for L1: %v", err)
	}
}

// following returns a header as the child of another.
func following(parent, h batch.Header) batch.Header {
	h.Number, h.ParentHash, h.PreRoot = parent.Number+1, parent.Hash(), parent.PostRoot
	return h
}

// refuses checks that the pairing check of both verifiers fails for a range, and then reverts the range.
func (r *rollup) refuses(name string, p proved, headers ...batch.Header) {
	r.t.Helper()
	replicas, l1 := r.verify(p, headers...)
	if !errors.Is(replicas, proof.ErrPairing) {
		r.t.Errorf("%s: the replicas say %v", name, replicas)
	}
	if l1 == nil || !strings.Contains(l1.Error(), "L1 verifier refused: ProofInvalid") {
		r.t.Fatalf("%s: L1 says %v", name, l1)
	}
	_, err := r.contract.Send(r.t.Context(), r.signer(guardian), r.contract.RevertOrder(1, nil))
	must(r.t, err)
}

// verify commits a range, and returns the verdicts of the replicas' verifier and of the contract on its proof.
func (r *rollup) verify(p proved, headers ...batch.Header) (replicas, l1 error) {
	r.t.Helper()
	for _, h := range headers {
		ref := contract.DaRef{Provider: uint8(da.ProviderArchive), Commitment: h.PayloadHash}
		data := contract.NewHoldfast().PackCommitBatches(1, [][]byte{h.Append(nil)}, []contract.DaRef{ref})
		_, err := r.contract.Send(r.t.Context(), r.signer(submitter), layer1.Order{Name: "commit", Data: data})
		must(r.t, err)
	}
	last := headers[len(headers)-1]
	data := contract.NewHoldfast2().PackVerifyRange(last.Append(nil), p.proof)
	_, l1 = r.contract.Send(r.t.Context(), r.signer(prover), layer1.Order{Name: "verify", Data: data})
	journal := zkvm.ExpectedRange(headers[0], last, r.at)
	return p.registry.Verify(proof.SP1, proof.Statement{Program: p.program, Public: journal.Append(nil)}, p.proof), l1
}
