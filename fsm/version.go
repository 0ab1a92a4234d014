package fsm

// Version is the version of this binary's state machine: the highest minimum
// version that it supports. If a release writes anything new into the log or a
// snapshot, it has the next version. It does so only after the replicated
// minimum says that every replica can read it.
const Version uint32 = 6

// BaseVersion is the lowest minimum version under which a cluster serves. A leader activates it before it takes writes,
// and a recovery begins at it or above. The rules of lower versions only replay old entries. It stays below Version, so
// that an operator can return to the previous release.
const BaseVersion uint32 = 5

// SessionOwners is the minimum version from which sessions have owners.
const SessionOwners uint32 = 2

// BoundedBatches is the minimum version from which no batch costs more than
// MaxBatchCost. The entries of an older log must give the same batches as
// before.
const BoundedBatches uint32 = 2

// Settings is the minimum version from which operators change settings, a
// session can be opened in a full table, and the audit trail has outcomes.
const Settings uint32 = 2

// Cores is the minimum version from which a trading core can take the lease and attest batches, receipts have their
// details, and a session can be stopped by a rollback.
const Cores uint32 = 3

// ProvenBatches is the minimum version from which a cluster adopts every batch that the zkVM program accepts, whatever
// its client ids and its times.
const ProvenBatches uint32 = 3

// KeyedEntries is the minimum version from which a submission may have a key instead of a session.
const KeyedEntries uint32 = 3

// ParkedDeposits is the minimum version from which program 1 can pass a deposit whose asset id belongs to another token
// (uncreditable.go).
const ParkedDeposits uint32 = 3

// TrimmedRollbacks is the minimum version from which only the newest rollbacks keep their details.
const TrimmedRollbacks uint32 = 3

// SecondProtocol is the minimum version from which a lease may have command.Protocol2, and the quota of used ids rejects
// an order of the lease's session (policy.go).
const SecondProtocol uint32 = 4

// HolderParks is the minimum version from which a parked deposit stops its asset's withdrawals also when the holder of
// the lease submits it (uncreditable.go).
const HolderParks uint32 = 4

// KeptSizes is the minimum version from which an amend may have command.KeepSize.
const KeptSizes uint32 = 5

// BoundedAmends is the minimum version from which the replicas reject an amend that adds size without command.AddSize.
const BoundedAmends uint32 = 6

// StoppingSessions is the minimum version whose activation makes all open sessions stop at a rollback. Leaders of
// earlier releases asked for that only if the client did.
const StoppingSessions uint32 = 6

// RecentIDs is the minimum version from which a lease that refuses used ids for at most session.RecentIDsMs has no
// quota of them.
const RecentIDs uint32 = 6

// ClosedCancels is the minimum version from which a recovered cluster takes cancels and market updates while it is
// closed.
const ClosedCancels uint32 = 6

// Annexes is the minimum version from which each batch has an annex (annexes.go).
const Annexes uint32 = 6

// Redo is the minimum version from which protective acts survive a rollback, and the removed transitions can be executed
// again (redo.go).
const Redo uint32 = 6

// MaxReceipts is how many unacknowledged receipts, and fills and reductions in them, all sessions keep together. It
// holds from SessionOwners on.
const MaxReceipts = 1 << 20
