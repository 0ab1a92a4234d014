package manager

// What must hold here: a statement names the hash of the header that was executed, and a result that differs leaves evidence.

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/evidence"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

// maxExecutions is how many batches are being executed at a time, by all replicas together.
const maxExecutions = 4

var (
	errPaused      = errors.New("manager: this replica's executor is paused")
	errOtherHeader = errors.New("manager: this replica sealed another header under that number")
)

// Evidence keeps the files by which a mismatch can be investigated: *evidence.Store.
type Evidence interface {
	// Write returns the name of the file.
	Write(m *evidence.Mismatch) (name string, err error)
}

// Executions executes batches on this replica, whichever replica asks for it.
type Executions struct {
	*replica
	prover   *Prover   // nil where finality needs no proofs
	attempts *attempts // the executions that failed here
}

// Execute executes a batch on this replica and states the result. The leader calls it on other replicas
// (cluster.Node.ServeExecutions). A result that differs from the batch that this replica sealed is a statement with a detail,
// and no error. An error says that there is no statement.
func (e *Executions) Execute(ctx context.Context, n uint64, sealed [32]byte) (cluster.Execution, error) {
	if e.config.ExecutorPaused || e.config.SealOnly {
		return cluster.Execution{}, errPaused
	}
	key := inputs.Key{Batch: n, HeaderHash: sealed}
	if err := e.prover.roomFor(key); err != nil {
		return cluster.Execution{}, err
	}
	end, err := e.attempts.begin(ctx, key)
	if err != nil {
		return cluster.Execution{}, err
	}
	stated, err := e.execute(ctx, key)
	end(err)
	return stated, err
}

// execute executes a batch that has its turn.
func (e *Executions) execute(ctx context.Context, key inputs.Key) (cluster.Execution, error) {
	n, sealed := key.Batch, key.HeaderHash
	task, err := zkvm.Prepare(e.parts.Machine, n, e.deployment())
	if err != nil {
		return cluster.Execution{}, err
	}
	if task.Header.Hash() != sealed {
		return cluster.Execution{}, fmt.Errorf("%w: batch %d", errOtherHeader, n)
	}
	if err = e.prover.keepExecuted(key, task.Input); err != nil {
		return cluster.Execution{}, err
	}
	stated := cluster.Execution{Node: e.config.NodeID, Batch: n, Sealed: sealed}
	result, err := e.parts.Executor.Execute(ctx, task.Input)
	err = task.Judge(result, err)
	divergence, diverged := errors.AsType[*zkvm.DivergenceError](err)
	refusal, refused := errors.AsType[*zkvm.RefusalError](err)
	switch {
	case refused:
		stated.Detail = refusal.Error()
	case diverged:
		stated.Detail = divergence.Detail()
	case err != nil:
		return cluster.Execution{}, err
	}
	if !refused {
		stated.Root, stated.HeaderHash, stated.JournalHash = result.Journal.PostRoot, result.Journal.HeaderHash, result.Journal.Hash()
	}
	if err != nil {
		stated.Detail = e.keepEvidence(ctx, task, result, refusal, stated.Detail)
	}
	return stated, nil
}

// keepEvidence writes the evidence of a mismatch to a file, and returns the detail with the file's name.
func (e *Executions) keepEvidence(ctx context.Context, task *zkvm.Task, result *zkvm.Result, refusal *zkvm.RefusalError, detail string) string {
	e.log.ErrorContext(ctx, "the zkVM result differs from the sealed batch", slog.Uint64("batch", task.Header.Number), slog.String("detail", detail))
	if e.parts.Evidence == nil {
		return clip(detail, cursor.MaxDetail)
	}
	name, err := e.parts.Evidence.Write(evidence.Of(task, result, refusal, e.config.NodeID, time.Now().UnixMilli()))
	if err != nil {
		e.log.ErrorContext(ctx, "evidence of a mismatch not kept", slog.Uint64("batch", task.Header.Number), slog.Any("error", err))
		return clip(detail, cursor.MaxDetail)
	}
	suffix := "; evidence: " + name
	return clip(detail, cursor.MaxDetail-len(suffix)) + suffix
}
