package fsm

import (
	"cmp"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// Readers never see half a command: they hold the read lock, or a publishedState that was published whole.

// Status is a summary of the machine, for the leader's duties and status pages. It is immutable.
type Status struct {
	Position
	Genesis        command.Genesis // zero before genesis
	Limits         command.Limits  // in force: those of the genesis, with the values that operators gave
	Heads          cursor.Heads    // see cursor.Cursor.ValidHeads
	Open           OpenBatch
	Cut            CutBatch
	MinVersion     uint32
	ProgramVersion uint32             // of the next batch
	Activations    []command.Activate // sorted by batch
	ClockMs        int64              // log time, which never moves back
	IntakeHalted   bool
	TakesCancels   bool // and market updates, although intake is halted
	Redo           RedoStatus
	Lease          Lease
	Sessions       int
	Receipts       int      // unacknowledged ones with their fills and reductions, of all sessions
	Keys           int      // idempotency keys, with the fills and reductions of their receipts
	Deposits       uint64   // entries of the L1 queue that were credited
	Versions       []uint64 // batches whose version is kept, ascending
	RetainedBytes  int64    // of payloads
	Records        uint64   // at the newest seal
	MaxRecords     uint64   // at this number, transitions that add a record are rejected
	Backlog        Backlog
}

// AllSealed reports whether no batch waits to be sealed. Between its cut and its seal a batch is neither open nor sealed.
func (s Status) AllSealed() bool { return s.Open.Transitions == 0 && s.Cut.Number == 0 }

// Allows reports whether the minimum version allows a cursor event. A proposer must ask first, because a replica of an
// older release stops at an event that it cannot decode.
func (s Status) Allows(ev cursor.Event) bool { return s.MinVersion >= cursor.Since(ev) }

// Activation returns the command that raises the minimum version and leaves the program of every batch as it is. It
// repeats the newest scheduled program, because an activation replaces those of its batch and of later ones. It names
// no batch before from.
func (s Status) Activation(minVersion uint32, from uint64, timeMs int64) command.Activate {
	last := command.Activate{ProgramVersion: s.Genesis.ProgramVersion}
	if n := len(s.Activations); n > 0 {
		last = s.Activations[n-1]
	}
	return command.Activate{
		MinVersion: minVersion, ProgramVersion: last.ProgramVersion, AtBatch: max(from, last.AtBatch), TimeMs: timeMs,
	}
}

// OpenBatch describes how full the open batch is.
type OpenBatch struct {
	Number        uint64
	Transitions   int
	FirstTimeMs   int64 // log time of its first transition; 0 when empty
	EstimateBytes int   // of its payload, at estimateBytes a transition
	AnnexBytes    int
	Records       int // that it has touched
	Cost          int // in the units of MaxBatchCost
}

// CutBatch is the oldest batch that was cut and is not sealed; zero if there is none.
type CutBatch struct {
	Number         uint64
	ProgramVersion uint32
}

// estimateBytes is more than a transition takes in a payload of real traffic, which is 5 to 7 bytes. So the estimate errs
// on the side of sealing early.
const estimateBytes = 16

func (r *replica) status() Status {
	var cut CutBatch
	if s := r.cuts.oldest(); s != nil {
		cut = CutBatch{Number: s.number, ProgramVersion: s.program}
	}
	return Status{
		Cut:      cut,
		Position: r.position(),
		Genesis:  r.genesis,
		Limits:   r.limits(),
		Heads:    r.cursor.ValidHeads(),
		Open: OpenBatch{
			Number: r.openNumber(), Transitions: len(r.open.transitions), FirstTimeMs: r.open.firstTimeMs,
			EstimateBytes: len(r.open.transitions) * estimateBytes, Records: r.store.Touched(), Cost: r.cost(),
			AnnexBytes: r.open.annex.Len(),
		},
		MinVersion: r.minVersion, ProgramVersion: r.programVersion(r.openNumber()), Activations: r.activations, ClockMs: r.clockMs,
		IntakeHalted: r.cursor.Halted(cursor.ScopeIntake), TakesCancels: r.takesCancels(), Redo: r.redo.status(),
		Sessions: r.sessions.Len(), Deposits: r.store.Inbox().Next,
		Receipts: r.sessions.Held(), Keys: r.sessions.Keyed(), Lease: r.lease, Backlog: r.backlog,
		Versions: r.keptBatches, RetainedBytes: r.retainedBytes, Records: r.leaves, MaxRecords: r.maxRecords(),
	}
}

// Sealed returns a retained batch. Errors: ErrUnknownBatch, ErrVersionReleased
// (its payload is gone).
func (m *Machine) Sealed(n uint64) (*SealedBatch, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	b, err := m.r.sealed.find(n)
	if err != nil {
		return nil, err
	}
	if b.Payload == nil {
		return nil, fmt.Errorf("payload of batch %d: %w", n, ErrVersionReleased)
	}
	return b, nil
}

// SealedHeader is Sealed for callers that need no payload: the payload of the record may be nil.
func (m *Machine) SealedHeader(n uint64) (*SealedBatch, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.r.sealed.find(n)
}

// Unfinalized returns this replica's reports on the batches that are sealed and not final, in order. After a restart the
// replica sends them again, because their receivers may have forgotten them.
func (m *Machine) Unfinalized() (stated []SealInfo) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	finalized := m.r.cursor.Heads().Finalized
	for _, b := range m.r.sealed {
		if b.Header.Number > finalized {
			stated = append(stated, m.r.sealInfo(b))
		}
	}
	return stated
}

// Read calls fn with access to the open state. Apply waits until fn returns, so fn must be short and must not call the
// machine. Values that the reader returned may be kept.
func (m *Machine) Read(fn func(r *Reader) error) error {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return fn(&Reader{m: m, r: m.r, published: m.published.Load()})
}

// Getter reads and scans a state: the open one, or a version (*tree.View).
type Getter interface {
	state.Getter
	state.Ascender
}

// Reader gives typed access inside Machine.Read.
type Reader struct {
	m         *Machine
	r         *replica
	published *publishedState
}

// Position returns the position of the state that is read.
func (r *Reader) Position() Position { return r.published.status.Position }

// Status returns the machine's status.
func (r *Reader) Status() Status { return r.published.status }

// Cursor returns the cursor. The caller must not mutate it.
func (r *Reader) Cursor() *cursor.Cursor { return r.published.cursor }

// Records gives access to records by key. Withdrawals are not in the open state (state.ErrNotHeld): read them from a
// version.
func (r *Reader) Records() Getter { return r.r.store }

// Counters reads the counters.
func (r *Reader) Counters() state.Counters { return r.r.store.Counters() }

// Inbox reads the inbox position.
func (r *Reader) Inbox() state.Inbox { return r.r.store.Inbox() }

// Asset reads an asset.
func (r *Reader) Asset(id uint32) (state.Asset, bool) {
	return r.r.store.Asset(id)
}

// Market reads a market.
func (r *Reader) Market(id uint32) (state.Market, bool) {
	return r.r.store.Market(id)
}

// Account reads an account.
func (r *Reader) Account(id uint64) (state.Account, bool) {
	return r.r.store.Account(id)
}

// AccountOf finds the account that deposits from an L1 address are credited to.
func (r *Reader) AccountOf(address command.Address) (id uint64, found bool) {
	return r.r.addresses.find(r.r.store, address)
}

// AccountAfter finds the lowest account above an id that has an L1 address.
func (r *Reader) AccountAfter(address command.Address, after uint64) (id uint64, found bool) {
	return r.r.addresses.findAfter(r.r.store, address, after)
}

// Balance reads an account's balance of an asset; zero if it has none.
func (r *Reader) Balance(account uint64, asset uint32) state.Balance {
	return r.r.store.Balance(account, asset)
}

// Order finds a resting order by its id.
func (r *Reader) Order(id uint64) (state.OrderKey, state.Order, bool) { return r.r.store.Order(id) }

// ClientOrder finds an account's resting order by its client id.
func (r *Reader) ClientOrder(account, client uint64) (uint64, bool) {
	return r.r.store.ClientOrder(account, client)
}

// AccountOrders calls fn for an account's resting orders with ids above after, sorted by id, until fn returns false.
func (r *Reader) AccountOrders(account, after uint64, fn func(state.OrderKey, state.Order) bool) {
	state.AscendAccountOrders(r.r.store, account, after, fn)
}

// Session describes an open session.
func (r *Reader) Session(id uint64) (session.Info, bool) { return r.r.sessions.Info(id) }

// Sessions calls fn for each open session, beginning at an id, until fn returns false.
func (r *Reader) Sessions(from uint64, fn func(session.Info) bool) { r.r.sessions.Each(from, fn) }

// HasSession reports whether a session that was opened with this nonce is open.
func (r *Reader) HasSession(nonce [16]byte) bool { return r.r.sessions.Has(nonce) }

// Stats counts events since the process started. It is not part of the replicated state.
type Stats struct {
	Entries, Accepted, Rejected, Duplicates, Refused uint64
	Seals, Rollbacks, CursorEvents, IllegalEvents    uint64
	Adoptions                                        uint64
	Snapshots, Restores, SubscribersDropped          uint64
	PayloadBytes                                     uint64
	Tree                                             tree.Stats // at the newest seal
	FoldedBytes                                      uint64     // of the folded versions
}

type counters struct {
	Entries, Accepted, Rejected, Duplicates, Refused atomic.Uint64
	Seals, Rollbacks, CursorEvents, IllegalEvents    atomic.Uint64
	Snapshots, Restores, PayloadBytes, Adoptions     atomic.Uint64
}

// Stats returns the present counters. It takes the read lock for a moment.
func (m *Machine) Stats() Stats {
	m.mu.RLock()
	size, folded := m.r.size, m.r.foldedBytes
	m.mu.RUnlock()
	c := &m.stats
	return Stats{
		Entries: c.Entries.Load(), Accepted: c.Accepted.Load(),
		Rejected: c.Rejected.Load(), Duplicates: c.Duplicates.Load(), Refused: c.Refused.Load(),
		Seals: c.Seals.Load(), Rollbacks: c.Rollbacks.Load(), CursorEvents: c.CursorEvents.Load(),
		IllegalEvents: c.IllegalEvents.Load(), Snapshots: c.Snapshots.Load(), Restores: c.Restores.Load(),
		Adoptions:          c.Adoptions.Load(),
		SubscribersDropped: m.hub.dropped.Load(), PayloadBytes: c.PayloadBytes.Load(),
		Tree: size, FoldedBytes: folded,
	}
}

// Receipt returns the answer that a repetition of a session's sequence number would get. It changes nothing.
func (r *Reader) Receipt(id, sequence uint64) session.Receipt {
	return r.r.sessions.Receipt(id, sequence)
}

// KeyRetentionMs returns how long after its last use an idempotency key can be expected to be kept.
func (r *Reader) KeyRetentionMs(id [16]byte) int64 { return r.r.sessions.KeyRetentionMs(id) }

// BatchOf finds the batch that holds a submission, even a rejected one. It searches all batches that are not finalized,
// sealed or not, and the finalized ones that are retained. It does not find submissions that a rollback removed.
func (r *Reader) BatchOf(id, sequence uint64) (batch uint64, found bool) {
	holds := func(o Origin) bool { return o.Session == id && o.From <= sequence && sequence <= o.To }
	if slices.ContainsFunc(r.r.open.origins, holds) {
		return r.r.openNumber(), true
	}
	for _, s := range r.r.cuts {
		if slices.ContainsFunc(s.open.origins, holds) {
			return s.number, true
		}
	}
	for _, b := range slices.Backward(r.r.sealed) {
		i, exact := slices.BinarySearchFunc(b.Origins, Origin{Session: id, From: sequence}, func(a, b Origin) int {
			return cmp.Or(cmp.Compare(a.Session, b.Session), cmp.Compare(a.From, b.From))
		})
		if exact || i > 0 && holds(b.Origins[i-1]) {
			return b.Header.Number, true
		}
	}
	return 0, false
}
