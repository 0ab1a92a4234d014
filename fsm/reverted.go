package fsm

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Every replica keeps the batches that a rollback removed, until the sequencer
// has acknowledged that it read them. Records are immutable.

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
	records := m.r.cursor.Rollbacks()
	if rollback == 0 || rollback > uint64(len(records)) {
		return Reverted{}, fmt.Errorf("rollback %d of %d: %w", rollback, len(records), ErrUnknownRollback)
	}
	out := Reverted{Record: records[rollback-1]}
	if ack := m.r.cursor.RevertedAcknowledged(); rollback <= ack {
		return out, fmt.Errorf("rollback %d, acknowledged are %d: %w", rollback, ack, ErrRevertedReleased)
	}
	for _, b := range m.r.reverted {
		if b.Rollback == rollback {
			out.Batches = append(out.Batches, b)
		}
	}
	return out, nil
}

// removedBatches lists the batches that a rollback to batch n removes. The
// caller has waited for the sealing.
func (r *replica) removedBatches(rollback, n uint64) (removed []*RevertedBatch) {
	for _, b := range r.sealed {
		if b.Header.Number > n {
			removed = append(removed, &RevertedBatch{
				Rollback: rollback, Number: b.Header.Number, FirstSequence: b.Header.FirstSequence,
				Transitions: uint64(b.Header.Transitions), Payload: b.Payload, Origins: b.Origins,
			})
		}
	}
	first := r.base.counters.Sequence + 1
	unsealed := func(number uint64, o *openBatch) {
		if len(o.origins) == 0 && len(o.transitions) == 0 {
			return
		}
		removed = append(removed, &RevertedBatch{
			Rollback: rollback, Number: number, FirstSequence: first, Transitions: uint64(len(o.transitions)),
			Payload: r.encoder.Payload(nil, o.transitions), Origins: sortedOrigins(o.origins),
		})
		first += uint64(len(o.transitions))
	}
	for _, s := range r.cuts {
		unsealed(s.number, &s.open)
	}
	unsealed(r.openNumber(), &r.open)
	return removed
}

// keepReverted keeps the batches of a rollback, with the owners of the orders that they cancel or amend. The store has
// been rewound, so each such order either rests in it, or was entered by an earlier one of the removed transitions.
func (r *replica) keepReverted(batches []*RevertedBatch) error {
	r.reverted = append(slices.Clip(r.reverted), batches...)
	if r.minVersion < Cores {
		return nil
	}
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
				if _, o, rests := r.store.Order(t.Order); rests {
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

// releaseReverted releases the batches that the sequencer has acknowledged.
func (r *replica) releaseReverted() {
	ack := r.cursor.RevertedAcknowledged()
	r.reverted = slices.DeleteFunc(slices.Clone(r.reverted), func(b *RevertedBatch) bool { return b.Rollback <= ack })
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

// digestReverted covers all batches that are kept after rollbacks.
func digestReverted(reverted []*RevertedBatch) [32]byte {
	h := sha256.New()
	w := command.Writer{}
	for _, b := range reverted {
		w.Buf = w.Buf[:0]
		writeReverted(&w, b)
		_, _ = h.Write(w.Buf) // never fails
	}
	return [32]byte(h.Sum(nil))
}

// Decode returns the removed transitions, in order; none if retention had
// released them. From the minimum version Cores on, a cancel or an amend has
// its order's Account and ClientID.
func (b *RevertedBatch) Decode() ([]command.Transition, error) {
	if b.Payload == nil {
		return nil, nil
	}
	ts, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("decode reverted batch %d: %w", b.Number, err)
	}
	owners := b.owners
	for i := 0; i < len(ts) && len(owners) > 0; i++ {
		if t := &ts[i]; namesOrder(t) {
			t.Account, t.ClientID, owners = owners[0].account, owners[0].clientID, owners[1:]
		}
	}
	return ts, nil
}
