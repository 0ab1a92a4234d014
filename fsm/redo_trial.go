package fsm

import (
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A trial runs the code of a rollback or a redo on a copy of the state, outside the lock. So a dry run shows what the
// command would do, and changes nothing.

// TryRollback returns what a rollback to a batch would remove now. Its record has no number, time or reason.
func (m *Machine) TryRollback(to uint64) (Reverted, error) {
	var out Reverted
	var removed []removal
	var kept sealedBatches
	var from keptVersion
	var budget int
	err := m.Read(func(reader *Reader) (refusal error) {
		r := reader.r
		heads := r.cursor.Heads()
		if to > heads.Sealed {
			return fmt.Errorf("batch %d of %d: %w", to, heads.Sealed, ErrUnknownBatch)
		}
		from, refusal = r.rewindsFrom(to)
		out.Record = cursor.RollbackRecord{To: to, From: heads.Sealed, AppliedTo: heads.Applied, AppliedFrom: heads.Applied}
		removed, kept, budget = r.removedBatches(0, to, new(batch.Encoder)), r.sealed, r.receiptBudget()
		return refusal
	})
	if err != nil || len(removed) == 0 {
		return out, err
	}
	store, err := m.copyState(from)
	for n := from.batch + 1; n <= to && err == nil; n++ {
		err = replayPayload(store, kept[n-kept[0].Header.Number])
	}
	if err == nil {
		err = describeRemoved(store, removed, budget)
	}
	out.Record.AppliedTo = removed[0].FirstSequence - 1
	for _, b := range removed {
		out.Batches = append(out.Batches, b.RevertedBatch)
	}
	return out, err
}

// copyState loads a kept version into a store of its own.
func (m *Machine) copyState(v keptVersion) (*state.Native, error) {
	view, err := m.View(v.batch)
	if err != nil {
		return nil, err
	}
	defer view.Close()
	if view.Root() != v.root { // a rollback has replaced it
		return nil, fmt.Errorf("version of batch %d: %w", v.batch, ErrVersionReleased)
	}
	return state.LoadNative(m.config.Seed, view)
}

// RedoTrial is a redo that can be run on a copy of the state.
type RedoTrial struct {
	Batches []*RevertedBatch // that wait, in order
	Cursor  *cursor.Cursor   // as of the copy
	copy    *replica
}

// TryRedo prepares a trial of the redo with these exceptions. It refuses as the command would, but does not ask whether
// a removed batch can still return to L1.
func (m *Machine) TryRedo(except command.Exceptions) (*RedoTrial, error) {
	trial := &RedoTrial{}
	var unsealed []command.Transition
	err := m.Read(func(reader *Reader) error {
		r := reader.r
		for _, id := range r.redo.batches {
			trial.Batches = append(trial.Batches, r.reverted[r.reverted.place(id)])
		}
		trial.Cursor, unsealed = reader.Cursor(), reader.Unsealed()
		trial.copy = &replica{
			config: r.config, clockMs: r.clockMs, genesis: r.genesis, minVersion: r.minVersion, activations: r.activations,
			reverted: r.reverted, redo: r.redo, versions: versionSet{kept: []keptVersion{r.versions.newest()}},
			sessions: session.New(r.sessionLimits()), trial: true,
		}
		return r.checkRedo(except)
	})
	if err != nil {
		return nil, err
	}
	r := trial.copy
	r.redo.except = &except
	if r.cursor, err = cursor.Decode(trial.Cursor.Append(nil)); err == nil { // exits write to it
		r.store, err = m.copyState(r.versions.newest())
	}
	if err == nil {
		err = r.openRules().Replay(r.store, unsealed)
	}
	if err == nil {
		r.addresses, err = loadAddressBook(r.store)
	}
	return trial, err
}

// Market returns a market of the copy.
func (t *RedoTrial) Market(id uint32) (state.Market, bool) { return t.copy.store.Market(id) }

// Run runs the trial, once. executed sees each transition that takes effect, and settled then sees the removed
// transition that has led to it. Neither may keep its arguments.
func (t *RedoTrial) Run(executed Observer, settled func(*Removed, *Redone)) error {
	r := t.copy
	r.observer, r.reverted = executed, slices.Clone(r.reverted)
	a := &applier{r: r, trades: feed.NewTrades(0)}
	run := redoRun{applier: a, except: r.redo.except, rollbacks: r.cursor.Rollbacks(), observe: settled}
	for _, id := range r.redo.batches {
		r.beginRecording()
		b := r.reverted.beginFate(id, uint64(len(run.rollbacks)), true)
		if err := run.batch(b); err != nil {
			return fmt.Errorf("redo batch %d of rollback %d: %w", b.Number, b.Rollback, err)
		}
		r.open, a.effects, run.fills, run.published = openBatch{}, effects{}, nil, 0
	}
	return nil
}
