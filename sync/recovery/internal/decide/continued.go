package decide

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
)

// Trace is what the archive shows of a lineage.
type Trace struct {
	Lineage [16]byte
	// LastMs is the time of its last valid mark or of its last batch that L1 lacks; 0 if there is neither.
	LastMs int64
	Marked bool // it has a valid mark
	// InvalidMarks says that it has marks that are damaged, or signed by another than today's submitter.
	InvalidMarks bool
}

// Continued returns the lineage whose history a restore continues. holders have had the contract since its last commit,
// the present one first. A cluster that was recovered since the backup supersedes the backup's newest transitions,
// unless it never ran.
func Continued(f RestoreFacts, holders []Trace, backup Trace) [16]byte {
	held := slices.ContainsFunc(holders, func(h Trace) bool { return h.Lineage == backup.Lineage })
	overtaken, last := f.HadContract && f.overtaken(), backup
	for i, h := range holders {
		// The backup's cluster may never have got the contract. Then the time tells which came first, but a mark of the
		// present holder always counts, because the backup may be a trial's.
		if h.LastMs > 0 && (i == 0 && h.Marked || held || overtaken || h.LastMs > backup.LastMs) {
			return h.Lineage
		}
		if overtaken { // no batch is at stake, but the backup's marks must not stand for a later cluster's loss
			last = h
		}
		if h.Lineage == backup.Lineage || h.InvalidMarks { // it ran, so the earlier holders are superseded
			break
		}
	}
	return last.Lineage
}

// overtaken says that neither the backup nor a batch of its lineage continues L1's last batch.
func (f RestoreFacts) overtaken() bool {
	return f.EndHash != f.BackupHash && !slices.ContainsFunc(f.Later, func(h batch.Header) bool {
		return h.Lineage == f.BackupLineage && h.ParentHash == f.EndHash
	})
}
