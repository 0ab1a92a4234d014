package session

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A submission with a command.Key has no session. The table numbers all of them as the sequence of one reserved session
// id, so that rollbacks, receipts and finality name them like any other submission. It keeps the receipt of each
// idempotency key, encoded, in a queue for each caller.
//
// Only a caller's own keys decide when one of them is forgotten. If there is no capacity, a new key is refused.

const (
	// MinKeyMs is how long a key is kept after its last use at any rate, unless Limits.ExpiryMs is shorter.
	MinKeyMs = 5 * 60 * 1000
	// MaxKeyed is how many keys, with the fills and reductions of their receipts, the table keeps.
	MaxKeyed = 1 << 20
	// MaxKeyedOfCaller is how many of them may belong to one caller.
	MaxKeyedOfCaller = MaxKeyed / 4 * 3
	// MaxKeyedLong is how many of a caller's may be kept beyond MinKeyMs.
	MaxKeyedLong = MaxKeyed / 2

	// Keys are forgotten a few at a time, so that the end of a burst does not pause intake.
	forgetAtKey, forgetAtSweep = 2, 4096
)

// ErrKeyed refuses to open the session of an idempotency key that was used without one.
var ErrKeyed = errors.New("session: the nonce belongs to an idempotency key")

// NewKey returns the key of a caller's submission. With an empty idempotency key, each submission is a new one. The ID
// is also the nonce of the session that a key has in clusters without keyed entries.
func NewKey(caller, idempotencyKey string) command.Key {
	k := command.Key{Caller: hashCaller(caller)}
	if idempotencyKey != "" {
		text := binary.BigEndian.AppendUint32([]byte("holdfast.v1.SubmitOnce"), uint32(len(caller)))
		sum := sha256.Sum256(append(append(text, caller...), idempotencyKey...))
		copy(k.ID[:], sum[:])
	}
	return k
}

func hashCaller(name string) uint64 {
	sum := sha256.Sum256([]byte(name))
	return binary.BigEndian.Uint64(sum[:]) | 1
}

// keyRecord is the replicated part of a kept key. It never changes, because captures share it.
type keyRecord struct {
	key      command.Key
	sequence uint64
	lastMs   int64
	receipt  []byte // by appendReceipt
}

type keptKey struct {
	keyRecord
	weight  int
	place   int            // index in its caller's queue, plus callerKeys.dropped
	retried *storedReceipt // the answer to a repetition, once a long receipt was retried
}

type callerKeys struct {
	caller        uint64
	queue         []*keptKey // by last use; a key that was used again leaves a nil, but the first is never nil
	dropped       int        // elements that have left the front of queue
	count, weight int
}

type keyTable struct {
	session uint64        // the reserved id; 0 until the first keyed submission
	last    uint64        // the newest sequence number
	callers []*callerKeys // sorted
	weight  int

	byID       map[[16]byte]*keptKey // for lookups only, like bySequence
	bySequence map[uint64]*keptKey
}

// Keyed returns how many keys, with their fills and reductions, the table keeps.
func (t *Table) Keyed() int { return t.keys.weight }

// KeyRetentionMs returns how long after its last use a key can be expected to be kept. It reports the shorter time once
// the key's caller has used three quarters of the room for the longer one, so that a warning precedes the loss.
func (t *Table) KeyRetentionMs(id [16]byte) int64 {
	long := t.byNonce[id] != 0 // the key has a session from before keyed entries
	if k := t.keys.byID[id]; k != nil {
		c := t.keysOf(k.key.Caller)
		since := min(c.count, c.dropped+len(c.queue)-k.place) // this key and the newer ones, or more
		long = since <= t.limits.MaxSessions/2*3/4 && c.weight <= MaxKeyedLong*3/4
	}
	if long {
		return t.limits.ExpiryMs
	}
	return min(t.limits.ExpiryMs, MinKeyMs)
}

// checkKey is Check for a submission with a key.
func (t *Table) checkKey(s *command.Submission, nowMs int64) (answer Receipt, execute bool) {
	if t.keys.session == 0 {
		t.beginKeys(t.next, 0)
		t.next++
	}
	if s.Key.ID != [16]byte{} {
		// The key may have been used before the cluster had keyed entries.
		if i, ok := t.live(t.byNonce[s.Key.ID], nowMs); ok && hashCaller(t.sessions[i].owner) == s.Key.Caller {
			return t.Check(&command.Submission{Session: Opener(t.sessions[i].id), Sequence: 1, Transition: s.Transition}, nowMs)
		}
		if k := t.liveKey(s.Key.ID, nowMs); k != nil {
			t.forgetKey(k)
			used := *k
			used.lastMs = nowMs
			t.keepKey(&used)
			first := t.keyReceipt(k)
			if k.retried == nil && first.weight() >= longReceipt {
				used.retried = new(first)
			}
			if first.Status == Duplicate && !first.hasFingerprintOf(&s.Transition) {
				return Receipt{Session: t.keys.session, Status: Conflict}, false
			}
			return first.Receipt, false
		}
		if !t.roomForKey(s.Key.Caller, nowMs) {
			return Receipt{Session: t.keys.session, Status: WindowFull}, false
		}
	}
	t.keys.last++ // even if a halt refuses the submission: its answer must not name a later one
	return Receipt{Session: t.keys.session, Sequence: t.keys.last}, true
}

// RecordKeyed is Record for a submission with a key.
func (t *Table) RecordKeyed(receipt Receipt, of *command.Submission, nowMs int64) {
	switch {
	case receipt.Session != t.keys.session: // the key has a session from before keyed entries
		t.Record(receipt, &of.Transition)
	case of.Key.ID != [16]byte{}:
		stored := storedReceipt{Receipt: receipt, fingerprint: fingerprint(&of.Transition)}
		encoded := slices.Clone(t.memory.encode(&stored))
		kept := keyRecord{key: of.Key, sequence: receipt.Sequence, lastMs: nowMs, receipt: encoded}
		t.keepKey(&keptKey{keyRecord: kept, weight: stored.weight()})
	}
}

func (t *Table) beginKeys(session, last uint64) {
	t.keys = keyTable{session: session, last: last, byID: map[[16]byte]*keptKey{}, bySequence: map[uint64]*keptKey{}}
}

// liveKey finds a key that has not expired. It forgets an expired one.
func (t *Table) liveKey(id [16]byte, nowMs int64) *keptKey {
	k := t.keys.byID[id]
	if k != nil && nowMs-k.lastMs > t.limits.ExpiryMs {
		t.forgetKey(k)
		return nil
	}
	return k
}

// keyReceipt returns the answer to a repetition of a key's submission.
func (t *Table) keyReceipt(k *keptKey) storedReceipt {
	x := storedReceipt{Status: Reverted}
	if !t.Reverted(t.keys.session, k.sequence) {
		if k.retried != nil {
			return *k.retried
		}
		x = readReceipt(command.NewReader(k.receipt))
		x.Status = Duplicate
	}
	x.Session, x.Sequence = t.keys.session, k.sequence
	return x
}

// roomForKey reports whether a caller may have another key.
func (t *Table) roomForKey(caller uint64, nowMs int64) bool {
	c := t.keysOf(caller)
	t.forgetOldKeys(c, nowMs, forgetAtKey)
	room := func() bool { return t.keys.weight < MaxKeyed && c.weight < MaxKeyedOfCaller }
	if !room() {
		t.forgetOldKeys(c, nowMs, forgetAtSweep)
		t.sweepKeys(nowMs)
	}
	return room()
}

// sweepKeys forgets old keys of all callers.
func (t *Table) sweepKeys(nowMs int64) {
	most := forgetAtSweep
	t.keys.callers = slices.DeleteFunc(t.keys.callers, func(c *callerKeys) bool {
		most -= t.forgetOldKeys(c, nowMs, most)
		return c.count == 0
	})
}

// forgetOldKeys forgets up to most of a caller's keys whose time is over, and returns their number.
func (t *Table) forgetOldKeys(c *callerKeys, nowMs int64, most int) (n int) {
	for ; n < most && c.count > 0; n++ {
		keepMs := t.limits.ExpiryMs
		if c.count > t.limits.MaxSessions/2 || c.weight > MaxKeyedLong {
			keepMs = min(keepMs, MinKeyMs)
		}
		if nowMs-c.queue[0].lastMs <= keepMs {
			break
		}
		t.forgetKey(c.queue[0])
	}
	return n
}

// keysOf returns a caller's keys, and adds the caller if need be.
func (t *Table) keysOf(caller uint64) *callerKeys {
	i, ok := slices.BinarySearchFunc(t.keys.callers, caller, func(c *callerKeys, caller uint64) int {
		return cmp.Compare(c.caller, caller)
	})
	if !ok {
		t.keys.callers = slices.Insert(t.keys.callers, i, &callerKeys{caller: caller})
	}
	return t.keys.callers[i]
}

// keepKey adds a key as its caller's newest.
func (t *Table) keepKey(k *keptKey) {
	c := t.keysOf(k.key.Caller)
	k.place, c.queue = c.dropped+len(c.queue), append(c.queue, k)
	c.count, c.weight, t.keys.weight = c.count+1, c.weight+k.weight, t.keys.weight+k.weight
	t.keys.byID[k.key.ID], t.keys.bySequence[k.sequence] = k, k
	t.sum.add(t.hashKey(k))
}

func (t *Table) forgetKey(k *keptKey) {
	c := t.keysOf(k.key.Caller)
	c.remove(k)
	c.count, c.weight, t.keys.weight = c.count-1, c.weight-k.weight, t.keys.weight-k.weight
	delete(t.keys.byID, k.key.ID)
	delete(t.keys.bySequence, k.sequence)
	t.sum.sub(t.hashKey(k))
}

// remove takes a key out of the queue, and closes the gaps once they are most of it.
func (c *callerKeys) remove(k *keptKey) {
	c.queue[k.place-c.dropped] = nil
	for len(c.queue) > 0 && c.queue[0] == nil {
		c.queue, c.dropped = c.queue[1:], c.dropped+1
	}
	if len(c.queue) > 2*c.count {
		c.queue = slices.DeleteFunc(c.queue, func(x *keptKey) bool { return x == nil })
		for i, x := range c.queue {
			x.place = c.dropped + i
		}
	}
}
