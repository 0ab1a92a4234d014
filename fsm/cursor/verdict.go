package cursor

import "slices"

// A verdict is about a pair of layers, and replaces the one before it. It keeps the time since which the pair has had its
// finding, and the time of its last change, through snapshots, restarts and failovers. Causes that may pass are kept apart from
// those that cannot.

// Finding is the result of comparing two layers.
type Finding uint8

// Findings of the checker.
const (
	Consistent Finding = 1 + iota
	Lagging
	Stalled
	Missing
	Divergent
	Foreign
	Reverted
	Unknown
)

// Cause is the reason for a finding.
type Cause uint8

// Causes. Those before CauseWrongBytes may pass without help.
const (
	CauseNone          Cause = 1 + iota // the layers agree
	CauseLag                            // a head is behind
	CauseUnreachable                    // a layer or a provider did not answer
	CauseMoving                         // the chain moved while it was read, or an endpoint is behind
	CauseBehind                         // another layer shows a batch that the replica has not applied
	CauseAbsent                         // every provider answered, and none has the payload yet
	CauseWrongBytes                     // a provider has other bytes under the payload's name
	CauseContradiction                  // two sources contradict each other about the same batch or block
	CauseWithdrawn                      // L1 took a batch back
)

// Fatal reports whether the cause stays until an operator or a reconciliation removes it.
func (c Cause) Fatal() bool { return c >= CauseWrongBytes }

// Verdict is the checker's result for a pair of layers. Only Consistent has the cause CauseNone. Divergent, Foreign and Reverted
// have a fatal cause.
type Verdict struct {
	Pair    Pair
	Batch   uint64
	Finding Finding
	Cause   Cause
	Detail  string
}

// VerdictRecord is the last verdict for a pair of layers.
type VerdictRecord struct {
	Verdict
	// FirstIndex and FirstMs say since when the pair has had this finding without a break.
	FirstIndex uint64
	FirstMs    int64
	// Index and TimeMs say when the verdict last changed.
	Index  uint64
	TimeMs int64
}

var (
	findingNames = [...]string{
		"", "consistent", "lagging", "stalled", "missing", "divergent", "foreign", "reverted", "unknown",
	}
	causeNames = [...]string{
		"", "none", "lag", "unreachable", "moving", "behind", "absent", "wrong_bytes", "contradiction", "withdrawn",
	}
)

const (
	lastFinding = Finding(len(findingNames) - 1)
	lastCause   = Cause(len(causeNames) - 1)
)

// Findings returns all findings, in ascending order.
func Findings() []Finding { return upTo(lastFinding) }

func (f Finding) String() string { return nameFrom(findingNames[:], uint8(f)) }

func (c Cause) String() string { return nameFrom(causeNames[:], uint8(c)) }

// Stops reports whether two layers contradict each other, so that an operator or a reconciliation has to decide. Delays, silence
// and missing data are no contradictions.
func (f Finding) Stops() bool { return f == Divergent || f == Foreign || f == Reverted }

// wellFormed reports whether the parts of a verdict fit each other.
func (v *Verdict) wellFormed() bool {
	return v.Pair > 0 && v.Pair <= lastPair && v.Finding > 0 && v.Finding <= lastFinding &&
		v.Cause > 0 && v.Cause <= lastCause && len(v.Detail) <= MaxText &&
		(v.Finding == Consistent) == (v.Cause == CauseNone) && (v.Cause.Fatal() || !v.Finding.Stops())
}

// Verdicts returns the last verdict of each pair, sorted by pair.
func (c *Cursor) Verdicts() []VerdictRecord { return slices.Clone(c.verdicts) }

// LastVerdict returns the last verdict of a pair.
func (c *Cursor) LastVerdict(pair Pair) (VerdictRecord, bool) {
	for _, v := range c.verdicts {
		if v.Pair == pair {
			return v, true
		}
	}
	return VerdictRecord{}, false
}

func (v Verdict) apply(c *Cursor, at Context) error {
	if !v.wellFormed() {
		return ErrMalformed
	}
	if last, ok := c.LastVerdict(v.Pair); ok && last.Verdict == v {
		return errRepeat
	}
	if _, disputed := c.Dispute(); v.Pair == LocalCore && (disputed || v.Finding.Stops() || !c.UsesCore()) {
		// The check is out of date. Only the rules in core.go begin and end a dispute, or the use of a core.
		return errRepeat
	}
	c.setVerdict(v, at)
	return nil
}

// setVerdict stores the last verdict of a pair. If the verdict halts anchoring, the halt lasts until a reconciliation
// or an operator ends it.
func (c *Cursor) setVerdict(v Verdict, at Context) {
	v.Detail = Clip(v.Detail, MaxText)
	c.storeVerdict(v, at)
	if c.HaltsOn(v) {
		c.HaltFor(v.Halting(), v.Exit(), at)
	}
}

// storeVerdict replaces the last verdict of a pair, and notes a contradiction in the audit trail.
func (c *Cursor) storeVerdict(v Verdict, at Context) {
	rec := VerdictRecord{Verdict: v, FirstIndex: at.Index, FirstMs: at.TimeMs, Index: at.Index, TimeMs: at.TimeMs}
	i, known := slices.BinarySearchFunc(c.verdicts, v.Pair, func(r VerdictRecord, p Pair) int { return int(r.Pair) - int(p) })
	switch {
	case !known:
		c.verdicts = slices.Insert(c.verdicts, i, rec)
	case c.verdicts[i].Finding == v.Finding:
		rec.FirstIndex, rec.FirstMs = c.verdicts[i].FirstIndex, c.verdicts[i].FirstMs
		fallthrough
	default:
		c.verdicts[i] = rec
	}
	if v.Finding.Stops() {
		c.addAudit(at, AuditVerdict, v.Batch, v.Pair.String()+" "+v.Finding.String(), v.Detail)
	}
}

func (v Verdict) since() uint32 { return v.Pair.row().since }

func (v *Verdict) fields(c *codec) {
	enum(c, &v.Pair, lastPair)
	c.uint(&v.Batch)
	enum(c, &v.Finding, lastFinding)
	enum(c, &v.Cause, lastCause)
	c.text(&v.Detail)
}

func (c *codec) verdictRecord(v *VerdictRecord) {
	v.fields(c)
	c.uint(&v.FirstIndex)
	c.ms(&v.FirstMs)
	c.uint(&v.Index)
	c.ms(&v.TimeMs)
}

// verdictsWellFormed checks the rules that the walk over the fields does not: each pair has one verdict, its parts fit each
// other, and it did not change before it began.
func (c *Cursor) verdictsWellFormed() bool {
	for i := range c.verdicts {
		v := &c.verdicts[i]
		if !v.wellFormed() || v.Index < v.FirstIndex || i > 0 && c.verdicts[i-1].Pair >= v.Pair {
			return false
		}
	}
	return true
}
