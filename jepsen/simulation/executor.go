package simulation

import (
	"context"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// executionTimeout is the manager's ExecutionPatience. It abandons an execution after six times as long.
const executionTimeout = 250 * time.Millisecond

// executor runs the real guest natively, instead of as WebAssembly in a child process. It implements manager.Executor.
type executor struct{ *process }

// Execute implements manager.Executor.
func (x executor) Execute(ctx context.Context, input []byte) (*zkvm.Result, error) {
	s := x.sim
	takes := s.random.upTo(100 * time.Millisecond)
	fault := s.drawFault(24, executorCrash, executorHang, executorLate, executorWrongRoot)
	switch fault {
	case executorCrash:
		return nil, zkvm.ErrCrashed
	case executorHang:
		takes = runLimit
	case executorLate:
		takes = s.random.upTo(8 * executionTimeout)
	default:
	}
	if err := x.wait(ctx, takes); err != nil {
		return nil, err
	}
	result, err := runGuest(input)
	if err != nil {
		s.checks.fail("invariant 4: the guest refuses a batch of %s: %w", x.replica.id, err)
		return nil, err
	}
	hash := result.Journal.HeaderHash
	wrong := s.day.wrongExecutor.Load()
	if wrong || fault == executorWrongRoot {
		if _, again := s.anchors.misstated.LoadOrStore(hash, nil); wrong || !again { // a second time halts anchoring
			result.Journal.PostRoot[0] ^= 1
			return result, nil
		}
	}
	s.anchors.executed.Store(hash, nil)
	return result, nil
}

func runGuest(input []byte) (*zkvm.Result, error) {
	output, err := guest.Run(input, guest.Host{})
	if err != nil {
		return nil, err
	}
	journal, err := guest.DecodeJournal(output[:guest.JournalSize])
	return &zkvm.Result{Journal: journal, Diff: output[guest.JournalSize:]}, err
}
