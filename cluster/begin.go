package cluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A leader without a history begins one only if it finds none elsewhere. Empty replicas
// may be all that is left of a cluster. They may also be a majority of a cluster whose
// other replicas are silent.

var (
	// ErrHistoryExists says that a new history would coexist with an old one.
	ErrHistoryExists = errors.New("cluster: there is a history that these replicas do not hold")
	// ErrUnsafeBeginning says that the deployment must be corrected before it gets a history.
	ErrUnsafeBeginning = errors.New("cluster: no history begins")
	// ErrWaitForVoters says that the leader begins no history before more voters have
	// answered.
	ErrWaitForVoters = errors.New("cluster: waiting for voters")
)

// Beginning is what a leader without a history knows of the other voters.
type Beginning struct {
	Index   uint64   // that the leader's state machine has applied
	Empty   []string // voters that answered and hold no history either
	Holding []string // voters that hold a history, of some lineage
	Silent  []string // voters that have not answered within five seconds
	// Genesis is that of a new history. Config.Begin may change it.
	Genesis *command.Genesis
}

// beginInterval is how often a leader that waits looks at the voters.
const beginInterval = time.Second

// begin asks Config.Begin whether a new history may begin here. It reports whether an old
// one was restored instead. ErrHistoryExists and ErrUnsafeBeginning exit the process, because
// only an operator can decide how to continue.
func (ls *leadership) begin(ctx context.Context, genesis *command.Genesis) (restored bool, err error) {
	if ls.cfg.Begin == nil {
		return false, nil
	}
	said := ""
	for {
		write, err := ls.cfg.Begin(ctx, ls.beginning(genesis))
		switch {
		case errors.Is(err, ErrWaitForVoters):
			if said != err.Error() {
				said = err.Error()
				ls.logger.WarnContext(ctx, "no history is begun yet", slog.Any("error", err))
			}
			task.Sleep(ctx, beginInterval)
			if ctx.Err() != nil {
				return false, context.Cause(ctx)
			}
			if ls.machine.Position().Lineage != ([16]byte{}) {
				return true, nil // a history arrived through the log meanwhile
			}
			continue
		case errors.Is(err, ErrHistoryExists), errors.Is(err, ErrUnsafeBeginning):
			ls.fatal(err)
			return false, err
		case err != nil:
			return false, err
		case write == nil:
			return false, nil
		}
		return true, ls.restore(ctx, write)
	}
}

func (ls *leadership) beginning(genesis *command.Genesis) Beginning {
	b := Beginning{Index: ls.machine.AppliedIndex(), Genesis: genesis}
	for _, id := range ls.raft.Voters() {
		if id == ls.cfg.NodeID {
			continue
		}
		heard, ok := ls.peers.Recent(id)
		switch {
		case !ok:
			b.Silent = append(b.Silent, id)
		case !bytes.Equal(heard.GetLineage(), make([]byte, len(heard.GetLineage()))):
			b.Holding = append(b.Holding, id)
		default:
			b.Empty = append(b.Empty, id)
		}
	}
	return b
}

// restore replaces the state of the whole group by a recovered one: Raft installs it on
// every replica.
func (ls *leadership) restore(ctx context.Context, write func(io.Writer) error) (err error) {
	f, err := os.CreateTemp(ls.cfg.DataDir, "recovered.*"+durable.Suffix)
	if err != nil {
		return fmt.Errorf("cluster: restore: %w", err)
	}
	defer func() { err = errors.Join(err, f.Close(), os.Remove(f.Name())) }()
	if err = write(f); err != nil {
		return fmt.Errorf("cluster: restore: %w", err)
	}
	size, err := f.Seek(0, io.SeekCurrent)
	if err == nil {
		_, err = f.Seek(0, io.SeekStart)
	}
	if err != nil {
		return fmt.Errorf("cluster: restore: %w", err)
	}
	if err = ls.raft.Restore(f, size); err != nil {
		return fmt.Errorf("cluster: restore: %w", err)
	}
	ls.logger.InfoContext(ctx, "a recovered history was restored", slog.Int64("bytes", size))
	return nil
}
