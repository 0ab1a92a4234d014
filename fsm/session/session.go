package session

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Each sequence number is accepted once. The table never writes a record that a capture may read: edit copies it
// first.

// Errors of Open and Close.
var (
	ErrTooManySessions = errors.New("session: too many open sessions")
	ErrNonceTaken      = errors.New("session: the nonce belongs to another owner's session")
	ErrUnknown         = errors.New("session: no such session")
)

// Status is the outcome of one submission.
type Status uint8

// Statuses. Only with Executed and Duplicate does the state's receipt have a meaning.
const (
	Executed       Status = 1 + iota // took effect now; the receipt's code says how
	Duplicate                        // took effect before; this is the first receipt
	Gap                              // the sequence number is above the next one; not executed
	UnknownSession                   // no such session was ever opened here
	Expired                          // the session expired or was closed; not executed now
	Reverted                         // a rollback removed it; never executed again
	Halted                           // intake is halted; not executed, retry later
	Acknowledged                     // the number was used, and the client has acknowledged its receipt; not executed
	WindowFull                       // too many unacknowledged receipts, used client ids or keys; not executed
	Fenced                           // another program has resumed the session, or its lease has ended; not executed
	Conflict                         // the sequence number or the key was used for another transition; not executed
)

func (s Status) String() string {
	names := [...]string{
		"", "executed", "duplicate", "gap", "unknown_session", "expired", "reverted", "halted", "acknowledged", "window_full",
		"fenced", "conflict",
	}
	if s == 0 || int(s) >= len(names) {
		return fmt.Sprintf("status_%d", uint8(s))
	}
	return names[s]
}

// AmendAddsSize rejects an amend without command.AddSize whose size is above the order's remaining size; set by package
// fsm. Like ClientIDQuota, it is unknown to the zkVM programs.
const AmendAddsSize state.Code = 65

// CodeName returns the name of a receipt's code, also of one that package state does not know.
func CodeName(code state.Code) string {
	if code == ClientIDQuota {
		return "client_id_quota"
	}
	if code == AmendAddsSize {
		return "amend_adds_size"
	}
	return code.String()
}

// Receipt is the answer to one submission. Its Fills and Reductions must not be changed.
type Receipt struct {
	state.Receipt
	Session, Sequence uint64 // of the session; Receipt.Sequence is the state's
	Index             uint64 // Raft index of the command that executed it
	Batch             uint64 // the batch that holds it; it may still be open
	Status            Status
	// TimeMs is the log time of the execution. If it is 0, the receipt must have no details (see the package comment),
	// because the table would lose them in a snapshot.
	TimeMs int64
}

// Info describes one session.
type Info struct {
	ID           uint64
	Owner        string
	Next         uint64 // next sequence number
	Low          uint64 // newest acknowledged sequence number
	LastActiveMs int64
	Resumed      bool   // its opener is not its owner any more
	Stops        bool   // on a rollback that removes one of its submissions
	StoppedBy    uint64 // the rollback that it must acknowledge; 0 for none
	Held         int    // unacknowledged receipts, with their fills and reductions
}

// Limits bounds a table. They must be the same on every replica.
type Limits struct {
	MaxInFlight int   // unacknowledged receipts per session
	MaxSessions int   // open sessions
	ExpiryMs    int64 // log time without a command after which a session expires
	Owners      bool  // sessions have owners, and receipts a fingerprint of their transition
	MaxHeld     int   // receipts, fills and reductions of all sessions together; 0 for no bound
}

// Range is a run of sequence numbers, both ends included.
type Range struct{ From, To uint64 }

type revertedRanges struct {
	session uint64
	ranges  []Range // sorted, disjoint
}

type storedReceipt struct {
	Receipt
	fingerprint uint64 // the transition's fingerprint; 0 if the table had no owners
}

type record struct {
	id       uint64
	nonce    [16]byte
	owner    string
	next     uint64
	low      uint64
	lastMs   int64
	resumed  uint64 // how often the session was resumed; determines its owner
	refuseMs int64  // how long the table keeps the client ids of its orders; 0 for not at all
	lease    leasing
	receipts receiptList // of the sequences low+1 to next-1
	held     int         // receipts, with their fills and reductions

	stops     bool   // on a rollback; see stop.go
	stoppedBy uint64 // the newest such rollback, until it is acknowledged

	written uint64   // generation of the last write
	digest  [32]byte // its part of the table's sum
	dirty   bool     // digest is out of date, and the id is in the table's list
}

// Table holds all sessions. It has one writer.
type Table struct {
	limits   Limits
	next     uint64 // next id
	sessions []*record
	byNonce  map[[16]byte]uint64 // for lookups only: a loop over it would have no fixed order
	held     int                 // of all sessions
	reverted []revertedRanges    // sorted by session
	used     usedIDs
	memory   receiptMemory
	keys     keyTable

	generation     uint64 // increases with each capture
	shared         bool   // a capture shares the slice of sessions
	sum            sum
	dirty          []uint64
	revertedDigest [32]byte
	revertedFresh  bool
}

// New returns an empty table.
func New(limits Limits) *Table {
	t := &Table{limits: limits, next: 1, byNonce: map[[16]byte]uint64{}}
	t.memory.slots.most, t.memory.encoded.most = maxSpareSlots, maxSpareBytes
	return t
}

// NewFrom returns an empty table whose ids begin at next. Lower ids answer as expired. So a lineage that continues
// another one without its sessions uses none of their ids again.
func NewFrom(limits Limits, next uint64) *Table {
	t := New(limits)
	t.Skip(next)
	return t
}

// Skip makes the next session's id, and the number of the next submission with a key, at least next. Existing sessions
// and keys stay.
func (t *Table) Skip(next uint64) {
	t.next = max(t.next, next)
	if t.keys.session != 0 {
		t.keys.last = max(t.keys.last, next)
	}
}

// Len returns how many sessions are open.
func (t *Table) Len() int { return len(t.sessions) }

// Info describes a session.
func (t *Table) Info(id uint64) (Info, bool) {
	i, ok := t.find(id)
	if !ok {
		return Info{}, false
	}
	return t.sessions[i].info(), true
}

func (r *record) info() Info {
	return Info{
		ID: r.id, Owner: r.owner, Next: r.next, Low: r.low, LastActiveMs: r.lastMs, Held: r.held,
		Resumed: r.resumed > 0, Stops: r.stops, StoppedBy: r.stoppedBy,
	}
}

// Each calls fn for each session, beginning at an id, until fn returns false.
func (t *Table) Each(from uint64, fn func(Info) bool) {
	i, _ := t.find(from)
	for _, r := range t.sessions[i:] {
		if !fn(r.info()) {
			return
		}
	}
}

// Open opens a session, or finds the one that was opened with the same nonce and owner. It returns the session's
// reference.
func (t *Table) Open(nonce [16]byte, owner string, nowMs int64) (uint64, error) {
	return t.open(nonce, owner, nowMs, t.limits.MaxSessions)
}

// OpenSpare is Open without the limit on the number of sessions. The caller bounds how often it is used.
func (t *Table) OpenSpare(nonce [16]byte, owner string, nowMs int64) (uint64, error) {
	return t.open(nonce, owner, nowMs, math.MaxInt)
}

// SetLimits changes the limits. Sessions and receipts beyond a lower limit stay.
func (t *Table) SetLimits(limits Limits) { t.limits = limits }

func (t *Table) open(nonce [16]byte, owner string, nowMs int64, most int) (uint64, error) {
	if id, ok := t.byNonce[nonce]; ok {
		if i, alive := t.live(id, nowMs); alive {
			if t.sessions[i].owner != owner {
				return 0, ErrNonceTaken
			}
			r := t.edit(i)
			r.lastMs = nowMs
			return t.reference(r), nil
		}
	}
	if k := t.liveKey(nonce, nowMs); k != nil && k.key.Caller == hashCaller(owner) {
		return 0, ErrKeyed // a call that began before keyed entries did would execute it again
	}
	if len(t.sessions) >= most {
		t.Sweep(nowMs)
	}
	if len(t.sessions) >= most {
		return 0, fmt.Errorf("%d sessions: %w", len(t.sessions), ErrTooManySessions)
	}
	r := t.add(&record{nonce: nonce, owner: owner, lastMs: nowMs})
	t.byNonce[nonce] = r.id
	return t.reference(r), nil
}

// add gives a new session the next id.
func (t *Table) add(r *record) *record {
	r.id, r.next, r.written = t.next, 1, t.generation
	t.next++
	t.unshare()
	t.sessions = append(t.sessions, r)
	t.markDirty(r)
	return r
}

// Close ends a session. Afterwards the table answers for it as for an expired one.
func (t *Table) Close(reference uint64, nowMs int64) error {
	id, owner := t.split(reference)
	i, ok := t.live(id, nowMs)
	if !ok {
		return fmt.Errorf("session %d: %w", id, ErrUnknown)
	}
	if r := t.sessions[i]; r.lease == leaseHeld || r.lease == leaseEnded && t.fences(r, owner) {
		return fmt.Errorf("session %d: %w", id, ErrLeased)
	}
	if t.fences(t.sessions[i], owner) {
		return fmt.Errorf("session %d: %w", id, ErrFenced)
	}
	t.remove(i)
	return nil
}

// Check decides about one submission, which has a key or a session's reference. If execute is true, the caller calls
// Record: with the answer if that has a code, which rejects the submission, or else after it has applied the submission.
// Otherwise the receipt is the answer. In all cases the answer has the session's id.
func (t *Table) Check(s *command.Submission, nowMs int64) (answer Receipt, execute bool) {
	return t.check(s, nowMs, waitForSpace)
}

// CheckShared is Check for a session that carries the orders of all accounts. An order beyond [IDQuotas] does not make
// it wait, but is rejected with ClientIDQuota.
func (t *Table) CheckShared(s *command.Submission, nowMs int64) (answer Receipt, execute bool) {
	return t.check(s, nowMs, rejectBeyondQuota)
}

// CheckRecent is CheckShared without quotas: a full table forgets its oldest used ids. The session must refuse them for
// at most RecentIDsMs.
func (t *Table) CheckRecent(s *command.Submission, nowMs int64) (answer Receipt, execute bool) {
	return t.check(s, nowMs, forgetOldest)
}

func (t *Table) check(s *command.Submission, nowMs int64, full whenFull) (answer Receipt, execute bool) {
	if s.Key.Stated() {
		return t.checkKey(s, nowMs)
	}
	id, owner := t.split(s.Session)
	sequence := s.Sequence
	answer = Receipt{Session: id, Sequence: sequence}
	if t.Reverted(id, sequence) {
		answer.Status = Reverted
		return answer, false
	}
	i, ok := t.live(id, nowMs)
	if !ok {
		answer.Status = UnknownSession
		if id != 0 && id < t.next {
			answer.Status = Expired
		}
		return answer, false
	}
	if t.fences(t.sessions[i], owner) {
		answer.Status = Fenced
		return answer, false
	}
	r := t.edit(i)
	r.lastMs = nowMs
	switch {
	case r.lease == leaseEnded && sequence >= r.next:
		answer.Status = Fenced
	case sequence == 0 || sequence > r.next:
		answer.Status = Gap
	case sequence == r.next && r.stoppedBy != 0 && !t.full(r):
		answer.Code = state.RollbackUnacknowledged
		return answer, true
	case sequence == r.next:
		if t.full(r) || r.refuseMs > 0 && !t.checkID(&s.Transition, nowMs, full, &answer) {
			answer.Status = WindowFull
			return answer, false
		}
		return answer, true
	case sequence <= r.low:
		answer.Status = Acknowledged
	default:
		first := r.retry(sequence)
		if !first.matches(&s.Transition) {
			answer.Status = Conflict
			return answer, false
		}
		answer = first.Receipt
		answer.Status = Duplicate
	}
	return answer, false
}

// Record stores the receipt of a transition that Check accepted.
func (t *Table) Record(receipt Receipt, of *command.Transition) {
	i, ok := t.find(receipt.Session)
	if !ok || receipt.Sequence != t.sessions[i].next || receipt.Status != Executed {
		panic(fmt.Sprintf("session: receipt of session %d, sequence %d, %s was never let through",
			receipt.Session, receipt.Sequence, receipt.Status))
	}
	r := t.edit(i)
	r.next++
	kept := storedReceipt{Receipt: receipt}
	if t.limits.Owners {
		kept.fingerprint = fingerprint(of)
	}
	t.keepReceipt(r, &kept)
	t.useID(r, of, &receipt.Receipt)
}

// Ack removes the receipts up to low. A number that was not used yet stands for all receipts.
func (t *Table) Ack(reference, low uint64, nowMs int64) {
	id, owner := t.split(reference)
	i, ok := t.live(id, nowMs)
	if !ok || t.fences(t.sessions[i], owner) {
		return
	}
	r := t.edit(i)
	r.lastMs = nowMs
	low = min(low, r.next-1)
	if low <= r.low {
		return
	}
	t.dropReceipts(r, int(low+1-r.base()))
	r.low = low
}

// Sweep removes every session that has expired, and idle ones if all together hold too much. It frees client ids and
// keys too.
func (t *Table) Sweep(nowMs int64) {
	if t.anyExpired(nowMs) {
		t.removeAll(func(r *record) bool { return t.expired(r, nowMs) })
	}
	t.expireIdle(nowMs)
	t.freeIDs(nowMs)
	t.sweepKeys(nowMs)
}

func (t *Table) removeAll(gone func(*record) bool) {
	t.unshare()
	t.sessions = slices.DeleteFunc(t.sessions, func(r *record) bool {
		if !gone(r) {
			return false
		}
		t.forget(r)
		return true
	})
}

// anyExpired reports whether the table still has an expired session.
func (t *Table) anyExpired(nowMs int64) bool {
	return slices.ContainsFunc(t.sessions, func(r *record) bool { return t.expired(r, nowMs) })
}

// Has reports whether the table has a session that was opened with this nonce.
func (t *Table) Has(nonce [16]byte) bool {
	_, ok := t.byNonce[nonce]
	return ok
}

// Revert marks sequence numbers of a session as removed by a rollback, for ever.
func (t *Table) Revert(id uint64, removed Range) {
	if removed.From == 0 || removed.From > removed.To {
		panic(fmt.Sprintf("session: reverted range %d to %d of session %d", removed.From, removed.To, id))
	}
	i, known := t.revertedIndex(id)
	if known {
		t.reverted[i].ranges = merge(t.reverted[i].ranges, removed)
	} else {
		t.reverted = slices.Insert(slices.Clone(t.reverted), i, revertedRanges{id, []Range{removed}})
	}
	t.revertedFresh = false
	if k, ok := t.find(id); ok {
		r := t.edit(k)
		for s := max(removed.From, r.base()); s <= removed.To && s < r.next; s++ {
			t.revertReceipt(r, s)
		}
	}
}

// Reverted reports whether a rollback removed this submission.
func (t *Table) Reverted(id, sequence uint64) bool {
	if len(t.reverted) == 0 {
		return false
	}
	i, known := t.revertedIndex(id)
	return known && slices.ContainsFunc(t.reverted[i].ranges, func(r Range) bool { return r.From <= sequence && sequence <= r.To })
}

// merge adds a range to sorted, disjoint ones, and joins ranges that touch. It never writes the old slice, which a
// capture may read.
func merge(ranges []Range, add Range) []Range {
	out := make([]Range, 0, len(ranges)+1)
	for _, r := range ranges {
		if r.To+1 >= add.From && add.To+1 >= r.From {
			add.From, add.To = min(add.From, r.From), max(add.To, r.To)
		} else {
			out = append(out, r)
		}
	}
	i, _ := slices.BinarySearchFunc(out, add.From, func(r Range, from uint64) int { return cmp.Compare(r.From, from) })
	return slices.Insert(out, i, add)
}

func (t *Table) revertedIndex(id uint64) (int, bool) {
	return slices.BinarySearchFunc(t.reverted, id, func(r revertedRanges, id uint64) int { return cmp.Compare(r.session, id) })
}

// find returns the index of a session, or the index at which it would be. Ids are given out in order. So the
// session's index is its distance from the first id, or less if sessions between them have ended.
func (t *Table) find(id uint64) (int, bool) {
	if len(t.sessions) == 0 || id < t.sessions[0].id {
		return 0, false
	}
	last := min(id-t.sessions[0].id, uint64(len(t.sessions)-1))
	if t.sessions[last].id == id {
		return int(last), true
	}
	return slices.BinarySearchFunc(t.sessions[:last+1], id, func(r *record, id uint64) int { return cmp.Compare(r.id, id) })
}

// live finds a session that has not expired. It removes an expired one.
func (t *Table) live(id uint64, nowMs int64) (int, bool) {
	i, ok := t.find(id)
	if ok && t.expired(t.sessions[i], nowMs) {
		t.remove(i)
		return 0, false
	}
	return i, ok
}

func (t *Table) expired(r *record, nowMs int64) bool {
	return nowMs-r.lastMs > t.limits.ExpiryMs && r.lease != leaseHeld
}

func (t *Table) unshare() {
	if t.shared {
		t.sessions = slices.Clone(t.sessions)
		t.shared = false
	}
}

// edit returns a record that may be written, and marks it as dirty.
func (t *Table) edit(i int) *record {
	r := t.sessions[i]
	if r.written != t.generation {
		t.unshare()
		clone := *r
		clone.receipts = r.receipts.clone()
		clone.written = t.generation
		r = &clone
		t.sessions[i] = r
	}
	t.markDirty(r)
	return r
}

func (t *Table) markDirty(r *record) {
	if !r.dirty {
		r.dirty = true
		t.dirty = append(t.dirty, r.id)
	}
}

func (t *Table) remove(i int) {
	t.unshare()
	t.forget(t.sessions[i])
	t.sessions = slices.Delete(t.sessions, i, i+1)
}

// forget removes a session from the sum and from the nonces, but not from the list.
func (t *Table) forget(r *record) {
	t.sum.sub(r.digest)
	t.held -= r.held
	if t.byNonce[r.nonce] == r.id {
		delete(t.byNonce, r.nonce)
	}
}
