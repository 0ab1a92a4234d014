package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Source says when a source of decisions was written.
type Source struct {
	Lineage   [16]byte
	ClockMs   int64
	Index     uint64
	OlderCopy bool // it was halted as an older copy, so its clock is later than its decisions
}

// Newest returns the index of the source whose decisions count, or -1. lineages are those that have had the contract,
// the last one first. Any other is a trial or a failed recovery. Within a lineage the clock counts before the index,
// because a cluster that was resumed on older copies uses indices again.
func Newest(sources []Source, lineages [][16]byte) int {
	for _, lineage := range lineages {
		for _, olderCopy := range []bool{false, true} {
			of := slices.DeleteFunc(slices.Clone(sources), func(s Source) bool {
				return s.Lineage != lineage || s.OlderCopy != olderCopy
			})
			if len(of) > 0 {
				return slices.Index(sources, slices.MaxFunc(of, func(a, b Source) int {
					return cmp.Or(cmp.Compare(a.ClockMs, b.ClockMs), cmp.Compare(a.Index, b.Index))
				}))
			}
		}
	}
	return -1
}

// Shared returns the last accepted sequence that two histories have in common, by their batches of one number; 0 if
// these show none. source may be a batch that was still open. A rollback removes such a batch whole, so its
// replacement begins at another time.
func Shared(source, recovered batch.Header) uint64 {
	if source.FirstSequence != recovered.FirstSequence || source.FirstTimeMs != recovered.FirstTimeMs {
		return 0
	}
	if source.PostRoot != ([32]byte{}) && source.PostRoot != recovered.PostRoot {
		return 0
	}
	return min(source.LastSequence, recovered.LastSequence)
}

// Batch names a batch. Hash and Root are zero if it is not sealed.
type Batch struct {
	Number     uint64
	Hash, Root [32]byte
}

// Recovered is a recovered state, and what is known of the decisions about it.
type Recovered struct {
	Newest     uint64  // its last batch that has a transition
	Committed  uint64  // L1's last batch; without an L1, Newest
	Unverified []Batch // its batches that L1 has not verified, in order
	Reverted   []Batch // commits above Committed, which the guardian has reverted

	Halts     []cursor.HaltRecord
	Rollbacks []cursor.RollbackRecord
	Missed    []cursor.RollbackRecord // those of Rollbacks that a whole state has not applied

	Own      bool // the decisions are those of the state itself, which continues whole
	Found    bool // a source has decisions, and no newer one failed to be read
	Outdated bool // the state has transitions that are newer than the decisions are known to be
	Confirm  bool // the configuration asks for a halt if the decisions are unknown
}

// Hold is the reason for which a recovered batch waits for an operator.
type Hold string

// The reasons.
const (
	HoldReverted   Hold = "the guardian reverted it"
	HoldRolledBack Hold = "a rollback removed it"
	HoldHalted     Hold = "a halt or a dispute kept it from L1"
	HoldForeign    Hold = "L1 has it, but the lost cluster did not accept it"
)

// Beginning is how a recovered cluster begins.
type Beginning struct {
	Ended    []cursor.HaltKind // the inherited halts that no longer apply
	Halts    []cursor.Halting  // the recovery's own
	HeldBack uint64            // the first batch that waits for an operator; 0 for none
	Hold     Hold
	Unknown  bool // decisions may be missing
}

// haltFate says what a recovery does with a kind of halt. A kind without a row stays, and holds batches back.
type haltFate struct {
	ends     bool // it is about the lost replicas or their view of L1, which the recovery replaces
	ofBatch  bool // it ends if its batch is lost
	harmless bool // it says nothing against the batches that waited behind it
}

var haltFates = map[cursor.HaltKind]haltFate{
	cursor.HaltDisputedRoots:      {ofBatch: true},
	cursor.HaltExecution:          {ofBatch: true},
	cursor.HaltCoreDispute:        {ofBatch: true},
	cursor.HaltHeldBack:           {ofBatch: true},
	cursor.HaltL1Differs:          {ends: true},
	cursor.HaltFinalityReorg:      {ends: true},
	cursor.HaltOrphanedDeposits:   {ends: true},
	cursor.HaltFrozen:             {ends: true},
	cursor.HaltAnotherChain:       {ends: true, harmless: true},
	cursor.HaltSuperseded:         {ends: true, harmless: true},
	cursor.HaltOlderCopy:          {ends: true, harmless: true},
	cursor.HaltRecoveredWithoutL1: {ends: true, harmless: true},
}

// Begin decides which halts a recovered cluster begins with.
func Begin(r Recovered) (b Beginning) {
	for _, h := range r.Halts {
		fate := haltFates[h.Kind]
		if ends := fate.ends || fate.ofBatch && h.Batch > r.Newest; ends && !r.Own && !h.NamesOthers() {
			b.Ended = append(b.Ended, h.Kind)
		}
	}
	for _, x := range r.Unverified {
		if b.Hold = r.hold(x); b.Hold != "" {
			b.HeldBack, b.Halts = x.Number, []cursor.Halting{cursor.HeldBack(x.Number)}
			break
		}
	}
	b.Unknown = !r.Found || r.Outdated && r.Newest > r.Committed
	if b.Unknown && r.Confirm {
		b.Halts = append(b.Halts, cursor.UnknownDecisions())
	}
	return b
}

// rejectedBy reports whether a halt says that L1's batch x was not the lost cluster's, and that nothing vouched for it.
func (x Batch) rejectedBy(h cursor.HaltRecord) bool {
	return h.Kind == cursor.HaltL1Differs && h.Batch != 0 && h.Batch <= x.Number && slices.Contains([]cursor.Obstacle{
		0, cursor.ObstacleUnvouched, cursor.ObstacleUnreadable, cursor.ObstacleRefused, cursor.ObstacleNetDiffs,
	}, h.Obstacle)
}

func (r Recovered) hold(x Batch) Hold {
	if x.Hash != ([32]byte{}) && removed(r.Rollbacks, x.Hash) {
		return HoldRolledBack
	}
	if x.Number <= r.Committed {
		if !r.Own && slices.ContainsFunc(r.Halts, x.rejectedBy) {
			return HoldForeign
		}
		return ""
	}
	if slices.ContainsFunc(r.Missed, func(m cursor.RollbackRecord) bool { return m.To < x.Number }) {
		return HoldRolledBack
	}
	for _, gone := range r.Reverted {
		// Roots are compared, because an earlier recovery gives a batch another header. A batch without a root may be
		// the beginning of the reverted one. After a rollback of that one, the batch of its number is a replacement.
		same := gone.Number == x.Number && (x.Root == gone.Root || x.Root == [32]byte{})
		if same && !removed(r.Rollbacks, gone.Hash) {
			return HoldReverted
		}
	}
	for _, h := range r.Halts {
		if h.Scope == cursor.ScopeAnchoring && !haltFates[h.Kind].harmless {
			return HoldHalted
		}
	}
	return ""
}
