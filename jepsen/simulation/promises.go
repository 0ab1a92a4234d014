package simulation

import (
	"hash/crc32"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
)

// Raft's promises are checked themselves, on the wire, on the disks and at the state machines: a broken one need not reach
// a client in a run.

// promises are those of all processes of a lineage.
type promises struct {
	votes     sync.Map      // candidate by vote
	applied   sync.Map      // entry by index
	term      atomic.Uint64 // the highest of an applied entry
	termBegan atomic.Int64  // when the first entry of that term was applied, in Unix nanoseconds
}

type vote struct {
	voter string
	term  uint64
}

// entry is the term of an applied entry, and the index that was applied before it.
type entry struct{ term, after uint64 }

// applies checks that all state machines get the same entries, and that none skips or repeats one, or gets one that
// its own disk lacks.
func (p *process) applies(entries []*raft.Log) {
	if durable, _ := p.stores.end(); durable < entries[len(entries)-1].Index {
		p.sim.checks.fail("%s applies entry %d while its disk ends at %d", p.replica.id, entries[len(entries)-1].Index, durable)
	}
	after := p.machine.AppliedIndex()
	for _, e := range entries {
		p.sim.trace.step("apply", p.replica.id, e.Index, e.Term, crc32.ChecksumIEEE(e.Data))
		known, _ := p.lineage.applied.LoadOrStore(e.Index, entry{e.Term, after})
		if first := known.(entry); first != (entry{e.Term, after}) {
			p.sim.checks.fail("histories differ: %s applies entry %d of term %d after entry %d; it was applied as of term %d after entry %d",
				p.replica.id, e.Index, e.Term, after, first.term, first.after)
		}
		after = e.Index
		if e.Term > p.lineage.term.Load() {
			p.lineage.termBegan.Store(time.Now().UnixNano())
		}
		raise(&p.lineage.term, e.Term)
	}
}

// raise makes a number at least value.
func raise(number *atomic.Uint64, value uint64) {
	for old := number.Load(); old < value && !number.CompareAndSwap(old, value); {
		old = number.Load()
	}
}

// granted checks a vote that has reached the candidate. The voter must not have voted for another candidate in that
// term, and its log must not have been ahead of the candidate's for the whole call.
func (p *process) granted(q *raft.RequestVoteRequest, wasAhead bool) {
	voter, candidate := p.replica.id, string(q.ID)
	p.sim.trace.note("vote", "%s for %s in term %d", voter, candidate, q.Term)
	if before, _ := p.lineage.votes.LoadOrStore(vote{voter, q.Term}, candidate); before != candidate {
		p.sim.checks.fail("%s votes for %s and for %s in term %d", voter, before, candidate, q.Term)
	}
	if index, term := p.stores.end(); wasAhead && p.isAheadOf(q) {
		p.sim.checks.fail("%s, whose log ends at entry %d of term %d, votes for %s, whose log ends at entry %d of term %d",
			voter, index, term, candidate, q.LastLogIndex, q.LastLogTerm)
	}
}

func (p *process) isAheadOf(q *raft.RequestVoteRequest) bool {
	index, term := p.stores.end()
	return term < q.Term && (term > q.LastLogTerm || term == q.LastLogTerm && index > q.LastLogIndex)
}

// lostPromise is part of the message that a replica logs when it has lost a vote or an entry.
const lostPromise = "has forgotten something"

// raised checks that an alarm about a lost promise is not false. A leader would resync the replica, so no other check
// would notice, but until then the cluster has one voter less.
func (p *process) raised(alarm string) {
	if strings.Contains(alarm, lostPromise) && !p.replica.copied.Load() && (!p.isOff() || p.stopped.Load()) {
		p.sim.checks.fail("%s says that it %s, although it never ran on an older disk", p.replica.id, lostPromise)
	}
}
