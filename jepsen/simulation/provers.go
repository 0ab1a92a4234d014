package simulation

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

// A proof is a hash of its statement, which the contract TestVerifier checks behind the real SP1 adapter. Pairings
// would cost more CPU time than the rest of a run.

const (
	proverCount = 4
	proofLease  = time.Second
)

var (
	programKey    = [32]byte{31: 1}
	proofSelector = [4]byte{0xa4, 0x59, 0x4c, 0x59} // TestVerifier's
)

// proved reports whether finality needs proofs in a seed.
func proved(seed uint64) bool { return seed%7%3 == 2 }

// proofOf returns the only proof of a statement: the selector, and keccak256(abi.encode("sp1", program, public)).
func proofOf(s proof.Statement) []byte {
	word := func(n int) []byte { return common.LeftPadBytes([]byte{byte(n >> 8), byte(n)}, 32) }
	padded := func(b []byte) []byte { return common.RightPadBytes(b, (len(b)+31)/32*32) }
	return append(proofSelector[:], crypto.Keccak256(
		word(3*32), s.Program[:], word(5*32), word(3), padded([]byte("sp1")), word(len(s.Public)), padded(s.Public))...)
}

// hashVerifier implements manager.Verifier.
type hashVerifier struct{}

// Verify implements manager.Verifier.
func (hashVerifier) Verify(_ proof.System, s proof.Statement, p []byte) error {
	if !bytes.Equal(p, proofOf(s)) {
		return &proof.InvalidError{Err: proof.ErrPairing}
	}
	return nil
}

// prove is one prover's life. It leases batches from the leader until ctx ends.
func (s *simulation) prove(ctx context.Context, id byte) {
	for harness.Sleep(ctx, s.random.upTo(400*time.Millisecond)) {
		leader := s.leader()
		if leader == nil {
			continue
		}
		job, err := leader.manager.Prover.LeaseProof(fmt.Sprint("prover-", id), queue.Worker{id}, 0)
		if err != nil {
			continue
		}
		p := s.proveJob(job)
		if p == nil {
			continue // the lease expires
		}
		switch s.drawFault(30, proverGone, proverLate, proverWrongProof) {
		case proverGone:
			harness.Sleep(ctx, 2*proofLease)
			continue
		case proverLate:
			harness.Sleep(ctx, proofLease+s.random.upTo(proofLease))
		case proverWrongProof:
			p[len(p)-1] ^= 1
		default:
			harness.Sleep(ctx, s.random.upTo(200*time.Millisecond))
		}
		attempt, cancel := context.WithTimeout(ctx, time.Second)
		_, _, _ = leader.manager.Prover.SubmitProof(attempt, job.ID, p) // if it is refused, the batch is leased again
		cancel()
	}
}

// proveJob runs the guest on an input that any replica keeps, and proves the journal. It returns nil without an input.
func (s *simulation) proveJob(job queue.Assignment) []byte {
	key := inputs.Key{Batch: job.Job.Batch, HeaderHash: job.Job.HeaderHash}
	for _, r := range s.replicas {
		input, _, err := r.current().manager.Prover.ProofInput(key)
		if err != nil {
			continue
		}
		result, err := runGuest(input)
		if err != nil || !bytes.Equal(result.Journal.Append(nil), job.Public) {
			s.checks.fail("the input of batch %d at %s does not give the journal to prove (%v)", job.Job.Batch, r.id, err)
			return nil
		}
		p := proofOf(proof.Statement{Program: job.Program, Public: job.Public})
		s.anchors.proofs.Store(job.Job.HeaderHash, bytes.Clone(p))
		return p
	}
	return nil
}
