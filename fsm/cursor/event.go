package cursor

import (
	"errors"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Event is one fact about another layer. The package comment says how to add one.
type Event interface {
	// apply checks the event completely before it writes anything. It returns errRepeat if the cursor has the fact already.
	apply(c *Cursor, at Context) error
}

var errRepeat = errors.New("already recorded")

// always stands in a row for the minimum version of something that every release can read.
const always = 0

// eventTypes gives each event its number in the log, its name, the minimum version from which it is allowed, and the
// batch and nonce that a refusal names. No number is ever used again.
var eventTypes = []eventType{
	row(1, "executed", always, func(e Executed) (batch, nonce uint64) { return e.Batch, 0 }),
	row(2, "published", always, func(e Published) (batch, nonce uint64) { return e.Batch, 0 }),
	row(3, "intent", always, func(e Intent) (batch, nonce uint64) { return e.First, e.Nonce }),
	row(4, "replaced", always, func(e Replaced) (batch, nonce uint64) { return 0, e.Nonce }),
	row(5, "included", always, func(e Included) (batch, nonce uint64) { return 0, e.Nonce }),
	row(6, "failed", always, func(e Failed) (batch, nonce uint64) { return 0, e.Nonce }),
	row(7, "at_depth", always, func(e AtDepth) (batch, nonce uint64) { return 0, e.Nonce }),
	row[L1Observed](8, "l1_observed", always, nil),
	row[L1Reorg](9, "l1_reorg", always, nil),
	row(10, "verdict", always, func(e Verdict) (batch, nonce uint64) { return e.Batch, 0 }),
	row(11, "replica_root", always, func(e ReplicaRoot) (batch, nonce uint64) { return e.Batch, 0 }),
	row(12, "filler", always, func(e Filler) (batch, nonce uint64) { return 0, e.Nonce }),
	row[Deposited](13, "deposited", always, nil),
	row[RevertedAcked](14, "reverted_acked", always, nil),
	row(64, "ordered", always, func(e Ordered) (batch, nonce uint64) { return 0, e.Nonce }),
	row[OperatorAction](65, "operator_action", always, nil),
	row(66, "proved", always, func(e Proved) (batch, nonce uint64) { return e.Batch, 0 }),
	row(67, "held", always, func(e Held) (batch, nonce uint64) { return e.Batch, 0 }),
	row(68, "taken_back", always, func(e TakenBack) (batch, nonce uint64) { return e.To, 0 }),
	row(69, "planned", always, func(e Planned) (batch, nonce uint64) { return e.Plan.To, 0 }),
	row[Stepped](70, "stepped", always, nil),
	row[Configured](71, "configured", 2, nil),
	row[Concluded](72, "concluded", 2, nil),
	row(73, "attested", 3, func(e Attested) (batch, nonce uint64) { return e.Batch, 0 }),
	row[WithdrawalLimited](77, "withdrawal_limited", 3, nil),
	row[Queued](74, "queued", 3, nil),
	row[Contract](75, "contract", 3, nil),
	row[PayloadLimit](80, "payload_limit", 3, nil),
	row[RecordLimit](81, "record_limit", 3, nil),
	row[AuditHeld](82, "audit_held", 3, nil),
	row[Named](83, "named", 3, nil),
	row(84, "range_closed", 3, func(e RangeClosed) (batch, nonce uint64) { return e.Last, 0 }),
	row(85, "range_proved", 3, func(e RangeProved) (batch, nonce uint64) { return e.Batch, 0 }),
	row[Halting](haltingNumber, "halt", TypedHalts, nil),
	row[Resuming](91, "resume", TypedHalts, nil),
	row(92, "attested_by", Holders, func(e AttestedBy) (batch, nonce uint64) { return e.Batch, 0 }),
	row(93, "revert_seen", Consents, func(e RevertSeen) (batch, nonce uint64) { return e.First, 0 }),
	row(94, "released", Consents, func(e Released) (batch, nonce uint64) { return e.Batch, 0 }),
}

const haltingNumber = 90

// IsHalting reports whether an encoded event is a [Halting], which must not wait as routine records do.
func IsHalting(encoded []byte) bool { return len(encoded) > 0 && encoded[0] == haltingNumber }

type eventType struct {
	number  uint8
	name    string
	since   uint32
	is      func(Event) bool
	walk    func(*codec, Event) Event // writes the event, or reads one if it is nil
	subject func(Event) (batch, nonce uint64)
}

// walkable is a pointer to an event. The order in which fields visits them is the layout in the log.
type walkable[E any] interface {
	*E
	fields(c *codec)
}

func row[E Event, P walkable[E]](
	number uint8, name string, since uint32, subject func(E) (batch, nonce uint64),
) eventType {
	return eventType{
		number: number, name: name, since: since,
		is: func(ev Event) bool { _, ok := ev.(E); return ok },
		walk: func(c *codec, ev Event) Event {
			e, _ := ev.(E)
			P(&e).fields(c)
			return e
		},
		subject: func(ev Event) (batch, nonce uint64) {
			if e, ok := ev.(E); ok && subject != nil {
				return subject(e)
			}
			return 0, 0
		},
	}
}

func typeOf(ev Event) eventType {
	for _, t := range eventTypes {
		if t.is(ev) {
			return t
		}
	}
	panic(&InvariantError{Rule: fmt.Sprintf("%T has no row in eventTypes", ev)})
}

// Name returns an event's name for logs, metrics and errors.
func Name(ev Event) string { return typeOf(ev).name }

// Since returns the minimum version from which an event may be in the log: that of its own row, or that of the pair,
// the setting or the symbol that it names, whichever is higher. A replica of an older version cannot apply it.
func Since(ev Event) uint32 {
	if named, ok := ev.(interface{ since() uint32 }); ok {
		return max(typeOf(ev).since, named.since())
	}
	return typeOf(ev).since
}

// Apply applies one event. It returns nil or an [*IllegalError]. An event that repeats a recorded fact changes nothing.
func (c *Cursor) Apply(ev Event, at Context) error {
	c.unshare()
	switch err := ev.apply(c, at); {
	case err == nil:
		c.advance()
	case !errors.Is(err, errRepeat):
		c.illegal++
		batch, nonce := typeOf(ev).subject(ev)
		return &IllegalError{Event: Name(ev), Batch: batch, Nonce: nonce, Reason: err}
	}
	return nil
}

// Append appends the event's canonical encoding: its number, then its fields.
func Append(dst []byte, ev Event) []byte {
	c, t := &codec{w: &command.Writer{Buf: dst}}, typeOf(ev)
	c.w.U8(t.number)
	t.walk(c, ev)
	return c.w.Buf
}

// DecodeEvent is the inverse of Append. It copies the bytes that it keeps.
func DecodeEvent(b []byte) (ev Event, err error) {
	c := &codec{r: command.NewReader(b)}
	number := c.r.U8()
	if i := slices.IndexFunc(eventTypes, func(t eventType) bool { return t.number == number }); i >= 0 {
		ev = eventTypes[i].walk(c, nil)
	} else {
		c.r.Fail(command.ErrValue)
	}
	if err = c.r.Done(); err != nil {
		return nil, fmt.Errorf("decode cursor event: %w", err)
	}
	return ev, nil
}
