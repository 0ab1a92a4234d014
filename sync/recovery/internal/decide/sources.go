package decide

import (
	"cmp"
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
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

// Coverage is what is known of how long the lineage of the newest decisions ran.
type Coverage struct {
	Sources []Source // of that lineage
	Unread  bool     // a record or a mark that may be newer could not be used
	// UnreadCopy says the same of a checkpoint. That does not matter if a record confirms the decisions.
	UnreadCopy bool

	Mark        Point  // the last valid one; zero if there is none
	MarkTerm    uint64 // of that mark
	InvalidTerm uint64 // the highest term of a mark that is damaged, or signed by another account

	Successors   [][16]byte // the later holders of the contract, which have no source
	SuccessorRan bool       // one of them has left a mark, or has committed
}

// Doubt is the reason for which decisions may be missing.
type Doubt string

// The reasons.
const (
	NoSource     Doubt = "no source has them"
	Unreadable   Doubt = "something that may be newer cannot be used"
	LaterLineage Doubt = "a later cluster ran, and left no source"
	Unconfirmed  Doubt = "no record in the archive confirms that the source has the last ones"
	RanOn        Doubt = "the lost cluster ran on after the source"
)

// Doubt says why the newest decisions may not be the lost cluster's last ones. It is empty only if a source covers the
// newest term and the last recovered batch (invariant 17).
func (c Coverage) Doubt(last batch.Header) Doubt {
	switch {
	case len(c.Sources) == 0:
		return NoSource
	case c.Unread:
		return Unreadable
	case c.SuccessorRan, slices.Contains(c.Successors, last.Lineage):
		return LaterLineage
	}
	// A halt makes no transition and no mark. So a copy, or a replica that was cut off, can reach the last of both and
	// still lack one. Only the leader's record would show it. A leader of a later term than the marks may have had no
	// time for either, as when replicas are stopped one by one. Then a directory of its term has to cover the rest.
	recorded := slices.ContainsFunc(c.Sources, func(s Source) bool { return s.Kind == Record && c.ofMarkedTerm(s) })
	doubt := RanOn
	for _, s := range c.Sources {
		if !c.ofNewestTerm(s) || !c.reaches(s, last) {
			continue
		}
		if recorded && s.Kind != Copy {
			return ""
		}
		doubt = Unconfirmed
	}
	if doubt == Unconfirmed && c.UnreadCopy {
		return Unreadable
	}
	return doubt
}

// Unknown reports whether the decisions count as unknown. A source that nothing contradicts is only worth a warning,
// unless the configuration asks to confirm the decisions.
func (d Doubt) Unknown(confirm bool) bool { return d != "" && (confirm || d != Unconfirmed) }

// ofMarkedTerm reports whether no mark shows a later leader than that of a source.
func (c Coverage) ofMarkedTerm(s Source) bool {
	return !s.OlderCopy && s.Term >= max(c.MarkTerm, c.InvalidTerm)
}

// ofNewestTerm reports whether no mark and no other source shows a later leader than that of a source.
func (c Coverage) ofNewestTerm(s Source) bool {
	return c.ofMarkedTerm(s) && !slices.ContainsFunc(c.Sources, func(o Source) bool {
		return !o.OlderCopy && o.Term > s.Term && o.ClockMs >= s.ClockMs // older copies use terms again
	})
}

// reaches reports whether a source was still current at the last transition of a batch. The time counts too, because
// sequence numbers are used again after a rollback.
func (c Coverage) reaches(s Source, last batch.Header) bool {
	covers := func(sequence uint64, timeMs int64) bool {
		return last.LastSequence <= sequence && last.FirstTimeMs <= timeMs
	}
	if s.Kind == Record && s.Term == c.MarkTerm && covers(c.Mark.Sequence, c.Mark.TimeMs) {
		return true // that leader would have recorded a change
	}
	return covers(s.Sequence, s.ClockMs) || slices.ContainsFunc(s.Rollbacks, func(r cursor.RollbackRecord) bool {
		return covers(r.AppliedFrom, r.TimeMs)
	})
}
