package fsm

import (
	"fmt"
	"io"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// A mirror keeps the version of every batch from the finalized one on, where a replica thins them out. So it has the
// state of whichever batch L1 verifies next, and of whichever batch a revert goes back to.

// What a mirror keeps of batches, apart from their versions.
const (
	mirrorHeaders      = 1024     // of the newest batches, in addition to those that are not finalized
	mirrorPayloadBytes = 64 << 20 // the owner's archive has the other payloads
)

// Mirror is a [Machine] that follows L1 instead of a Raft log. It executes the batches that L1 holds, as a [Replayer]
// does, while other goroutines read it and subscribe to it like a replica. Only one goroutine may call its methods.
//
// Each change takes the next index. These indices are the mirror's own, and mean nothing to a replica.
type Mirror struct {
	machine *Machine
	l1      cursor.Mirrored
	nowMs   func() int64
}

// NewMirror returns a mirror of the empty state. nowMs gives the time of its verdicts and audit entries. It also
// gives the first index, so that the indices continue to rise after a restart.
func NewMirror(config Config, nowMs func() int64) *Mirror {
	m := &Mirror{machine: New(config), nowMs: nowMs}
	m.machine.r.index = uint64(nowMs()) * 1000
	m.Load(NewReplayer(config), cursor.Mirrored{})
	return m
}

// Machine returns the machine, for reads. Do not call its Apply or Restore.
func (m *Mirror) Machine() *Machine { return m.machine }

// Load replaces the state by that of a replayer, which must not be used afterwards.
func (m *Mirror) Load(p *Replayer, l1 cursor.Mirrored) {
	m.l1 = l1
	r, old := p.r, m.machine.r
	records := make([]cursor.Batch, len(r.sealed))
	for i, b := range r.sealed {
		records[i] = cursorRecord(b)
	}
	r.index, r.cursor = old.index+1, cursor.NewMirror(records, p.Sequence())
	r.genesis, r.activations, r.lease = command.Genesis{Limits: command.DefaultLimits()}, nil, Lease{}
	r.sessions = session.New(r.sessionLimits())
	m.follow(r)
	m.machine.replace(r)
}

// Keeps reports whether the replayer has the state after each batch from n to its newest. A mirror needs those from
// the finalized batch on.
func (p *Replayer) Keeps(n uint64) bool { return p.r.versions.keepsFrom(n) }

// change makes a change as Apply executes a command. It returns the refusal, or the error that poisoned the machine.
func (m *Mirror) change(fn func(a *applier, at cursor.Context) (refusal, err error)) error {
	a := &m.machine.applier
	return m.machine.step(a.r.index+1, func(result *Result) (err error) {
		if result.Err, err = fn(a, cursor.Context{Index: a.r.index, TimeMs: m.nowMs()}); err == nil {
			m.follow(a.r)
		}
		return err
	}).Err
}

// follow brings the cursor and the genesis up to date, and releases what is no longer needed.
func (m *Mirror) follow(r *replica) {
	r.cursor.Mirror(m.l1, cursor.Context{Index: r.index, TimeMs: m.nowMs()})
	r.genesis.Lineage, r.genesis.ChainID, r.genesis.Contract = m.l1.Lineage, m.l1.ChainID, m.l1.Address
	if b := r.sealed.newest(); b != nil {
		r.genesis.ProgramVersion, r.genesis.PayloadKind = b.Header.ProgramVersion, uint8(b.Header.PayloadKind)
	}
	heads, recent := r.cursor.Heads(), uint64(r.genesis.Limits.RecentVersions)
	r.versions.dropBefore(min(heads.Finalized, heads.Sealed-min(heads.Sealed, recent-1)))
	limits := command.Limits{RecentVersions: mirrorHeaders, RetainedBytes: mirrorPayloadBytes}
	r.sealed = r.sealed.retained(heads.Finalized, heads.Committed, limits)
	r.summarize()
}

// Observe takes a new reading of L1.
func (m *Mirror) Observe(l1 cursor.Mirrored) error {
	if l1 == m.l1 {
		return nil
	}
	m.l1 = l1
	return m.change(func(*applier, cursor.Context) (refusal, err error) { return nil, nil })
}

// Queue takes the entries of the L1 queue that no verified batch has consumed. They must not be changed afterwards.
func (m *Mirror) Queue(entries []cursor.Deposit) error {
	return m.change(func(a *applier, _ cursor.Context) (refusal, err error) {
		a.r.cursor.MirrorQueue(entries)
		return nil, nil
	})
}

// Judge records a verdict.
func (m *Mirror) Judge(v cursor.Verdict) error {
	if last, _ := m.machine.Cursor().LastVerdict(v.Pair); last.Verdict == v {
		return nil
	}
	return m.change(func(a *applier, at cursor.Context) (refusal, err error) {
		a.r.cursor.MirrorVerdict(v, at)
		return nil, nil
	})
}

// Add executes the next batch. After ErrNotDerived the state is as it was.
func (m *Mirror) Add(header batch.Header, content []byte, ref cursor.Ref, commit cursor.Inclusion) error {
	return m.change(func(a *applier, at cursor.Context) (refusal, err error) {
		r := a.r
		r.beginRecording() // a net diff records nothing itself
		if refusal, err = r.rederive(&header, content, false); refusal != nil || err != nil {
			return refusal, err
		}
		b := r.finishSealing()
		r.clamp(min(header.SealTimeMs, at.TimeMs)) // nothing proves a seal time
		r.cursor.SetApplied(header.LastSequence)
		r.cursor.Seal(cursorRecord(b))
		r.cursor.MirrorCommit(ref, commit)
		a.keepOrderChanges()
		a.recordRun(header.Number, r.recorder.fills, 0)
		a.stats.Accepted.Add(uint64(header.Transitions))
		a.effects.events = append(a.effects.events, Sealed{SealInfo: r.sealInfo(b)})
		if header.PayloadKind != batch.PayloadDiff {
			return nil, nil
		}
		a.journal = Journal{Floor: r.index} // a net diff changes only the tree
		if err = r.reload(); err == nil {
			r.addresses, err = loadAddressBook(r.store)
		}
		return nil, err
	})
}

// RollBack takes the state back to the end of batch n, which must not be below the finalized batch.
func (m *Mirror) RollBack(n uint64, reason string) error {
	return m.change(func(a *applier, at cursor.Context) (refusal, err error) {
		r := a.r
		if refusal = r.cursor.CanRollBackTo(n); refusal != nil {
			return refusal, nil
		}
		from, _ := r.versions.atOrBelow(n)
		if err = r.rewind(from, n); err != nil {
			return nil, fmt.Errorf("roll back to batch %d: %w", n, err)
		}
		record, err := r.cursor.MirrorRollback(n, r.base.counters.Sequence, reason, at)
		if err == nil {
			a.announceRollback(record)
		}
		return nil, err
	})
}

// Save is [Replayer.Save]. Readers continue meanwhile.
func (m *Mirror) Save(w io.Writer) error { return (&Replayer{r: m.machine.r}).Save(w) }
