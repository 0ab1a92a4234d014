package simulation

import (
	"encoding/binary"
	"hash/crc32"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft's promises are checked themselves, on the wire, on the disks and at the state machines: a broken one need not reach
// a client in a run.

// promises are those of all processes of a run.
type promises struct {
	votes   sync.Map      // candidate by vote
	applied sync.Map      // entry by index
	term    atomic.Uint64 // the highest of an applied entry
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
	if durable, _ := p.mount.end(); durable < entries[len(entries)-1].Index {
		p.sim.checks.fail("%s applies entry %d while its disk ends at %d", p.replica.id, entries[len(entries)-1].Index, durable)
	}
	after := p.machine.AppliedIndex()
	for _, e := range entries {
		p.sim.trace.step("apply", p.replica.id, e.Index, e.Term, crc32.ChecksumIEEE(e.Data))
		known, _ := p.sim.promises.applied.LoadOrStore(e.Index, entry{e.Term, after})
		if first := known.(entry); first != (entry{e.Term, after}) {
			p.sim.checks.fail("histories differ: %s applies entry %d of term %d after entry %d; it was applied as of term %d after entry %d",
				p.replica.id, e.Index, e.Term, after, first.term, first.after)
		}
		after = e.Index
		for term := &p.sim.promises.term; ; {
			if old := term.Load(); old >= e.Term || term.CompareAndSwap(old, e.Term) {
				break
			}
		}
	}
}

// granted checks a vote on its way to the candidate. The voter must not have voted for another candidate in that term,
// and the candidate's log must not be behind the voter's.
func (p *process) granted(q *raft.RequestVoteRequest) {
	if p.isOff() {
		return // the vote never arrives
	}
	voter, candidate := p.replica.id, string(q.ID)
	p.sim.trace.note("vote", "%s for %s in term %d", voter, candidate, q.Term)
	if before, _ := p.sim.promises.votes.LoadOrStore(vote{voter, q.Term}, candidate); before != candidate {
		p.sim.checks.fail("%s votes for %s and for %s in term %d", voter, before, candidate, q.Term)
	}
	index, term := p.mount.end()
	if term < q.Term && (term > q.LastLogTerm || term == q.LastLogTerm && index > q.LastLogIndex) {
		p.sim.checks.fail("%s, whose log ends at entry %d of term %d, votes for %s, whose log ends at entry %d of term %d",
			voter, index, term, candidate, q.LastLogIndex, q.LastLogTerm)
	}
}

// end returns the last entry of the log on the disk.
func (m *mount) end() (index, term uint64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.held.last, m.held.logs[m.held.last].Term
}

// currentTerm is Raft's key for its term.
const currentTerm = "CurrentTerm"

// keepsTerm checks a write of the term, which never goes back.
func (p *process) keepsTerm(stored, written []byte) {
	if stored == nil {
		return
	}
	if before, now := binary.BigEndian.Uint64(stored), binary.BigEndian.Uint64(written); now < before {
		p.sim.checks.fail("%s goes back from term %d to term %d", p.replica.id, before, now)
	}
}
