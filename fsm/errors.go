package fsm

import (
	"errors"
	"fmt"
)

// Refusals of commands and reads. None of them changes replicated state.
var (
	// ErrPoisoned: a command failed or panicked while it was applied. The machine
	// refuses every further command, answer and snapshot, and the process must
	// exit.
	ErrPoisoned = errors.New("fsm: the machine is poisoned")
	// ErrVersionReleased: the tree version or the payload of the batch is not kept.
	ErrVersionReleased = errors.New("this replica no longer keeps it (VERSION_RELEASED)")
	// ErrUnknownBatch: no such batch was sealed, or a rollback removed it.
	ErrUnknownBatch = errors.New("fsm: no such batch")
	// ErrNoLineage: no genesis was applied, and the machine refuses everything
	// before it.
	ErrNoLineage = errors.New("fsm: no lineage yet")
	// ErrLineageExists: the history has its lineage, which never changes.
	ErrLineageExists = errors.New("fsm: the lineage is set already")
	// ErrGenesis: the genesis has no lineage, an unknown payload kind or a limit that is 0.
	ErrGenesis = errors.New("fsm: malformed genesis")
	// ErrStaleSeal: the seal does not name the next batch.
	ErrStaleSeal = errors.New("fsm: the seal does not name the next batch")
	// ErrEmptyBatch: an empty batch is never sealed.
	ErrEmptyBatch = errors.New("fsm: the open batch is empty")
	// ErrTooManyBatches: the cursor has no room for another batch until older ones
	// are final on L1.
	ErrTooManyBatches = errors.New("fsm: too many batches wait for finality on L1")
	// ErrProgramVersion: the seal names a program version that is not active.
	ErrProgramVersion = errors.New("fsm: program version is not the active one")
	// ErrActivation: the activation lowers a version, or names a batch that has
	// begun.
	ErrActivation = errors.New("fsm: activation refused")
	// ErrStaleEpoch: another leader has taken the counter that the epoch command
	// expected.
	ErrStaleEpoch = errors.New("fsm: another leader has taken this epoch counter")
	// ErrSlowSubscriber: the subscriber's buffer was full.
	ErrSlowSubscriber = errors.New("fsm: subscriber was too slow and was dropped")
	// ErrSnapshot is wrapped by every refusal of a snapshot.
	ErrSnapshot = errors.New("fsm: snapshot refused")
	// ErrOlderSnapshot: the machine has applied more than the snapshot holds, and
	// keeps its state.
	ErrOlderSnapshot = errors.New("fsm: the snapshot is older than the state")
	// ErrIntakeHalted: intake is halted, and no deposit is credited until it
	// resumes.
	ErrIntakeHalted = errors.New("fsm: intake is halted")
	// ErrBatchFull: the open batch must be sealed first.
	ErrBatchFull = errors.New("fsm: the open batch is full")
	// ErrStaleCredit: the credit does not begin at the next deposit.
	ErrStaleCredit = errors.New("fsm: the credit does not begin at the next deposit")
	// ErrDepositUnknown: the cursor has no record of the deposit.
	ErrDepositUnknown = errors.New("no record of this deposit on L1")
	// ErrDepositShallow: the deposit's block is not finalized, or not as deep as risk.deposit_depth asks.
	ErrDepositShallow = errors.New("its block is not deep enough on L1")
	// ErrDepositAsset: the deposit's asset is not registered with its token.
	// Register it to continue.
	ErrDepositAsset = errors.New("the asset is not registered with this L1 token")
	// ErrDepositSupply: the deposit would take the asset's supply beyond 64 bits.
	ErrDepositSupply = errors.New("the asset's supply would exceed 64 bits")
	// ErrDepositFork: the deposit does not continue the part of the L1 queue that
	// the state has consumed.
	ErrDepositFork = errors.New("the L1 queue is not the one that the state has consumed")
	// ErrStaleAdoption: the batch to adopt is not the next one.
	ErrStaleAdoption = errors.New("fsm: the adoption does not name the next batch")
	// ErrBatchOpen: a rollback to the newest sealed batch must come first.
	ErrBatchOpen = errors.New("fsm: a batch is open; roll back to the newest sealed one first")
	// ErrAdoptionPiece: the piece does not continue the earlier ones. Begin again
	// at offset 0.
	ErrAdoptionPiece = errors.New("fsm: the piece does not continue the adoption; begin anew")
	// ErrNothingToExecute: L1 has only a net diff of the batch, which cannot be
	// executed and so not proved.
	ErrNothingToExecute = errors.New("fsm: a net diff cannot be executed, so it is not adopted")
	// ErrSealedLater: the batch was sealed after the proposer's time. Try again
	// later.
	ErrSealedLater = errors.New("fsm: the batch was sealed after the proposer's time; try again later")
	// ErrUnknownRollback: no such rollback happened in this lineage.
	ErrUnknownRollback = errors.New("fsm: no such rollback")
	// ErrRevertedReleased: the sequencer has acknowledged the rollback, and the
	// machine has released the removed batches.
	ErrRevertedReleased = errors.New("fsm: what the rollback removed is no longer kept")
	// ErrMinVersion: the replicated minimum version exceeds this binary's.
	ErrMinVersion = errors.New("fsm: this binary is older than the cluster's minimum version")
)

// SnapshotError names the section of a snapshot that is wrong. It wraps
// ErrSnapshot.
type SnapshotError struct {
	Section string
	Err     error
}

func (e *SnapshotError) Error() string {
	return fmt.Sprintf("%v: section %s: %v", ErrSnapshot, e.Section, e.Err)
}

func (e *SnapshotError) Unwrap() []error { return []error{ErrSnapshot, e.Err} }
