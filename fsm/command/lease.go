package command

import "strconv"

// The commands of the sequencer's lease. Replicas accept them from minimum version 3 on.

// Limits of a lease's terms.
const (
	MaxHolder  = 64 // bytes
	MinLeaseMs = 100
	MaxLeaseMs = 600_000
	MaxGraceMs = 24 * 60 * 60 * 1000
)

// CoreMode says who matches orders first. Its values never change their meaning.
type CoreMode uint8

// The modes.
const (
	Attested CoreMode = iota // Holdfast matches, and the core follows
	Checked                  // the core matches, and each submission carries its Claim
	coreModes
)

func (m CoreMode) String() string {
	if m >= coreModes {
		return "mode_" + strconv.Itoa(int(m))
	}
	return [...]string{"attested", "checked"}[m]
}

// DeadMansSwitch says what happens if a lease has ended and no successor comes in time. Its values never change their
// meaning.
type DeadMansSwitch uint8

// The choices.
const (
	SwitchOff        DeadMansSwitch = iota
	SwitchCancelOnly                // every open market becomes cancel-only
	SwitchCancelAll                 // every resting order is cancelled, except in halted markets
	deadMansSwitches
)

func (s DeadMansSwitch) String() string {
	if s >= deadMansSwitches {
		return "switch_" + strconv.Itoa(int(s))
	}
	return [...]string{"off", "cancel_only", "cancel_all"}[s]
}

// Protocol2 is the second protocol between Holdfast and the holder of a lease, in which no trader can end the lease.
// Replicas accept it from minimum version 4 on. The first protocol has the number 0.
const Protocol2 = 2

// LeaseTerms are what the holder of a lease chooses. The protocol shares a byte with the mode, so the terms of the first
// protocol have the encoding that older replicas know.
//
//	holder string | protocol << 4 + mode u8 | duration i64 | switch u8 | grace i64
type LeaseTerms struct {
	Holder     string // name of the core
	Mode       CoreMode
	DurationMs int64 // how long the lease lasts without a renewal
	Switch     DeadMansSwitch
	GraceMs    int64 // from the lease's end to the dead man's switch
	Protocol   uint8 // 0 or Protocol2
}

// WriteLeaseTerms appends the encoding of t.
func WriteLeaseTerms(w *Writer, t LeaseTerms) {
	w.String(t.Holder, MaxHolder)
	w.U8(t.Protocol<<4 | uint8(t.Mode))
	w.I64(t.DurationMs)
	w.U8(uint8(t.Switch))
	w.I64(t.GraceMs)
}

// ReadLeaseTerms reads what WriteLeaseTerms wrote, and refuses values beyond their limits.
func ReadLeaseTerms(r *Reader) LeaseTerms {
	holder, mode := r.String(MaxHolder), r.U8()
	t := LeaseTerms{
		Holder: holder, Mode: CoreMode(mode & 0xf), Protocol: mode >> 4, DurationMs: r.I64(),
		Switch: DeadMansSwitch(r.U8()), GraceMs: r.I64(),
	}
	if t.Holder == "" || t.Mode >= coreModes || t.DurationMs < MinLeaseMs || t.DurationMs > MaxLeaseMs ||
		t.Switch >= deadMansSwitches || t.GraceMs < 0 || t.GraceMs > MaxGraceMs ||
		t.Protocol != 0 && t.Protocol != Protocol2 {
		r.Fail(ErrValue)
	}
	return t
}

// Lead takes the lease if its epoch is still the expected one, and opens the lease's session.
//
//	expectedEpoch u64 | takeOver bool | nonce 16 | owner string | terms | refuseUsed i64 | time i64
type Lead struct {
	ExpectedEpoch uint64
	TakeOver      bool     // even if the lease is held
	Nonce         [16]byte // tells a repeated command from that of a rival
	Owner         string   // of the session
	Terms         LeaseTerms
	RefuseUsedMs  int64 // how long the session refuses used client ids (fsm/session); 0 for not at all
	TimeMs        int64
}

// Append appends the encoding.
func (l Lead) Append(dst []byte) []byte {
	w := Writer{Buf: dst}
	w.U64(l.ExpectedEpoch)
	w.Bool(l.TakeOver)
	w.Fixed(l.Nonce[:])
	w.String(l.Owner, MaxNode)
	WriteLeaseTerms(&w, l.Terms)
	w.I64(l.RefuseUsedMs)
	w.I64(l.TimeMs)
	return w.Buf
}

// DecodeLead decodes a TypeLead body.
func DecodeLead(body []byte) (Lead, error) {
	r := NewReader(body)
	l := Lead{ExpectedEpoch: r.U64(), TakeOver: r.Bool()}
	r.Fixed(l.Nonce[:])
	l.Owner, l.Terms, l.RefuseUsedMs, l.TimeMs = r.String(MaxNode), ReadLeaseTerms(r), r.I64(), r.I64()
	return l, done(r, TypeLead)
}

// LeaseAction is what a LeaseChange does. Its values never change their meaning.
type LeaseAction uint8

// The holder asks for the first two actions and the last, and an operator for the third. The leader's timers propose the
// others.
const (
	LeaseRenew LeaseAction = iota
	LeaseResign
	LeaseRelease // of any lease: Session is 0
	LeaseExpire  // unless a renewal came after the one at Raft index Seen
	LeaseCredit  // ends a checked lease and credits deposits, unless those below index Seen are credited by now
	LeaseSwitch  // one step of the dead man's switch
	LeaseConsume // consumes the due entries of the L1 queue, if the next one has index Seen; from minimum version 4 on
	leaseActions
)

// LeaseChange acts on the lease that has a session.
//
//	action u8 | session u64 | seen u64 | time i64
type LeaseChange struct {
	Action  LeaseAction
	Session uint64 // the reference that Lead returned
	Seen    uint64 // what the leader saw when it started the timer; see the actions
	TimeMs  int64
}

// Append appends the encoding.
func (c LeaseChange) Append(dst []byte) []byte {
	w := Writer{Buf: dst}
	w.U8(uint8(c.Action))
	w.U64(c.Session)
	w.U64(c.Seen)
	w.I64(c.TimeMs)
	return w.Buf
}

// DecodeLeaseChange decodes a TypeLeaseChange body.
func DecodeLeaseChange(body []byte) (LeaseChange, error) {
	r := NewReader(body)
	c := LeaseChange{Action: LeaseAction(r.U8()), Session: r.U64(), Seen: r.U64(), TimeMs: r.I64()}
	if c.Action >= leaseActions {
		r.Fail(ErrValue)
	}
	return c, done(r, TypeLeaseChange)
}
