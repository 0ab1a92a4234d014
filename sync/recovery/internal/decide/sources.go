package decide

import (
	"cmp"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// SourceKind says whether a source followed the decisions as they changed.
type SourceKind uint8

// The kinds of sources.
const (
	Copy      SourceKind = iota // a backup or a checkpoint, which shows one moment
	Record                      // a leader's record, which that leader replaces at every change
	Directory                   // a replica's data directory, which follows the log for as long as the replica does
)

// Source says when a source of decisions was written.
type Source struct {
	Kind        SourceKind
	Lineage     [16]byte
	ClockMs     int64
	Term, Index uint64 // of its last log entry
	Sequence    uint64 // its newest accepted transition
	Rollbacks   []cursor.RollbackRecord
	OlderCopy   bool // it was halted as an older copy, so its clock is later than its decisions
}

// Newest returns the index of the source whose decisions count, or -1. lineages are those that have had the contract,
// the last one first. Any other is a trial or a failed recovery. Within a lineage the clock counts before the index,
// because a cluster that was resumed on older copies uses indices again.
func Newest(sources []Source, lineages [][16]byte) int {
	for _, lineage := range lineages {
		for _, olderCopy := range []bool{false, true} {
			newest := -1
			for i, s := range sources {
				if s.Lineage == lineage && s.OlderCopy == olderCopy && (newest < 0 || s.after(sources[newest])) {
					newest = i
				}
			}
			if newest >= 0 {
				return newest
			}
		}
	}
	return -1
}

func (s Source) after(other Source) bool {
	return cmp.Or(cmp.Compare(s.ClockMs, other.ClockMs), cmp.Compare(s.Index, other.Index)) > 0
}
