package fsm

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
)

// Inheritance is what a new lineage takes from other sources than its state. Its zero value takes nothing.
type Inheritance struct {
	Decisions *Decisions        // replace the state's own, unless nil
	Ended     []cursor.HaltKind // those of their halts that the recovery ends
	Halts     []cursor.Halting  // that the recovery adds
	Program   uint32            // the lowest program version that new batches may have
	// Keys has idempotency keys and used client ids, for a lineage that keeps no sessions. Its history is the state's
	// up to the accepted sequence Shared.
	Keys   *session.Table
	Shared uint64
}

// genesis returns the genesis of a replayed state: the configured one, with the lost cluster's version and safeguards.
func (in Inheritance) genesis(g command.Genesis) command.Genesis {
	d := in.Decisions
	if d == nil {
		g.MinVersion = max(g.MinVersion, BaseVersion)
		return g
	}
	g.MinVersion, g.DepositDepth = d.RecoveredMinVersion(), d.Genesis.DepositDepth
	g.CoreRequired, g.CoreName = g.CoreRequired || d.Genesis.CoreRequired, cmp.Or(d.Genesis.CoreName, g.CoreName)
	return g
}

// inherit raises the minimum version and installs the decisions, before the cursor is renewed.
func (r *replica) inherit(in Inheritance) {
	r.raiseMinVersion(BaseVersion)
	programs := []command.Activate{{ProgramVersion: in.Program}}
	if d := in.Decisions; d != nil {
		r.raiseMinVersion(d.MinVersion)
		if r.lease.State == LeaseHeld && !d.Lease.heldBy(r.lease.Session) {
			r.sessions.EndLease(r.lease.Session, r.clockMs)
		}
		r.lease = d.Lease
		r.lease.SinceMs = min(r.lease.SinceMs, r.clockMs)
		r.cursor.Inherit(d.Cursor, in.Ended, r.newestBatch(), r.at())
		r.releaseReverted()
		r.sessions.SetLimits(r.sessionLimits())
		r.activations = r.activationsBefore(r.firstEmptyBatch())
		programs[0].ProgramVersion = max(in.Program, d.Program)
		programs = append(programs, d.Pending...)
	}
	for _, a := range programs {
		if a.AtBatch = max(a.AtBatch, r.firstEmptyBatch()); a.ProgramVersion > r.programVersion(a.AtBatch) {
			a.MinVersion, a.TimeMs = r.minVersion, r.clockMs
			r.activations = append(r.activationsBefore(a.AtBatch), a)
		}
	}
}

// restoreOrigins tells the batches that have no origins which inherited keys they hold. Without that, a key would still
// answer with its receipt after a rollback has removed its transition.
func (r *replica) restoreOrigins(keyed []session.Receipt) {
	origins := map[uint64][]Origin{} // for lookups only
	for _, k := range keyed {
		origins[k.Batch] = append(origins[k.Batch], Origin{Session: k.Session, From: k.Sequence, To: k.Sequence})
	}
	r.open.origins = sortedOrigins(origins[r.openNumber()])
	r.sealed = slices.Clone(r.sealed)
	for i, b := range r.sealed {
		if of := origins[b.Header.Number]; len(b.Origins) == 0 && len(of) > 0 {
			known := *b
			known.Origins = sortedOrigins(of)
			r.sealed[i] = &known
		}
	}
}

// replayedHour says that the withdrawals from an index on were sealed in the hour of a time, or later.
type replayedHour struct {
	first  uint64
	sealMs int64
}

// noteHour remembers when the withdrawals of a batch were sealed.
func (p *Replayer) noteHour(b *SealedBatch) {
	const hourMs = 3_600_000
	if n := len(p.hours); n == 0 || b.Header.SealTimeMs/hourMs > p.hours[n-1].sealMs/hourMs {
		p.hours = append(p.hours, replayedHour{first: b.FirstWithdrawal, sealMs: b.Header.SealTimeMs})
	}
}

// countOutflows adds the withdrawals that are newer than the decisions to the day's outflow. Otherwise each recovery
// would renew the limits. The state does not tell forced exits apart, so they count as withdrawals here.
func (r *replica) countOutflows(d *Decisions, hours []replayedHour) error {
	if d == nil || len(hours) == 0 {
		return nil
	}
	err := state.AscendWithdrawals(r.tree, d.Withdrawals, func(w state.Withdrawal) bool {
		for len(hours) > 1 && hours[1].first <= w.Index {
			hours = hours[1:]
		}
		r.cursor.CountOutflow(w.Asset, w.Amount, false, min(max(hours[0].sealMs, d.ClockMs), r.clockMs))
		return true
	})
	if err != nil {
		return fmt.Errorf("count the day's outflow: %w", err)
	}
	return nil
}
