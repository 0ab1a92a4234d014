package fsm

import (
	"crypto/sha256"
	"fmt"
	"math"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// Decisions is what the operators and the safeguards of a cluster had decided at one index of its log. No batch holds
// any of it, so a recovery needs it from another source ([Inheritance]).
type Decisions struct {
	Index       uint64
	ClockMs     int64
	Sequence    uint64 // the newest accepted transition
	Withdrawals uint64 // how many there had been; the cursor's outflows count these

	Genesis    command.Genesis
	MinVersion uint32
	Program    uint32             // of the open batch
	Pending    []command.Activate // for later batches
	Lease      Lease              // without the fields that change while it is held
	Cursor     *cursor.Cursor     // see [cursor.Cursor.Decisions]
}

const decisionsFormat = 1

// Decisions returns the present decisions.
func (m *Machine) Decisions() *Decisions {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.decisions()
}

func (r *replica) decisions() *Decisions {
	counters := r.store.Counters()
	d := &Decisions{
		Index: r.index, ClockMs: r.clockMs, Sequence: counters.Sequence, Withdrawals: counters.Withdrawals,
		Genesis: r.genesis, MinVersion: r.minVersion, Program: r.programVersion(r.openNumber()),
		Lease: r.lease, Cursor: r.cursor.Decisions(),
	}
	d.Lease.Renewed, d.Lease.Confirmed, d.Lease.ConsumedAfter, d.Lease.nonce = 0, 0, 0, [16]byte{}
	for _, a := range r.activations {
		if a.AtBatch > r.openNumber() {
			d.Pending = append(d.Pending, a)
		}
	}
	return d
}

// RecoveredMinVersion returns the minimum version of a cluster that is recovered with these decisions.
func (d *Decisions) RecoveredMinVersion() uint32 { return max(d.MinVersion, BaseVersion) }

// Digest is the same for equal decisions, at whichever index they were read.
func (d *Decisions) Digest() [32]byte {
	timeless := *d
	timeless.Index, timeless.ClockMs, timeless.Sequence, timeless.Withdrawals = 0, 0, 0, 0
	return sha256.Sum256(timeless.Append(nil))
}

// Append appends the encoding. meta is that of a snapshot, with the pending activations.
//
//	format u8 (=1) | minimum version, program u32 | sequence, withdrawals u64 | cursor bytes | meta
func (d *Decisions) Append(dst []byte) []byte {
	w := command.Writer{Buf: dst}
	w.U8(decisionsFormat)
	w.U32(d.MinVersion)
	w.U32(d.Program)
	w.U64(d.Sequence)
	w.U64(d.Withdrawals)
	w.Bytes(d.Cursor.Append(nil), math.MaxInt32)
	meta := replica{index: d.Index, clockMs: d.ClockMs, genesis: d.Genesis, activations: d.Pending, lease: d.Lease}
	meta.writeMeta(&w)
	return w.Buf
}

// DecodeDecisions is the inverse of [Decisions.Append]. The error is [ErrMinVersion] if they need a later release.
func DecodeDecisions(b []byte) (d *Decisions, err error) {
	in := command.NewReader(b)
	format := in.U8()
	d = &Decisions{MinVersion: in.U32(), Program: in.U32(), Sequence: in.U64(), Withdrawals: in.U64()}
	if d.MinVersion > Version {
		return nil, fmt.Errorf("minimum %d, this binary %d: %w", d.MinVersion, Version, ErrMinVersion)
	}
	if format != decisionsFormat {
		in.Fail(errUnknownFormat)
	}
	encoded := in.Bytes(len(b))
	var meta replica
	meta.readMeta(in)
	if err = in.Done(); err == nil {
		d.Cursor, err = cursor.Decode(encoded)
	}
	if err != nil {
		return nil, fmt.Errorf("decode decisions: %w", err)
	}
	d.Index, d.ClockMs, d.Genesis = meta.index, meta.clockMs, meta.genesis
	d.Pending, d.Lease = meta.activations, meta.lease
	return d, nil
}

// Remains is what a lost cluster's state offers to a recovery besides the book.
type Remains struct {
	Decisions *Decisions
	Sessions  *session.Table // with the idempotency keys and the used client ids
	// Batches are those that the state retains, the oldest first. One that is not sealed has only its number, its
	// sequences and its first time.
	Batches []batch.Header
}

// Remains returns the remains of a machine that applies no more commands.
func (m *Machine) Remains() Remains {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.remains()
}

func (r *replica) remains() Remains {
	out := Remains{Decisions: r.decisions(), Sessions: r.sessions}
	for _, b := range r.sealed {
		out.Batches = append(out.Batches, b.Header)
	}
	h := batch.Header{Number: r.newestBatch(), LastSequence: r.base.counters.Sequence}
	unsealed := func(o *openBatch) {
		h.Number, h.FirstSequence, h.FirstTimeMs = h.Number+1, h.LastSequence+1, o.firstTimeMs
		h.LastSequence += uint64(len(o.transitions))
		out.Batches = append(out.Batches, h)
	}
	for _, s := range r.cuts {
		unsealed(&s.open)
	}
	if len(r.open.transitions) > 0 {
		unsealed(&r.open)
	}
	return out
}
