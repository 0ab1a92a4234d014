package recovery

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// DecisionsReport says what becomes of the replicated state outside the root.
type DecisionsReport struct {
	Source   string   `json:"source"` // of the decisions; empty if none has them
	AsOfMs   int64    `json:"as_of_ms,omitempty"`
	Unknown  bool     `json:"unknown"`             // no source has them
	HeldBack uint64   `json:"held_back,omitempty"` // the first batch that a known decision speaks against
	Halted   bool     `json:"halted"`              // for a further cause than the recovery itself
	Warnings []string `json:"warnings,omitempty"`
	Parts    []Part   `json:"parts"`
}

// Part is one part of that state.
type Part struct {
	Name  string `json:"name"`
	Fate  string `json:"fate"`  // "kept", "derived", "dropped", or "lost" if no source has a part that is to be kept
	Value string `json:"value"` // of a kept part; otherwise the reason
}

const (
	fateKept    = "kept"
	fateDerived = "derived"
	fateDropped = "dropped"
	fateLost    = "lost"
)

// fateRow says what every recovery does with some fields of fsm's replica and of its cursor. A test fails if a field
// has no row. fsm.Decisions and fsm.Inheritance carry the kept ones.
type fateRow struct {
	name, fields, fate string
	why                string                 // unless it is kept
	value              func(outcome) []string // if it is kept
	survives           func(outcome) bool     // if not nil, says when a dropped part is kept after all
}

var fates = []fateRow{
	{name: "halts", fields: "haltSet reverts", fate: fateKept, value: outcome.halts},
	{name: "rollbacks", fields: "rollbacks revertedAck", fate: fateKept, value: outcome.rollbacks},
	{name: "settings", fields: "settings", fate: fateKept, value: outcome.settings},
	{name: "withdrawal limits", fields: "outflows", fate: fateKept, value: outcome.limits},
	{name: "safeguards", fields: "genesis core", fate: fateKept, value: outcome.safeguards},
	{name: "lease", fields: "lease holders", fate: fateKept, value: outcome.lease},
	{name: "symbols", fields: "symbols", fate: fateKept, value: outcome.symbols},
	{name: "versions", fields: "minVersion activations", fate: fateKept, value: outcome.versions},
	{name: keysPart, fate: fateKept, value: outcome.keys},
	{
		name: "heads, queue, contract", fields: "heads batchList observedChain depositQueue contract",
		fate: fateDerived, why: "from L1, with its reverts, pause, freeze, roles and programs",
	},
	{
		name: "sessions", fields: "sessions", fate: fateDropped, why: "their clients may have seen later receipts",
		survives: func(o outcome) bool { return o.sessions },
	},
	{
		name: "audit trail, quarantines, rolled-back content", fields: "auditTrail illegal quarantines reverted redo",
		fate: fateDropped, why: "they belong to the lost log; the archive keeps the old trail",
		survives: func(o outcome) bool { return o.whole },
	},
	{
		name: "anchors, proofs, verdicts", fate: fateDropped, why: "the new leader makes its own",
		fields: "epoch anchorSet rangeList verdicts reconciliation adopting payloadLimit recordLimit",
	},
}

const keysPart = "idempotency keys, client ids"

// outcome is what a recovery has decided.
type outcome struct {
	origin
	in       fsm.Inheritance
	begins   decide.Beginning
	whole    bool // a whole state continues
	sessions bool // with its sessions
}

func (o outcome) report() *DecisionsReport {
	r := &DecisionsReport{
		Source: o.name, Unknown: o.Decisions == nil, HeldBack: o.begins.HeldBack, Halted: o.begins.HeldBack != 0,
	}
	if d := o.Decisions; d != nil {
		r.AsOfMs = d.ClockMs
		r.Halted = r.Halted || slices.ContainsFunc(d.Cursor.Halts(), o.keeps)
	}
	for _, row := range fates {
		part := Part{Name: row.name, Fate: row.fate, Value: row.why}
		switch {
		case row.survives != nil && row.survives(o):
			part.Fate, part.Value = fateKept, "those of the state"
		case row.fate != fateKept:
		case o.Decisions == nil, row.name == keysPart && o.in.Keys == nil:
			part.Fate, part.Value = fateLost, "in no source"
		default:
			part.Value = cmp.Or(strings.Join(row.value(o), "; "), "none")
		}
		r.Parts = append(r.Parts, part)
	}
	if o.Decisions == nil {
		r.Warnings = append(r.Warnings, "no source has the decisions: the cluster has no limits and a free lease, the "+
			"configuration's settings, and this release's minimum version; "+
			"`holdfast config apply FILE` sets saved values")
	}
	if n := r.HeldBack; n > 0 {
		r.Warnings = append(r.Warnings, fmt.Sprintf("batch %d is part of the state, although %s", n, o.begins.Hold))
	}
	return r
}

// text writes the lines of a report. A brief one has only the parts that are lost, or kept with a value.
func (r *DecisionsReport) text(line func(format string, args ...any), brief bool) {
	if r.Source == "" {
		line("  decisions     unknown")
	} else {
		line("  decisions     as of %s, from %s; any later ones are lost", timeText(r.AsOfMs), r.Source)
	}
	for _, p := range r.Parts {
		if !brief || p.Fate == fateLost || p.Fate == fateKept && p.Value != "none" {
			line("    %-11s %s: %s", p.Fate, p.Name, p.Value)
		}
	}
	line("  closed        the cluster trades and anchors only after the resume that `holdfast status` prints")
	for _, w := range r.Warnings {
		line("  WARNING       %s", w)
	}
}

func (o outcome) keeps(h cursor.HaltRecord) bool {
	return h.NamesOthers() || !slices.Contains(o.begins.Ended, h.Kind)
}

func (o outcome) halts() (out []string) {
	for _, h := range o.Decisions.Cursor.Halts() {
		text := "anchoring"
		if h.Scope == cursor.ScopeIntake {
			text = "intake"
		}
		if text += " (" + h.Reason + ")"; !o.keeps(h) {
			text = "not that of " + text + ", which the recovery ends"
		}
		out = append(out, text)
	}
	return out
}

func (o outcome) rollbacks() []string {
	all := o.Decisions.Cursor.Rollbacks()
	if len(all) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("%d, the last to batch %d", len(all), all[len(all)-1].To)}
}

func (o outcome) settings() (out []string) {
	c := o.Decisions.Cursor
	for _, s := range cursor.Settings() {
		if value, given := c.Setting(s, 0); given {
			text, _ := c.TextSetting(s, "")
			out = append(out, s.Key()+" "+cmp.Or(text, settingText(s, value, c.Fraction(s))))
		}
	}
	return out
}

func settingText(s cursor.Setting, value, wei uint64) string {
	switch {
	case s == cursor.SettingSessionExpiry:
		return fmt.Sprint(value, "ms")
	case s == cursor.SettingLogLevel:
		return cursor.LogLevels()[value]
	case s == cursor.SettingCoreRequired:
		return fmt.Sprint(value == 1)
	case wei > 0:
		return strings.TrimRight(fmt.Sprintf("%d.%09d", value, wei), "0")
	}
	return fmt.Sprint(value)
}

func (o outcome) limits() (out []string) {
	for _, l := range o.Decisions.Cursor.Outflows(o.Decisions.ClockMs) {
		out = append(out, fmt.Sprintf("asset %d: %d a day, %d used by then", l.Asset, l.Daily, l.Withdrawn))
	}
	return out
}

func (o outcome) safeguards() []string {
	c := o.Decisions.Cursor
	depth, _ := c.Setting(cursor.SettingDepositDepth, uint64(o.Decisions.Genesis.DepositDepth))
	out := []string{fmt.Sprint("core.required ", c.AwaitsCore()), fmt.Sprint("risk.deposit_depth ", depth)}
	if v, disputed := c.Dispute(); disputed {
		out = append(out, fmt.Sprintf("the core's dispute of batch %d, if that is recovered", v.Batch))
	}
	return out
}

func (o outcome) lease() []string {
	l := o.Decisions.Lease
	if l.State == fsm.LeaseFree {
		return []string{fmt.Sprint("free at epoch ", l.Epoch)}
	}
	return []string{fmt.Sprintf("epoch %d of %s has ended, and nobody trades until a core leads", l.Epoch, l.Holder)}
}

func (outcome) symbols() []string {
	return []string{"those of the recovered assets and markets"}
}

func (o outcome) versions() []string {
	d := o.Decisions
	out := []string{fmt.Sprint("minimum ", d.RecoveredMinVersion()), fmt.Sprint("program ", d.Program)}
	for _, a := range d.Pending {
		out = append(out, fmt.Sprintf("program %d from batch %d", a.ProgramVersion, a.AtBatch))
	}
	if o.in.Program > d.Program {
		out = append(out, fmt.Sprintf("program %d for new batches, because L1 has retired the others", o.in.Program))
	}
	return out
}

func (o outcome) keys() []string {
	return []string{fmt.Sprint("those of the transitions up to sequence ", o.in.Shared)}
}
