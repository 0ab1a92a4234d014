package admission

import (
	"fmt"
	"log/slog"
	"slices"
	"sort"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A leader that lacks committed entries was elected by replicas that lost them. This replica keeps those entries, and
// reports the fork.
//
// If the leader sends conflicting entries, the log refuses to truncate its own (committedGuard). But Raft sees no
// conflict in a snapshot, or in entries whose term the other replicas used a second time. So each replica also keeps
// the terms of its committed entries, beyond compaction, and sends them with its status. Within one log, terms never
// decrease and each term starts once. A replica follows no leader whose terms cannot be in one log with its own.

// keptSpans is the number of terms in a history.
const keptSpans = 32

// termHistory has the newest terms of a replica's committed entries, oldest first. It is replaced, never changed.
type termHistory []*peerv1.Span

func (h termHistory) end() uint64 {
	if len(h) == 0 {
		return 0
	}
	return h[len(h)-1].GetLast()
}

// extendTo returns the history up to a commit index. At the newest snapshot and below, the log may hold entries that
// were never committed, so their terms are not taken. An entry that has the term of a later committed one is committed
// too.
func (h termHistory) extendTo(committed uint64, snapshot storage.LogPoint, log raft.LogStore) termHistory {
	termAt := func(index uint64) uint64 {
		var entry raft.Log
		if index == snapshot.Index {
			return snapshot.Term
		} else if log.GetLog(index, &entry) != nil {
			return 0
		}
		return entry.Term
	}
	var newer termHistory
	for last := committed; last > h.end() && last >= snapshot.Index && len(newer) < keptSpans; {
		span := &peerv1.Span{Term: termAt(last), Last: last}
		if span.GetTerm() == 0 {
			break
		}
		if n := len(h); n > 0 && h[n-1].GetTerm() == span.GetTerm() {
			span.First, span.FirstMs = h[n-1].GetFirst(), h[n-1].GetFirstMs()
			h, newer = h[:n-1], slices.Insert(newer, 0, span)
			break
		}
		from := h.end() + 1
		span.First = from + uint64(sort.Search(int(last-from), func(i int) bool {
			return termAt(from+uint64(i)) == span.GetTerm()
		}))
		if e := new(raft.Log); log.GetLog(span.GetFirst(), e) == nil && e.Term == span.GetTerm() {
			span.FirstMs = max(0, e.AppendedAt.UnixMilli())
		}
		newer, last = slices.Insert(newer, 0, span), span.GetFirst()-1
	}
	all := slices.Concat(h, newer)
	return all[max(0, len(all)-keptSpans):]
}

// divergesAt returns the first index of h that is known to be another entry in the other history; 0 if there is none.
func (h termHistory) divergesAt(other termHistory) uint64 {
	for _, ours := range h {
		for _, theirs := range other {
			switch {
			case ours.GetTerm() < theirs.GetTerm() && ours.GetLast() >= theirs.GetFirst():
				return max(ours.GetFirst(), theirs.GetFirst())
			case ours.GetTerm() > theirs.GetTerm() && ours.GetFirst() <= theirs.GetLast(),
				ours.GetFirst() == theirs.GetFirst() && ours.GetFirstMs() != theirs.GetFirstMs() &&
					min(ours.GetFirstMs(), theirs.GetFirstMs()) > 0:
				return ours.GetFirst()
			}
		}
	}
	return 0
}

// committed returns Raft's commit index, and the history up to it.
func (g *Gate) committed() (uint64, termHistory) {
	index := g.raft.CommitIndex()
	return index, g.record.history().extendTo(index, g.stores.SnapshotEnd(), g.stores.Log)
}

// compareHistory notes whether another replica lacks entries that this one has committed.
func (g *Gate) compareHistory(id string, theirs termHistory) {
	ours := g.record.history()
	if first := ours.divergesAt(theirs); first != 0 {
		g.forks.Store(id, &CommittedError{First: first, Last: ours.end(), Leader: id})
	} else if _, was := g.forks.LoadAndDelete(id); was {
		g.conflict.Store(nil)
	}
}

// MayFollow refuses the messages of a leader with another history. Before a snapshot it asks the leader again. If the
// leader does not answer, its last status counts.
func (g *Gate) MayFollow(leader string, snapshot bool) error {
	if snapshot && len(g.record.history()) > 0 {
		g.ask(leader, askTimeout)
	}
	fork, _ := g.forks.Load(leader)
	if lost, ok := fork.(*CommittedError); ok {
		return g.reportConflict(lost)
	}
	return nil
}

// reportConflict logs an error about committed entries that a leader lacks, and returns it.
func (g *Gate) reportConflict(lost *CommittedError) error {
	g.conflictAt.Store(g.raft.CommitIndex())
	if said := g.conflict.Swap(lost); said == nil || *said != *lost {
		g.cfg.Logger.Error("a leader lacks entries that were committed: "+
			"this replica keeps them and follows no leader that lacks them", slog.Any("error", lost))
	}
	return lost
}

// committedGuard refuses to delete committed entries that no snapshot holds.
type committedGuard struct {
	raft.LogStore
	gate *Gate
}

// DeleteRange implements raft.LogStore.
func (l *committedGuard) DeleteRange(first, last uint64) error {
	g := l.gate
	newest, err := g.stores.NewestSnapshot()
	if err != nil {
		return err
	}
	from := max(first, newest.Index+1)
	to := min(last, max(g.record.committed(), g.cfg.Machine.AppliedIndex()))
	if from > to {
		return l.LogStore.DeleteRange(first, last)
	}
	return g.reportConflict(&CommittedError{First: from, Last: to, Leader: g.raft.LeaderID()})
}

// CommittedError says that a leader tried to delete committed entries.
type CommittedError struct {
	First, Last uint64
	Leader      string
}

func (e *CommittedError) Error() string {
	return fmt.Sprintf("cluster: entries %d to %d were committed, and %s leads without them; "+
		"stop it, and see deploy/manual/runbooks/HoldfastReplicaForgot.md", e.First, e.Last, e.Leader)
}
