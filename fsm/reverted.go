package fsm

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Every replica keeps the batches that a rollback removed, until the sequencer
// has acknowledged that it read them, and no redo needs them. Records are immutable.

// RevertedBatch is a batch that a rollback removed: sealed, cut or open.
type RevertedBatch struct {
	Rollback      uint64   // number of the rollback, from 1
	Number        uint64   // its number, which another batch may have by now
	FirstSequence uint64   // of its first transition
	Transitions   uint64   // how many transitions it had
	Payload       []byte   // their columns; nil if retention had released them
	Origins       []Origin // the submissions that it held, rejected ones included; sorted

	// owners has an element for each cancel and amend, because a payload names their orders by id alone. It is nil if
	// the rollback happened below the minimum version Cores.
	owners []orderOwner

	receipts []byte // with times and omitted client ids (removed.go); nil if they are unknown
	fate     *fate  // nil until it is settled or adopted
}

type orderOwner struct{ account, clientID uint64 }

func namesOrder(t *command.Transition) bool {
	return t.Kind == command.Cancel || t.Kind == command.Amend
}

// Reverted has the batches that one rollback removed.
type Reverted struct {
	Record  cursor.RollbackRecord
	Batches []*RevertedBatch // in order
}

// Reverted returns the batches that a rollback removed. Errors:
// ErrUnknownRollback; ErrRevertedReleased after the sequencer has acknowledged
// it, which comes with the record.
func (m *Machine) Reverted(rollback uint64) (Reverted, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	record, err := m.r.rollbackRecord(rollback)
	if err != nil {
		return Reverted{}, err
	}
	if ack := m.r.cursor.RevertedAcknowledged(); rollback <= ack {
		return Reverted{Record: record}, fmt.Errorf("rollback %d, acknowledged are %d: %w", rollback, ack, ErrRevertedReleased)
	}
	return Reverted{Record: record, Batches: m.r.reverted.of(rollback)}, nil
}

// StillReverted is Reverted for a reader that does not mind an acknowledgement, as long as all batches are kept. They
// are while the rollback is not settled.
func (m *Machine) StillReverted(rollback uint64) (Reverted, error) {
	out, err := m.Reverted(rollback)
	if !errors.Is(err, ErrRevertedReleased) {
		return out, err
	}
	m.mu.RLock()
	defer m.mu.RUnlock()
	kept := uint64(0)
	out.Batches = m.r.reverted.of(rollback)
	for _, b := range out.Batches {
		if b.Payload != nil {
			kept += b.Transitions
		}
	}
	if kept < out.Record.AppliedFrom-out.Record.AppliedTo {
		return Reverted{Record: out.Record}, err
	}
	return out, nil
}

func (r *replica) rollbackRecord(rollback uint64) (cursor.RollbackRecord, error) {
	records := r.cursor.Rollbacks()
	if rollback == 0 || rollback > uint64(len(records)) {
		return cursor.RollbackRecord{}, fmt.Errorf("rollback %d of %d: %w", rollback, len(records), ErrUnknownRollback)
	}
	return records[rollback-1], nil
}

// removedBatches lists the batches that a rollback to batch n removes.
func (r *replica) removedBatches(rollback, n uint64, encoder *batch.Encoder) (removed []removal) {
	for _, b := range r.sealed {
		if b.Header.Number > n {
			removed = append(removed, removal{&RevertedBatch{
				Rollback: rollback, Number: b.Header.Number, FirstSequence: b.Header.FirstSequence,
				Transitions: uint64(b.Header.Transitions), Payload: b.Payload, Origins: b.Origins,
			}, state.Rules(b.Header.ProgramVersion), b.Annex})
		}
	}
	first := r.base.counters.Sequence + 1
	unsealed := func(number uint64, o *openBatch) {
		if len(o.origins) == 0 && len(o.transitions) == 0 {
			return
		}
		removed = append(removed, removal{&RevertedBatch{
			Rollback: rollback, Number: number, FirstSequence: first, Transitions: uint64(len(o.transitions)),
			Payload: encoder.Payload(nil, o.transitions), Origins: sortedOrigins(o.origins),
		}, state.Rules(r.programVersion(number)), o.annex.Notes()})
		first += uint64(len(o.transitions))
	}
	for _, s := range r.cuts {
		unsealed(s.number, &s.open)
	}
	unsealed(r.openNumber(), &r.open)
	return removed
}

// keepReverted keeps the batches of a rollback. The store has been rewound.
func (r *replica) keepReverted(batches []removal) (err error) {
	switch {
	case r.minVersion >= Redo:
		if err = describeRemoved(r.store, batches, r.receiptBudget()); err == nil {
			err = r.discard()
		}
	case r.minVersion >= Cores:
		err = findOwners(r.store, batches)
	}
	r.reverted = slices.Clip(r.reverted)
	for _, b := range batches {
		r.reverted = append(r.reverted, b.RevertedBatch)
	}
	return err
}

// describeRemoved gives batches their owners and receipts. It takes the store from the state before them to some state
// after that.
func describeRemoved(store *state.Native, batches []removal, budget int) error {
	if err := findOwners(store, batches); err != nil {
		return err
	}
	return recordReceipts(store, batches, budget)
}

// findOwners notes the owners of the orders that batches cancel or amend. Each such order either rests in the state
// before the batches, or was entered by an earlier one of their transitions.
func findOwners(store *state.Native, batches []removal) error {
	entered := map[uint64]orderOwner{}
	for _, b := range batches {
		ts, err := b.Decode()
		if err != nil {
			return err
		}
		for i := range ts {
			t := &ts[i]
			owner := orderOwner{t.Account, t.ClientID}
			if namesOrder(t) {
				owner = entered[t.Order]
				if _, o, rests := store.Order(t.Order); rests {
					owner = orderOwner{o.Account, o.ClientID}
				}
				b.owners = append(b.owners, owner)
			}
			if t.Kind == command.Cancel {
				delete(entered, t.Order)
			} else if t.Size > 0 && t.TIF != command.IOC && t.TIF != command.FOK { // an order that may rest
				entered[b.FirstSequence+uint64(i)] = owner
			}
		}
	}
	return nil
}

// releaseReverted releases the batches that the sequencer has acknowledged, as far as nothing else needs them.
func (r *replica) releaseReverted() {
	ack, finalized := r.cursor.RevertedAcknowledged(), r.cursor.Heads().Finalized
	var kept revertedBatches
	for _, b := range r.reverted {
		switch {
		case b.Rollback > ack, len(r.redo.batches) > 0:
			kept = append(kept, b)
		case b.fate == nil || b.Rollback+cursor.DetailedRollbacks <= r.cursor.RollbackCount():
		case b.Payload == nil, !b.fate.redone && b.Number > finalized+1: // an earlier batch may be adopted, with its orders
			kept = append(kept, b)
		default:
			kept = append(kept, &RevertedBatch{
				Rollback: b.Rollback, Number: b.Number, FirstSequence: b.FirstSequence, Transitions: b.Transitions,
				fate: b.fate,
			})
		}
	}
	r.reverted = kept
	r.summarize()
}

func writeReverted(w *command.Writer, b *RevertedBatch) {
	w.U64(b.Rollback)
	w.U64(b.Number)
	w.U64(b.FirstSequence)
	w.U64(b.Transitions)
	writePayload(w, b.Payload)
	writeOrigins(w, b.Origins)
	for _, o := range b.owners {
		w.Uvarint(o.account)
		w.Uvarint(o.clientID)
	}
}

func readReverted(body []byte) (*RevertedBatch, error) {
	r := command.NewReader(body)
	b := &RevertedBatch{Rollback: r.U64(), Number: r.U64(), FirstSequence: r.U64(), Transitions: r.U64()}
	b.Payload = readPayload(r)
	b.Origins = readOrigins(r)
	for r.Err() == nil && r.Remaining() > 0 {
		b.owners = append(b.owners, orderOwner{r.Uvarint(), r.Uvarint()})
	}
	return b, r.Done()
}

// digestReverted covers all batches that are kept after rollbacks, and their queue.
func digestReverted(reverted revertedBatches, redo *redoQueue) [32]byte {
	h := sha256.New()
	w := command.Writer{}
	for _, b := range reverted {
		w.Buf = w.Buf[:0]
		writeReverted(&w, b)
		writeOutcome(&w, b)
		_, _ = h.Write(w.Buf) // never fails
	}
	w.Buf = w.Buf[:0]
	redo.write(&w)
	_, _ = h.Write(w.Buf)
	return [32]byte(h.Sum(nil))
}

// Decode returns the removed transitions, in order; none if retention had
// released them. From the minimum version Cores on, a cancel or an amend has
// its order's Account and ClientID.
func (b *RevertedBatch) Decode() ([]command.Transition, error) {
	ts, err := decodeReverted(b)
	owners := b.owners
	for i := 0; i < len(ts) && len(owners) > 0; i++ {
		if t := &ts[i]; namesOrder(t) {
			t.Account, t.ClientID, owners = owners[0].account, owners[0].clientID, owners[1:]
		}
	}
	return ts, err
}

// decodeReverted returns the transitions as the payload has them.
func decodeReverted(b *RevertedBatch) ([]command.Transition, error) {
	if b.Payload == nil {
		return nil, nil
	}
	ts, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("decode reverted batch %d: %w", b.Number, err)
	}
	return ts, nil
}
