package recovery

// Invariant 12: if all replicas are empty and the contract holds a history, they are the remains of an old cluster, not a
// new one. A voter that does not answer may hold transitions that L1 lacks, so the leader waits for it.

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

// Beginner decides how a leader that finds no history begins: with a new one, by a recovery, or not yet.
type Beginner struct {
	Config Config // of that recovery. It needs a logger, and has no contract without an L1.
	// Automatic and AcceptDataLoss are the configuration's keys of these names.
	Automatic, AcceptDataLoss bool
	RealChain                 bool
	// Prepare completes the genesis of a new history for an unused contract, or refuses it.
	Prepare func(context.Context, *command.Genesis) error
}

// Begin implements cluster.Config.Begin. Without an answer of L1, a new history begins only on a development chain, if
// every other voter has said that it is empty and the archive is empty too.
func (b Beginner) Begin(ctx context.Context, of cluster.Beginning) (func(io.Writer) error, error) {
	if len(of.Holding) > 0 { // without asking L1, which may not know that history yet
		return nil, fmt.Errorf("%w that hold a history and must lead: %s", cluster.ErrWaitForVoters, strings.Join(of.Holding, ", "))
	}
	if b.Config.Contract == nil {
		return nil, nil
	}
	seen, err := b.Config.Contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if b.RealChain {
			return nil, WaitForContract(err)
		}
		if err = mayBeginWithoutL1(ctx, of, b.Config.Set.Archive(), err); err == nil {
			b.Config.Logger.Warn("L1 does not answer; every voter and the archive are empty: a new history begins")
		}
		return nil, err
	}
	if seen.State.LastCommitted == 0 && seen.State.LastRoot == ([32]byte{}) { // neither a batch nor an opening book
		return nil, b.Prepare(ctx, of.Genesis)
	}
	if err = b.mayRestore(of, seen.State.LastCommitted); err != nil {
		return nil, err
	}
	b.Config.Logger.Warn("every voter is empty: the state comes back from L1 and DA",
		"l1_batch", seen.State.LastCommitted, "silent", strings.Join(of.Silent, ","))
	return b.restore(ctx, of.Index)
}

func (b Beginner) restore(ctx context.Context, index uint64) (func(io.Writer) error, error) {
	plan, err := PlanNewest(ctx, b.Config, Sources{OnlySealed: true})
	if err != nil {
		return nil, err
	}
	defer plan.Close()
	switch refused := plan.Refusal(); {
	case refused == nil:
	case !refused.Needless:
		return nil, fmt.Errorf("%w, or for a recovery to be safe: %s", cluster.ErrWaitForVoters, refused.Why)
	default:
		return nil, fmt.Errorf("%w: `holdfast recover` has left it in the archive; "+
			"stop all replicas, then start them", cluster.ErrHistoryExists)
	}
	write, err := plan.Restore(ctx, index)
	if err == nil {
		r := plan.Report
		b.Config.Logger.Warn("the state is recovered", "lost", r.Lost.Text, "not_used", r.Refused,
			"decisions_from", r.Decisions.Source, "warnings", strings.Join(r.Decisions.Warnings, "; "))
	}
	return write, err
}

// WaitForContract is the error of a beginning on a real chain whose contract cannot be read.
func WaitForContract(cause error) error {
	return fmt.Errorf("%w and for L1: on a real chain no history begins before the contract is checked: %w",
		cluster.ErrWaitForVoters, cause)
}

// mayBeginWithoutL1 returns nil if a new history may begin while L1 does not answer, and otherwise the reason to wait.
func mayBeginWithoutL1(ctx context.Context, of cluster.Beginning, store *da.Archive, l1Err error) error {
	if len(of.Silent) > 0 {
		return fmt.Errorf("%w that are silent (%s), or for L1 to say whether there is a history: %w",
			cluster.ErrWaitForVoters, strings.Join(of.Silent, ", "), l1Err)
	}
	err := store.Entries(ctx, "", func(e da.Entry) error {
		return fmt.Errorf("the archive is not empty (%s)", e.Name)
	})
	if err != nil {
		return fmt.Errorf("%w and for L1 to say whether there is a history: %w: %w", cluster.ErrWaitForVoters, err, l1Err)
	}
	return nil
}

// mayRestore returns nil if the state may be restored from L1 and DA without an operator, and otherwise the reason why not.
func (b Beginner) mayRestore(of cluster.Beginning, batch uint64) error {
	switch {
	case !b.Automatic:
		return fmt.Errorf("%w: the contract holds batch %d (0 is the book that it was created with); start the replicas "+
			"that hold the history, or stop all and run `holdfast recover --config FILE`, or set recovery.automatic: true",
			cluster.ErrHistoryExists, batch)
	case len(of.Silent) > 0 && !b.AcceptDataLoss:
		return fmt.Errorf("%w that are silent and may hold transitions that L1 lacks: %s; if they are lost for good, set recovery.accept_data_loss: true",
			cluster.ErrWaitForVoters, strings.Join(of.Silent, ", "))
	}
	return nil
}
