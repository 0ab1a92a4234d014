package decide

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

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

	Decided // by the newest source
	// Alleged is what a later record says that is not signed by today's submitter, as after the change of a stolen key;
	// nil if there is none. Anybody may have written it, so it can hold batches back, and do nothing else.
	Alleged *Decided
	// Earlier is what the cluster that made the batches had decided, if its successor's recovery is corrected. That
	// recovery may have lacked a source, or have ended the halts about the batches that it left out.
	Earlier *Decided
}

// Decided is what one source says against batches.
type Decided struct {
	Halts     []cursor.HaltRecord
	Rollbacks []cursor.RollbackRecord
	Missed    []cursor.RollbackRecord // those of Rollbacks that a whole state has not applied
	Revert    uint64                  // the first batch of a guardian's revert that awaits an operator; 0 for none
	Own       bool                    // the source is the state itself, which continues whole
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
	HeldBack uint64            // the first batch that a known decision speaks against; 0 for none
	Hold     Hold              // that decision
}

// Halts returns the recovery's own halts. The cluster begins closed whatever the sources say.
func (b Beginning) Halts() []cursor.Halting {
	if b.HeldBack == 0 {
		return []cursor.Halting{cursor.Closed()}
	}
	return []cursor.Halting{cursor.HeldBack(b.HeldBack), cursor.Closed()}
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
	cursor.HaltRecovered:          {ends: true, harmless: true},
	cursor.HaltRolledBack:         {ends: true, harmless: true},
}

// Begin decides which halts a recovered cluster begins with.
func Begin(r Recovered) (b Beginning) {
	for _, h := range r.Halts {
		fate := haltFates[h.Kind]
		// A kind ends in both scopes at once, and their halts can name different batches.
		kept := slices.ContainsFunc(r.Halts, func(o cursor.HaltRecord) bool {
			return o.Kind == h.Kind && o.Batch <= r.Newest
		})
		if ends := fate.ends || fate.ofBatch && !kept; ends && !r.Own && !h.NamesOthers() {
			b.Ended = append(b.Ended, h.Kind)
		}
	}
	for _, x := range r.Unverified {
		for _, d := range []*Decided{&r.Decided, r.Alleged, r.Earlier} {
			if b.Hold == "" && d != nil {
				b.Hold = r.hold(x, *d)
			}
		}
		if b.Hold != "" {
			b.HeldBack = x.Number
			break
		}
	}
	return b
}

// rejectedBy reports whether a halt says that L1's batch x was not the lost cluster's, and that nothing vouched for it.
func (x Batch) rejectedBy(h cursor.HaltRecord) bool {
	return h.Kind == cursor.HaltL1Differs && h.Batch != 0 && h.Batch <= x.Number && slices.Contains([]cursor.Obstacle{
		0, cursor.ObstacleUnvouched, cursor.ObstacleUnreadable, cursor.ObstacleRefused, cursor.ObstacleNetDiffs,
	}, h.Obstacle)
}

func (r Recovered) hold(x Batch, d Decided) Hold {
	if x.Hash != ([32]byte{}) && removed(d.Rollbacks, x.Hash) {
		return HoldRolledBack
	}
	if x.Number <= r.Committed {
		if d.Revert != 0 && d.Revert <= x.Number { // the revert has been undone
			return HoldReverted
		}
		if !d.Own && slices.ContainsFunc(d.Halts, x.rejectedBy) {
			return HoldForeign
		}
		return ""
	}
	if slices.ContainsFunc(d.Missed, func(m cursor.RollbackRecord) bool { return m.To < x.Number }) {
		return HoldRolledBack
	}
	for _, gone := range r.Reverted {
		// Roots are compared, because an earlier recovery gives a batch another header. A batch without a root may be
		// the beginning of the reverted one. After a rollback of that one, the batch of its number is a replacement.
		same := gone.Number == x.Number && (x.Root == gone.Root || x.Root == [32]byte{})
		if same && !removed(d.Rollbacks, gone.Hash) {
			return HoldReverted
		}
	}
	return d.halted()
}

func (d Decided) halted() Hold {
	for _, h := range d.Halts {
		if h.Scope == cursor.ScopeAnchoring && !haltFates[h.Kind].harmless {
			return HoldHalted
		}
	}
	return ""
}
