package decide

import "slices"

// Trace is what the archive shows of a lineage.
type Trace struct {
	Lineage [16]byte
	// LastMs is the time of its last valid mark or of its last batch that L1 lacks; 0 if there is neither.
	LastMs int64
	Marked bool // it has a valid mark
	// InvalidMarks says that it has marks that are damaged, or signed by another than today's submitter.
	InvalidMarks bool
}

// Continued returns the lineage whose history a restore continues. holders have had the contract, the present one first.
// A cluster that was recovered since the backup supersedes the backup's newest transitions, unless it never ran.
func Continued(holders []Trace, backup Trace) [16]byte {
	held := slices.ContainsFunc(holders, func(h Trace) bool { return h.Lineage == backup.Lineage })
	for i, h := range holders {
		// The backup's cluster may never have got the contract. Then the time tells which came first, but a mark of the
		// present holder always counts, because the backup may be a trial's.
		if h.LastMs > 0 && (i == 0 && h.Marked || held || h.LastMs > backup.LastMs) {
			return h.Lineage
		}
		if h.Lineage == backup.Lineage || h.InvalidMarks { // it ran, so the earlier holders are superseded
			break
		}
	}
	return backup.Lineage
}
