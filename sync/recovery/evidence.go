package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
)

// Evidence is an old node's data directory. It is opened under its lock, read, and never changed.

// Held describes the last state that a node's directory holds.
type Held struct {
	Node     string
	Lineage  [16]byte
	Index    uint64 // newest record of its log
	Term     uint64
	Known    uint64 // highest index that the node knew to be committed
	Batch    uint64 // newest sealed batch, once the whole log is applied
	Sequence uint64 // newest accepted transition
	ClockMs  int64  // of the log

	entryTerm uint64 // of the newest record; Term is higher after an election that brought it no entry
}

// ReadEvidence returns the last state of the node with this data directory. It applies the whole log, including entries that may
// never have been committed.
func ReadEvidence(ctx context.Context, dir string, config fsm.Config) (Held, error) {
	machine, held, err := loadNode(ctx, dir, config)
	if machine != nil {
		machine.Close()
	}
	return held, err
}

// loadNode restores the newest snapshot of a directory that can be restored and applies the log behind it.
func loadNode(ctx context.Context, dir string, config fsm.Config) (_ *fsm.Machine, _ Held, err error) {
	o, err := storage.OpenOffline(dir)
	if err != nil {
		return nil, Held{}, err
	}
	defer func() { err = errors.Join(err, o.Close()) }()
	first, last, err := o.Range()
	if err != nil {
		return nil, Held{}, err
	}
	machine, snapshot, err := restoreNewest(o, config, first)
	if err != nil {
		return nil, Held{}, err
	}
	at, term := snapshot.Index, snapshot.Term
	for index := at + 1; index <= last; index++ {
		if ctx.Err() != nil {
			machine.Close()
			return nil, Held{}, fmt.Errorf("read the log: %w", context.Cause(ctx))
		}
		record, err := o.Salvage(index)
		if err != nil {
			machine.Close()
			return nil, Held{}, err
		}
		if term = record.Term; record.Type != raft.LogCommand {
			continue
		}
		if machine.Apply(record); machine.Fatal() != nil {
			machine.Close()
			return nil, Held{}, fmt.Errorf("%w: record %d: %w", archive.ErrDamaged, index, machine.Fatal())
		}
	}
	vote, s := o.Vote(), machine.Status()
	return machine, Held{
		Node: o.NodeID, Lineage: s.Lineage, Index: max(at, last), Term: vote.Term, Known: vote.Committed,
		Batch: s.Batch, Sequence: s.Heads.Applied, ClockMs: s.ClockMs, entryTerm: term,
	}, nil
}

// restoreNewest restores the newest intact snapshot that the log continues, and returns its position.
func restoreNewest(o *storage.Offline, config fsm.Config, first uint64) (*fsm.Machine, *raft.SnapshotMeta, error) {
	list, err := o.Snapshots()
	if err != nil {
		return nil, nil, err
	}
	var failed error
	for i, meta := range list {
		if i > 0 && (first == 0 || first > meta.Index+1) {
			break // entries between this snapshot and the log are missing
		}
		machine := fsm.New(config)
		if err := restoreOne(o, meta.ID, machine); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%w: snapshot %s: %w", archive.ErrDamaged, meta.ID, err))
			continue
		}
		return machine, meta, nil
	}
	if failed != nil {
		return nil, nil, failed
	}
	if first > 1 {
		return nil, nil, fmt.Errorf("%w: the log begins at %d and there is no snapshot", archive.ErrDamaged, first)
	}
	return fsm.New(config), &raft.SnapshotMeta{}, nil
}

func restoreOne(o *storage.Offline, id string, machine *fsm.Machine) error {
	_, content, err := o.Open(id)
	if err != nil {
		return err
	}
	return machine.Restore(io.NopCloser(content))
}
