package simulation

import (
	"encoding/hex"
	"slices"
	"sync/atomic"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

// lineage is what the checks know of one cluster, from its founding or recovery until it is lost.
type lineage struct {
	promises
	number int // from 0
	// stale marks replicas that all run on older copies. They replay batches and rollbacks that the history has since
	// left behind, so these must not count as new.
	stale  bool
	grants grants
	acked  atomic.Uint64 // the highest Raft index of a receipt

	// The fields below are guarded by anchorHistory.mu.
	checked   uint64 // Raft index
	rollbacks []cursor.RollbackRecord
	// staleRollbacks are those that stale replicas have applied. They end leases, but excuse no lost transition.
	staleRollbacks []cursor.RollbackRecord

	// These are set when the cluster is lost.
	id       [16]byte
	bypassed bool     // the history continues without its transitions and its rollbacks
	next     *lineage // that has recovered this one
	kept     uint64   // the newest accepted sequence that next began with
}

// continues reports whether a recovery continues the history of the lost cluster, and not that of an earlier one.
func continues(report recovery.Report, lost [16]byte, hadContract, openedEpoch bool) bool {
	switch report.Way {
	case "quorum":
		return true
	case "l1": // a reorg may have removed the take-over
		return hadContract && openedEpoch
	case "restore": // a halted cluster opens no epoch, and counts if it has left a trace in the archive
		return openedEpoch || hadContract && report.OldLineage == hex.EncodeToString(lost[:])
	}
	return openedEpoch
}

// recoveredUpTo notes how far the recovery of lost reaches, which is l or a later lineage. If it bypasses a lineage, it
// continues the one before, and may keep more of that than the earlier recovery did, because L1 has moved on.
func (l *lineage) recoveredUpTo(lost *lineage, sequence uint64) {
	continued := l
	for ; l != lost; l = l.next {
		if !l.next.bypassed {
			continued = l.next
		}
	}
	for l = continued; l != lost; l = l.next {
		l.kept = max(l.kept, sequence)
	}
	lost.kept = max(lost.kept, sequence)
}

// removed reports whether a rollback or a recovery has removed an accepted transition.
func (r record) removed() bool {
	index, sequence := r.receipt.GetIndex(), r.receipt.GetAcceptedSequence()
	removes := func(back cursor.RollbackRecord) bool { return index < back.Index && sequence > back.AppliedTo }
	for l := r.lineage; l != nil; l, index = l.next, 0 {
		if !l.bypassed && slices.ContainsFunc(l.rollbacks, removes) || l.next != nil && sequence > l.kept {
			return true
		}
	}
	return r.lineage.bypassed
}
