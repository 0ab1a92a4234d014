package cursor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// A trading core states the checksums of its own state at the end of a batch. One core counts, and its statements move
// the attested head. The others are standbys, whose newest statements are only kept for operators.
//
// A statement that differs begins a dispute if its core counts or wrote the batch (holders.go). A dispute is the verdict
// Divergent about LocalCore, and the attested head stalls during it.
// The core then reloads Holdfast's state, so its next statement agrees whether
// or not the order flow was right. That ends the dispute only if the core is not required. Otherwise the dispute halts
// anchoring, and lasts until an operator ends the halt.

// Bounds of the record of cores.
const (
	MaxCoreName = command.MaxHolder // bytes
	MaxCores    = 16                // whose newest statement is kept; one more replaces the longest silent one
)

// NoCore is the value of SettingCoreName that names no core. It overrides a name in the genesis.
const NoCore = "none"

// coreRecord is the cursor's record of trading cores. It is zero below minimum version 3.
type coreRecord struct {
	required bool   // the genesis's value of SettingCoreRequired
	name     string // the genesis's value of SettingCoreName
	holder   string // of the lease, or its last holder if it has ended; empty while it is free
	held     bool

	agreed  uint64 // newest batch with which the counting core agreed; the attested head, except during a dispute
	differs uint64 // newest batch of the dispute; 0 once the core has agreed with it or a later one

	statements []Attestation // the newest of each core, the oldest first; replaced, never written
}

// Attestation is a core's newest statement.
type Attestation struct {
	Core   string
	Batch  uint64
	Equal  bool
	TimeMs int64

	caller string
}

// Attested states a trading core's checksums at the end of a batch. It covers the earlier batches too.
type Attested struct {
	Core       string
	Batch      uint64
	Sealed     Hash // header hash of the batch, because another one may have its number by now
	Stated     state.Checksums
	OrdersOnly bool // the core has no ledger, and Stated.Funds is 0
	TimeMs     int64

	// Caller is the identity that TLS has proven, or empty. Only an [AttestedBy] has it in the log.
	Caller string
	// Own is not in the log. Each replica fills in its own checksums of the batch before it applies the event.
	Own state.Checksums
}

func (e *Attested) fields(c *codec) {
	c.text(&e.Core)
	c.uint(&e.Batch)
	c.hash(&e.Sealed)
	c.uint(&e.Stated.Orders)
	c.uint(&e.Stated.Funds)
	c.flag(&e.OrdersOnly)
	c.ms(&e.TimeMs)
}

// Difference describes how the stated checksums differ from Own; it is empty if they are equal.
func (e Attested) Difference() string {
	var parts []string
	if e.Stated.Orders != e.Own.Orders {
		parts = append(parts, fmt.Sprintf("orders %d instead of %d", e.Stated.Orders, e.Own.Orders))
	}
	if !e.OrdersOnly && e.Stated.Funds != e.Own.Funds {
		parts = append(parts, fmt.Sprintf("funds %d instead of %d", e.Stated.Funds, e.Own.Funds))
	}
	if len(parts) == 0 {
		return ""
	}
	return fmt.Sprintf("core %s states other checksums for batch %d: %s", e.Core, e.Batch, strings.Join(parts, ", "))
}

func (e Attested) apply(c *Cursor, at Context) error {
	switch b := c.record(e.Batch); {
	case e.Core == "" || len(e.Core) > MaxCoreName || e.OrdersOnly && e.Stated.Funds != 0:
		return ErrMalformed
	case e.Batch == 0 || e.Batch > c.heads.Sealed:
		return ErrUnknownBatch
	case b != nil && b.HeaderHash != e.Sealed: // a batch without a record is final, so its number is unambiguous
		return ErrHeaderMismatch
	}
	difference := e.Difference()
	if !c.borrowsName(&e) {
		c.keepStatement(Attestation{
			Core: e.Core, Batch: e.Batch, Equal: difference == "", TimeMs: at.TimeMs, caller: e.Caller,
		})
	}
	if difference != "" {
		c.NoteDifference(e.Core, e.Batch, difference+fromCaller(e.Caller), at)
	}
	if c.Contests(&e) {
		c.core.differs = max(c.core.differs, e.Batch)
		_, disputed := c.Dispute()
		if disputed && at.MinVersion >= TypedHalts && c.removedSince(c.AsHalt(LocalCore)) {
			// The remedy of the old dispute is by now a plain resume, which would accept this batch unseen.
			c.removeHalts(func(h HaltRecord) bool { return h.Kind == HaltCoreDispute })
			disputed = false
		}
		if !disputed {
			c.setVerdict(Verdict{
				Pair: LocalCore, Batch: e.Batch, Finding: Divergent, Cause: CauseContradiction, Detail: difference,
			}, at)
		}
	}
	c.settleCore(at)
	return nil
}

func fromCaller(caller string) string {
	if caller == "" {
		return ""
	}
	return "; sent by " + caller
}

func (c *Cursor) keepStatement(a Attestation) {
	others := slices.Clone(c.core.statements)
	others = slices.DeleteFunc(others, func(old Attestation) bool { return old.Core == a.Core })
	c.core.statements = append(others[max(0, len(others)-MaxCores+1):], a)
}

// agree notes that the counting core agrees with batch n.
func (c *Cursor) agree(n uint64) {
	c.core.agreed = max(c.core.agreed, n)
	if n >= c.core.differs {
		c.core.differs = 0
	}
}

// settleCore derives the dispute, its halt, the attested head and the presence of the pair's verdict from the record of
// cores and the settings. It runs after every change of either.
func (c *Cursor) settleCore(at Context) {
	// A standby that takes over does not attest the same batch again, so its newest statement counts from then on.
	for _, a := range c.core.statements {
		if a.Equal && a.Core == c.CountingCore() {
			c.agree(a.Batch)
		}
	}
	last, known := c.LastVerdict(LocalCore)
	disputed := last.Finding == Divergent
	switch {
	case disputed && c.HaltsOn(last.Verdict):
		c.haltForDispute(last.Verdict, at)
	case disputed && c.core.differs == 0, c.core.agreed > c.heads.Attested && (!known || last.Finding == Unknown):
		c.recordAgreement(at)
	}
	if !c.UsesCore() {
		c.verdicts = slices.DeleteFunc(c.verdicts, func(v VerdictRecord) bool { return v.Pair == LocalCore })
		c.core.differs = 0
	}
	if _, disputed = c.Dispute(); !disputed {
		c.heads.Attested = c.core.agreed
	}
}

// recordAgreement records that nothing is disputed. The checker then says whether the core lags.
func (c *Cursor) recordAgreement(at Context) {
	c.core.differs = 0
	c.setVerdict(Verdict{Pair: LocalCore, Batch: c.core.agreed, Finding: Consistent, Cause: CauseNone}, at)
}

// haltForDispute makes sure that a halt of anchoring names the dispute. Below TypedHalts that may be an older halt. An
// operator who ends it ends the dispute too, and must know that.
func (c *Cursor) haltForDispute(v Verdict, at Context) {
	c.HaltFor(v.Halting(), v.Exit(), at)
	if at.MinVersion < TypedHalts {
		c.nameInOldHalt(ScopeAnchoring, v.Halting().Reason)
	}
}

// rollBackCore forgets what cores stated about the batches above n.
func (c *Cursor) rollBackCore(n uint64, at Context) {
	r := &c.core
	c.holders.limitTenures(n)
	c.heads.Attested, r.agreed, r.differs = min(c.heads.Attested, n), min(r.agreed, n), min(r.differs, n)
	if v, disputed := c.Dispute(); disputed && v.Batch > n {
		r.differs = 0
	}
	r.statements = slices.DeleteFunc(slices.Clone(r.statements), func(a Attestation) bool { return a.Batch > n })
	c.settleCore(at)
}

// SetCoreDefaults gives the cursor the genesis's values of SettingCoreRequired and SettingCoreName.
func (c *Cursor) SetCoreDefaults(required bool, name string) {
	c.core.required, c.core.name = required, name
}

// FollowLease tells the cursor about the sequencer's lease. holder is the core that holds it or, once it has ended,
// held it last; it is empty while the lease is free. confirmed is the accepted sequence up to which a holder in checked
// mode has claimed the right checksums, which attests every batch that ends there or earlier. A call that changes
// nothing is cheap.
func (c *Cursor) FollowLease(holder string, held bool, confirmed uint64, at Context) {
	n := max(c.core.agreed+1, c.heads.Finalized)
	for b := c.record(n); b != nil && b.LastSequence <= confirmed; b = c.record(n) {
		n++
	}
	attests := n > max(c.core.agreed+1, c.heads.Finalized)
	if !attests && holder == c.core.holder && held == c.core.held {
		return
	}
	c.unshare()
	c.core.holder, c.core.held = holder, held
	if attests {
		c.agree(n - 1)
	}
	c.settleCore(at)
}

// CoreRequired reports whether the cursor refuses to anchor an unattested batch. Displays want [Cursor.AwaitsCore].
func (c *Cursor) CoreRequired() bool {
	if value, given := c.Setting(SettingCoreRequired, 0); given {
		return value == 1
	}
	return c.core.required
}

// CountingCore returns the name of the core whose statements count; it is empty if there is none. That is the holder of
// the lease, or else the core that the settings name, or else the last holder of a lease that has ended.
func (c *Cursor) CountingCore() string {
	name, _ := c.TextSetting(SettingCoreName, c.core.name)
	if c.core.held || name == NoCore {
		return c.core.holder
	}
	return cmp.Or(name, c.core.holder)
}

// UsesCore reports whether the pair LocalCore is compared: if a core is required, or if one counts and has attested.
func (c *Cursor) UsesCore() bool {
	_, disputed := c.Dispute()
	return c.CoreRequired() || c.CountingCore() != "" && (c.core.agreed > 0 || disputed)
}

// Dispute returns the verdict about the first statement of the counting core that differed, while the dispute lasts.
func (c *Cursor) Dispute() (Verdict, bool) {
	last, _ := c.LastVerdict(LocalCore)
	return last.Verdict, last.Finding == Divergent
}

// Attestations returns the newest statement of each core, sorted by name.
func (c *Cursor) Attestations() []Attestation {
	return slices.SortedFunc(slices.Values(c.core.statements), func(a, b Attestation) int {
		return strings.Compare(a.Core, b.Core)
	})
}

func (r *coreRecord) empty() bool {
	return !r.required && r.name == "" && r.holder == "" && !r.held && r.agreed == 0 && r.differs == 0 &&
		len(r.statements) == 0
}

// coreRecord walks the attested head and the record of cores.
func (c *codec) coreRecord(x *Cursor) {
	r := &x.core
	c.uint(&x.heads.Attested)
	c.flag(&r.required)
	c.text(&r.name)
	c.text(&r.holder)
	c.flag(&r.held)
	c.uint(&r.agreed)
	c.uint(&r.differs)
	list(c, &r.statements, MaxCores, 12, func(c *codec, a *Attestation) {
		c.text(&a.Core)
		c.uint(&a.Batch)
		c.flag(&a.Equal)
		c.ms(&a.TimeMs)
	})
	if c.r != nil && (x.heads.Attested > r.agreed || max(r.agreed, r.differs) > x.heads.Sealed) {
		c.r.Fail(command.ErrValue)
	}
}
