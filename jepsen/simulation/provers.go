package simulation

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
	rpcclient "github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// The product's workers make development proofs, which the leader and the contract verify by their pairings.

const (
	proverCount = 4
	proofLease  = time.Second
)

var errOutOfMemory = errors.New("out of memory")

// provedRange names the batches that a proof is of.
type provedRange struct {
	first uint64
	last  cursor.Hash
}

// prove runs the workers until ctx ends.
func (s *simulation) prove(ctx context.Context) error {
	var workers errgroup.Group
	for id := range proverCount {
		w := &worker{Client: s.api, sim: s}
		workers.Go(func() error {
			_, err := prover.Run(ctx, w, prover.Config{Name: fmt.Sprint("prover-", id), Parallel: 1, Prover: w, Ranges: true})
			return err
		})
	}
	return workers.Wait()
}

// worker is a faulty prover, and its way to the queue.
type worker struct {
	*rpcclient.Client
	sim    *simulation
	paused sync.RWMutex // locked while its machine stands still
}

// ExtendLease implements prover.Queue.
func (w *worker) ExtendLease(ctx context.Context, lease *pb.ProofLease) (*pb.ExtendLeaseResponse, error) {
	w.paused.RLock()
	defer w.paused.RUnlock()
	return w.Client.ExtendLease(ctx, lease)
}

// Prove implements prover.Prover.
func (w *worker) Prove(ctx context.Context, job prover.Job) ([]byte, error) {
	s, first := w.sim, cmp.Or(job.First, job.Batch)
	if job.Batch-first >= 2 && s.drawFault(70, proverCrash) != noFault {
		return nil, errOutOfMemory
	}
	p, err := prover.Development{}.Prove(context.WithoutCancel(ctx), job)
	if err != nil {
		s.checks.fail("the input of batches %d to %d does not give the journal to prove: %w", first, job.Batch, err)
		return nil, err
	}
	s.anchors.proofs.Store(string(p), provedRange{first, job.HeaderHash})
	switch fault := s.drawFault(30, proverGone, proverLate, proverWrongProof); fault {
	case proverGone, proverLate:
		w.paused.Lock()
		defer w.paused.Unlock()
		if time.Sleep(proofLease + s.random.upTo(proofLease)); fault == proverGone {
			return nil, errLost
		}
	case proverWrongProof:
		p[len(p)-1] ^= 1
	default:
		harness.Sleep(ctx, s.random.upTo(200*time.Millisecond))
	}
	return p, nil
}
