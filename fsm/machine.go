package fsm

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/feed"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// A reply acknowledges only commands that were applied completely. Only Raft's FSM goroutine writes replicated state,
// under the write lock.

// Config has the settings of one replica. None of them decides replicated state: the limits that do are in the genesis.
type Config struct {
	Hasher   tree.Hasher    // nil for crypto/sha256
	Parallel tree.Parallel  // nil for serial work
	Memory   tree.Memory    // nil for Go's heap, in small pages
	Seed     uint64         // of hash tables; random and secret, so that no client can choose ids that collide
	Logger   *slog.Logger   // nil discards the log
	NodeID   string         // for log messages only
	OnSeal   func(SealInfo) // on the FSM goroutine; must not block
	OnFatal  func(error)    // once, when the machine poisons itself; must not block

	// Remedy says how a halt ends, for the log; nil says nothing.
	Remedy func(*cursor.Cursor, cursor.HaltRecord) string
	// Aside runs the writing of a snapshot so that it makes way for Apply; nil runs it as it is.
	Aside func(work func() error) error
	// Awaited reports whether a caller may wait for the result of the entry that is being applied. If none does, as on a
	// follower, the Result has no receipts. nil means always.
	Awaited func() bool
}

func (c Config) withDefaults() Config {
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
	if c.Remedy == nil {
		c.Remedy = func(*cursor.Cursor, cursor.HaltRecord) string { return "" }
	}
	if c.NodeID != "" {
		c.Logger = c.Logger.With("node", c.NodeID)
	}
	return c
}

// SealInfo is the report on a sealed batch that replicas exchange and compare.
type SealInfo struct {
	Lineage    [16]byte
	Index      uint64 // of the seal command
	Batch      uint64
	Root       [32]byte
	HeaderHash [32]byte
	Digest     [32]byte // of the replicated state outside the root
}

// Position names the state that a reply belongs to.
type Position struct {
	Lineage [16]byte
	Index   uint64   // newest applied Raft index
	Batch   uint64   // newest sealed batch
	Root    [32]byte // its root
}

// Result is the response of every applied command.
type Result struct {
	Position
	Receipts    []session.Receipt // one per submission of an entry, in order
	Session     uint64            // from a command that opens or resumes a session: its reference (fsm/session)
	Epoch       uint64            // from an epoch command: the new counter
	Lease       *Lease            // from a command that takes or releases the lease: the lease afterwards
	Attestation *Attestation      // from a cursor.Attested event
	Err         error             // the typed refusal of a command, or ErrPoisoned

	// End is the end of the stream after a command.LeaseConsume.
	End *StreamEnd
}

// PoisonError says why the machine is poisoned. It wraps ErrPoisoned and the cause.
type PoisonError struct {
	Index uint64 // of the entry that poisoned the machine
	Cause error
	Stack string // if the cause was a panic
}

func (e *PoisonError) Error() string {
	return fmt.Sprintf("%v at index %d: %v", ErrPoisoned, e.Index, e.Cause)
}

func (e *PoisonError) Unwrap() []error { return []error{ErrPoisoned, e.Cause} }

// Machine is the replicated state machine. It locks, has its applier execute a command, and publishes the result. See the
// package comment.
type Machine struct {
	config Config

	// mu guards the applier's replica, journal and trades. Apply holds it for one command, and readers hold it inside
	// Read. Callbacks run without it.
	mu sync.RWMutex
	applier

	published atomic.Pointer[publishedState] // for readers without the lock
	poison    atomic.Pointer[PoisonError]
	progress  progress
	hub       hub
}

// publishedState is the part of the state that readers get without the lock. Each command replaces it.
type publishedState struct {
	cursor *cursor.Cursor
	status Status
}

var _ raft.BatchingFSM = (*Machine)(nil)

// New returns a machine with the empty state.
func New(config Config) *Machine {
	m := &Machine{config: config.withDefaults()}
	m.r, m.trades = newReplica(&m.config), feed.NewTrades(0)
	m.publish()
	return m
}

// Apply applies one committed entry. It returns a *Result.
func (m *Machine) Apply(log *raft.Log) any {
	return m.step(log.Index, func(result *Result) error {
		if log.Type != raft.LogCommand {
			return nil
		}
		if err := m.applyFrame(log.Data, result); err != nil {
			return err
		}
		return m.settleIfOpen()
	})
}

// step makes the change of one index, and then tells callbacks and subscribers. An error of apply poisons the machine.
func (m *Machine) step(index uint64, apply func(*Result) error) *Result {
	if p := m.poison.Load(); p != nil {
		return &Result{Err: p}
	}
	m.effects = effects{}
	result, err := m.lockAndApply(index, apply)
	if err != nil {
		m.fail(err)
		return &Result{Err: err}
	}
	if m.config.OnSeal != nil {
		for _, seal := range m.effects.seals {
			m.config.OnSeal(seal)
		}
	}
	for _, ev := range m.effects.events {
		m.hub.send(ev)
	}
	m.progress.reach(m.AppliedIndex())
	return result
}

// ApplyBatch applies committed entries in order.
func (m *Machine) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	for i, log := range logs {
		out[i] = m.Apply(log)
	}
	return out
}

// lockAndApply applies an entry, and turns every error and panic into a poison error.
func (m *Machine) lockAndApply(index uint64, apply func(*Result) error) (result *Result, poison *PoisonError) {
	m.mu.Lock()
	defer m.mu.Unlock()
	defer func() {
		if v := recover(); v != nil {
			cause, ok := v.(error)
			if !ok {
				cause = fmt.Errorf("panic: %v", v)
			}
			result, poison = nil, &PoisonError{Index: index, Cause: cause, Stack: string(debug.Stack())}
		}
	}()
	if index <= m.r.index {
		return nil, &PoisonError{Index: index, Cause: fmt.Errorf("raft gave index %d after %d", index, m.r.index)}
	}
	m.r.index = index
	before := m.r.cursor.ValidHeads()
	result = &Result{}
	if err := apply(result); err != nil {
		poison = &PoisonError{Index: index, Cause: err}
		if p, ok := errors.AsType[*panicError](err); ok {
			poison.Stack = p.stack
		}
		return nil, poison
	}
	m.r.followLease()
	if was, is := &m.published.Load().status.Lease, &m.r.lease; was.Epoch != is.Epoch || was.State != is.State {
		m.effects.events = append(m.effects.events, LeaseChanged{Lease: *is})
	}
	m.publish()
	result.Position = m.published.Load().status.Position
	if len(m.effects.orders) > 0 {
		m.journal.Add(BookChanges{Position: result.Position, Orders: m.effects.orders})
	}
	if after := m.r.cursor.ValidHeads(); headsMoved(before, after) || m.journal.RolledBack == index {
		m.effects.events = append(m.effects.events, HeadsMoved{Heads: after})
	}
	for i := range m.effects.events {
		m.effects.events[i] = withPosition(m.effects.events[i], result.Position)
	}
	return result, nil
}

// headsMoved reports whether a command moved a head. The applied head counts only if it moved back, because receipts
// report the transitions that are applied.
func headsMoved(before, after cursor.Heads) bool {
	gone := after.Applied < before.Applied
	before.Applied = after.Applied
	return gone || before != after
}

// fail poisons the machine. Only the first cause is kept.
func (m *Machine) fail(err *PoisonError) {
	if !m.poison.CompareAndSwap(nil, err) {
		return
	}
	m.progress.fail(err)
	m.hub.closeAll(err)
	if m.config.OnFatal != nil {
		m.config.OnFatal(err)
	}
}

// Fatal returns the error that poisoned the machine, or nil.
func (m *Machine) Fatal() error {
	if p := m.poison.Load(); p != nil {
		return p
	}
	return nil
}

// AppliedIndex returns the newest Raft index that this machine has applied. Raft does not pass no-op and barrier entries
// to it, so wait only for the index of a command.
func (m *Machine) AppliedIndex() uint64 { return m.published.Load().status.Index }

// WaitSealing returns when the oldest cut batch can be sealed without a wait, or when ctx ends. It returns at once if
// there is none.
func (m *Machine) WaitSealing(ctx context.Context) error {
	m.mu.RLock()
	s := m.r.cuts.oldest()
	m.mu.RUnlock()
	if s == nil {
		return nil
	}
	select {
	case <-s.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the sealing of batch %d: %w", s.number, context.Cause(ctx))
	}
}

// Close returns when the machine's goroutines have ended. Apply no command afterwards.
func (m *Machine) Close() {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_ = m.r.cuts.wait() // no caller needs the outcome any more
}

// WaitApplied returns when the index is applied, the machine is poisoned, or ctx ends.
func (m *Machine) WaitApplied(ctx context.Context, index uint64) error {
	return m.progress.wait(ctx, index)
}

// Position returns the position after the newest applied command.
func (m *Machine) Position() Position { return m.published.Load().status.Position }

// Cursor returns an immutable copy of the cursor. The caller must not mutate it.
func (m *Machine) Cursor() *cursor.Cursor { return m.published.Load().cursor }

// Status returns a summary of the machine.
func (m *Machine) Status() Status { return m.published.Load().status }

// publish shows the present state to readers without the lock. The caller holds the write lock, or is the machine's only
// user.
func (m *Machine) publish() {
	m.published.Store(&publishedState{cursor: m.r.cursor.Clone(), status: m.r.status()})
}
