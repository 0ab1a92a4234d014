package simulation

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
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

// ranged reports whether one proof covers a range of batches in a seed. Commits then wait for more batches too.
func ranged(seed uint64) bool {
	return proved(seed) && programOf(seed) == state.Version2 && seed%4 != 3
}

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
		request := queue.Request{Prover: fmt.Sprint("prover-", id), Worker: queue.Worker{id}, Ranges: true}
		job, err := leader.manager.Prover.AssignProof(request)
		if err != nil {
			continue
		}
		p := s.proveJob(job)
		if p == nil {
			continue // the lease expires
		}
		if job.Job.Batches() > 2 && s.drawFault(70, proverCrash) != noFault {
			_ = leader.manager.Prover.FailProofLease(job.ID, "out of memory") // or the lease has ended already
			continue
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

// proveJob runs the guest on inputs that any replica keeps, and proves the journal. It returns nil without the inputs.
func (s *simulation) proveJob(job queue.Assignment) []byte {
	for _, r := range s.replicas {
		input, ok := r.current().jobInput(job.Job)
		if !ok {
			continue
		}
		output, err := guest.Run(input, guest.Host{})
		if err != nil || !bytes.HasPrefix(output, job.Public) {
			s.checks.fail("the input of %+v at %s does not give the journal to prove (%v)", job.Job, r.id, err)
			return nil
		}
		p := proofOf(proof.Statement{Program: job.Program, Public: job.Public})
		s.anchors.proofs.Store(string(p), provedRange{job.Job.First, job.Job.HeaderHash})
		return p
	}
	return nil
}

// provedRange names the batches that a proof is of.
type provedRange struct {
	first uint64
	last  cursor.Hash
}

// jobInput returns the guest's input for a job, if this process has the input of each batch.
func (p *process) jobInput(job queue.Job) ([]byte, bool) {
	cur := p.machine.Cursor()
	if last, _ := cur.Batch(job.Batch); last.HeaderHash != job.HeaderHash {
		return nil, false
	}
	whole := guest.AppendRangePrefix(nil, uint32(job.Batches()))
	for n := job.First; n <= job.Batch; n++ {
		record, _ := cur.Batch(n)
		input, _, err := p.manager.Prover.ProofInput(inputs.Key{Batch: n, HeaderHash: record.HeaderHash})
		if err != nil || job.Batches() == 1 {
			return input, err == nil
		}
		whole = guest.AppendRangeBatch(whole, input)
	}
	return whole, true
}
