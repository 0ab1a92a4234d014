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
}

// Reverted has the batches that one rollback removed.
type Reverted struct {
	Record  cursor.RollbackRecord
	Batches []*RevertedBatch // in order
}

// Reverted returns the batches that a rollback removed. Errors:
// ErrUnknownRollback; ErrRevertedReleased after the sequencer has acknowledged
// it.
func (m *Machine) Reverted(rollback uint64) (Reverted, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	records := m.r.cursor.Rollbacks()
	if rollback == 0 || rollback > uint64(len(records)) {
		return Reverted{}, fmt.Errorf("rollback %d of %d: %w", rollback, len(records), ErrUnknownRollback)
	}
	if ack := m.r.cursor.RevertedAcknowledged(); rollback <= ack {
		return Reverted{}, fmt.Errorf("rollback %d, acknowledged are %d: %w", rollback, ack, ErrRevertedReleased)
	}
	out := Reverted{Record: records[rollback-1]}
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

// releaseReverted releases the batches that the sequencer has acknowledged.
func (r *replica) releaseReverted() {
	ack := r.cursor.RevertedAcknowledged()
	r.reverted = slices.DeleteFunc(slices.Clone(r.reverted), func(b *RevertedBatch) bool { return b.Rollback <= ack })
}

func writeReverted(w *command.Writer, b *RevertedBatch) {
	w.U64(b.Rollback)
	w.U64(b.Number)
	w.U64(b.FirstSequence)
	w.U64(b.Transitions)
	writePayload(w, b.Payload)
	writeOrigins(w, b.Origins)
}

func readReverted(body []byte) (*RevertedBatch, error) {
	r := command.NewReader(body)
	b := &RevertedBatch{Rollback: r.U64(), Number: r.U64(), FirstSequence: r.U64(), Transitions: r.U64()}
	b.Payload = readPayload(r)
	b.Origins = readOrigins(r)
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
// released them.
func (b *RevertedBatch) Decode() ([]command.Transition, error) {
	if b.Payload == nil {
		return nil, nil
	}
	ts, err := batch.DecodePayload(b.Payload, batch.DefaultLimits())
	if err != nil {
		return nil, fmt.Errorf("decode reverted batch %d: %w", b.Number, err)
	}
	return ts, nil
}
