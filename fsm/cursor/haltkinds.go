package cursor

// HaltKind is the cause of a halt. Its values never change their meaning.
type HaltKind uint8

// Kinds of halts. A comment names the details that the kind uses.
const (
	HaltOther              HaltKind = 1 + iota // a halt command whose reason no release writes
	HaltOperator                               // an operator asked for it
	HaltDisputedRoots                          // no root of Batch has a majority of the replicas
	HaltExecution                              // the zkVM stated another result for Batch, twice
	HaltCoreDispute                            // the required trading core stated other checksums for Batch
	HaltL1Differs                              // L1 differs from this history; Batch, Obstacle and Verified
	HaltAnotherChain                           // the endpoints serve another chain
	HaltSuperseded                             // the contract is another lineage's; Batch, Verified and Obstacle
	HaltFinalityReorg                          // L1 contradicts what it had finalized
	HaltOrphanedDeposits                       // a reorg removed deposits that no rollback can remove
	HaltOlderCopy                              // the state is behind the high-water mark of MarkMs
	HaltFrozen                                 // the contract is frozen
	HaltThawed                                 // L1 no longer shows the freeze
	HaltRecoveredWithoutL1                     // nothing confirms that L1 anchors the recovered state
	HaltHeldBack                               // a recovery or a failed rollback has left doubtful batches, from Batch on
	HaltRecovered                              // the cluster has been recovered, and no operator has opened it yet
	HaltRolledBack                             // the same after a rollback
)

// HaltCause decides who may end a halt. It follows from the [HaltKind].
type HaltCause uint8

// Causes of a halt.
const (
	NeedsOperator HaltCause = iota // only an operator ends the halt
	L1Differs                      // L1 has other batches; a reconciliation ends the halt
)

type haltRow struct {
	name     string
	endedBy  HaltCause
	disputes bool // the halt says that Batch may be wrong
	closes   bool // intake takes cancels and market updates, and anchoring resumes only with a consent
}

// haltRows declares the kinds. The package comment says how to add one.
var haltRows = [...]haltRow{
	HaltOther:              {name: "other"},
	HaltOperator:           {name: "operator"},
	HaltDisputedRoots:      {name: "disputed_roots", disputes: true},
	HaltExecution:          {name: "execution", disputes: true},
	HaltCoreDispute:        {name: "core_dispute", disputes: true},
	HaltL1Differs:          {name: "l1_differs", endedBy: L1Differs},
	HaltAnotherChain:       {name: "another_chain", endedBy: L1Differs},
	HaltSuperseded:         {name: "superseded", endedBy: L1Differs},
	HaltFinalityReorg:      {name: "finality_reorg"},
	HaltOrphanedDeposits:   {name: "orphaned_deposits"},
	HaltOlderCopy:          {name: "older_copy"},
	HaltFrozen:             {name: "frozen"},
	HaltThawed:             {name: "thawed"},
	HaltRecoveredWithoutL1: {name: "recovered_without_l1"},
	HaltHeldBack:           {name: "held_back", disputes: true},
	HaltRecovered:          {name: "recovered", closes: true},
	HaltRolledBack:         {name: "rolled_back", closes: true},
}

const lastHaltKind = HaltKind(len(haltRows) - 1)

// HaltKinds returns all kinds of halts, in ascending order.
func HaltKinds() []HaltKind { return upTo(lastHaltKind) }

// row returns the kind's row. An unknown kind counts as HaltOther.
func (k HaltKind) row() haltRow {
	if k == 0 || k > lastHaltKind {
		k = HaltOther
	}
	return haltRows[k]
}

func (k HaltKind) String() string { return k.row().name }

// EndedBy says who may end a halt of this kind. Nobody ends any halt while the contract is frozen.
func (k HaltKind) EndedBy() HaltCause { return k.row().endedBy }

// HaltDetails are the facts that the remedies of a halt need, and that the rest of the cursor does not have.
type HaltDetails struct {
	Batch    uint64 // the first batch that the halt is about; 0 if none
	Obstacle Obstacle
	Verified bool  // L1 has verified its own batch of that number, so the guardian cannot revert it
	MarkMs   int64 // the time of a high-water mark
}

// Obstacle is what keeps a reconciliation from ending a difference from L1. It is 0 until the leader has surveyed L1.
type Obstacle uint8

// Obstacles. With HaltSuperseded, ObstacleOlderLineage says that a reorg gave the contract back to that lineage.
const (
	ObstacleConsent      Obstacle = 1 + iota // there is a plan, and only an operator may start it
	ObstacleUnvouched                        // no rule vouches for L1's batch
	ObstacleUnreadable                       // the payload of L1's batch cannot be read
	ObstacleRefused                          // L1's batch does not execute to its header
	ObstacleNetDiffs                         // L1's batch cannot be executed, because it is a net diff
	ObstacleFinalized                        // the difference reaches below the finalized head
	ObstacleReverted                         // the guardian reverted the batch
	ObstacleOlderLineage                     // the same, and the contract no longer accepts the batch's lineage
	ObstacleReplaced                         // only with HaltSuperseded: this lineage had the contract, and lost it
	obstacleEnd
)

func (c *codec) haltDetails(d *HaltDetails) {
	c.uint(&d.Batch)
	c.u8((*uint8)(&d.Obstacle))
	c.flag(&d.Verified)
	c.ms(&d.MarkMs)
}
