package cluster

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
)

// asideElections is for how many election timeouts a leader that has stepped down does not campaign. One that was
// committing nothing waits up to twice as long: its long log would win, and its messages that are still on a slow link
// delay the others' election.
const asideElections = 5

// answering is what a leader knows of another voter that has just answered it.
type answering struct {
	id         string
	end        uint64 // of its log
	catchesUp  bool   // its log is behind the leader's, and grows
	installing bool   // a snapshot
	starved    bool   // what it is sent only trickles in, or its status does not arrive
	unfit      bool   // its disk is full or slow
}

// attempt is the state in which a leader has stepped down.
type attempt struct {
	commit uint64        // its commit index
	after  time.Duration // for how long it had committed nothing
}

// stepDown gives up leadership without a successor that has the whole log, so the writes in flight get an unknown
// outcome. A leader that was stalled stays if it no longer is. It reports whether it has done so.
func (ho *handover) stepDown(stalled bool, fit func(id string) bool) bool {
	term, voters, since := ho.raft.CurrentTerm(), ho.raft.Voters(), time.Now()
	committed := ho.raft.CommitIndex()
	if stalled { // on congested links, answers may be as rare as the lease allows
		since = since.Add(-ho.electionTimeout / 2)
	}
	task.Sleep(ho.tasks.Context(), ho.electionTimeout/2) // for a few heartbeats
	var others []answering
	// Among equal logs the next voter in the ring wins, so that two faulty ones do not keep choosing each other.
	next := slices.Index(voters, ho.self.ID) + 1
	for _, id := range slices.Concat(voters[next:], voters[:next]) {
		if id != ho.self.ID && ho.replication.AnsweredSince(raft.ServerID(id), since) {
			end, catchesUp := ho.replication.LogEnd(id)
			s, known := ho.peers.Recent(id)
			others = append(others, answering{id, end, catchesUp, s.GetInstalling(), !known || s.GetStarved(), !fit(id)})
		}
	}
	if ho.writes.ReadyTerm() != term { // before a term's first commit, the index may be far too low
		committed = math.MaxUint64
	}
	// A stalled leader has little to lose. But after an attempt in vain it waits twice as long, so that even the
	// slowest snapshot arrives in the end.
	now, last := attempt{ho.raft.CommitIndex(), ho.stall.Uncommitted()}, ho.steppedDown.Load()
	patient := last != nil && last.commit == now.commit && now.after < 2*last.after
	if !mayStepDown(len(voters), others, committed, stalled && !patient) ||
		stalled && ho.stall.Why() == "" || !ho.raft.LeadsIn(term) {
		return false
	}
	ho.steppedDown.Store(&now)
	aside := asideElections * ho.electionTimeout
	ho.replication.StandAside(term, aside+min(aside, now.after))
	if fitOnes := slices.DeleteFunc(others, func(v answering) bool { return v.unfit || v.installing }); len(fitOnes) > 0 {
		best := slices.MaxFunc(fitOnes, func(a, b answering) int { return cmp.Compare(a.end, b.end) })
		_ = transport.TimeoutNow(ho.replication, ho.self, ho.raft.Servers()[best.id]) // otherwise their timers run out
	}
	return true
}

// mayStepDown reports whether the other voters can do without their leader: a majority answers, is fit, and is not
// catching up on committed entries, which an election would interrupt.
//
// A leader that has little to lose counts on all voters if one is able or starved, unless another explains its stall
// by being unfit or catching up. One that is starved meanwhile points to the leader's own links instead, which may also
// hide a voter that would serve it faster.
func mayStepDown(voters int, others []answering, committed uint64, littleToLose bool) bool {
	able, explained, starved := 0, false, false
	for _, v := range others {
		switch behind := v.installing || v.catchesUp && v.end <= committed; {
		case v.unfit, behind && !v.starved:
			explained = true
		case behind:
			starved = true
		default:
			able++
		}
	}
	if littleToLose && !explained && (able > 0 || starved) {
		able = voters - 1
	}
	return able >= peers.Quorum(voters)
}
