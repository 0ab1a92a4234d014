package admission

import (
	"fmt"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

// askTimeout is how long a starting replica waits for one that neither answers nor refuses the connection.
const askTimeout = 500 * time.Millisecond

// verifyAtStart asks the others for their records of this replica. Afterwards the replica takes part, unless one of
// them has recorded a promise that it lost.
func (g *Gate) verifyAtStart() {
	ctx := g.cfg.Tasks.Context()
	if !g.uninvited.Load() { // an uninvited replica has no promises to verify
		g.clones.await(ctx, g.mayBeCopy)
		g.askVoters(ctx)
	}
	if ctx.Err() != nil {
		return // interrupted, so nothing is verified
	}
	if err := g.adoptFiles(); err != nil {
		g.cfg.Fatal(err)
		return
	}
	g.unverified.Store(false)
}

// Remembered returns the promises that this replica has recorded of another one; nil if there are none.
func (g *Gate) Remembered(id string) *peerv1.Promise { return g.record.promise(id) }

// verify takes the promises that another replica has recorded of this one. If this replica has lost one of them, it is
// excluded from now on.
func (g *Gate) verify(by string, p *peerv1.Promise) {
	if p == nil || g.uninvited.Load() {
		return
	}
	// A peer's call can outlast the replica's stores, and a closed store looks like one without a vote. So the reads
	// count only if the replica still runs after them. A real loss may be ignored this way, as if the call had come a
	// moment later: a stopped replica neither votes nor confirms a term, and its next start asks the others again.
	if lost := g.lost(p); lost != "" && !g.stopped() {
		g.requestResync(by + " remembers " + lost)
	}
}

// lostRun describes a run or a beat in p that a run list lacks. It is empty if the list has them.
func lostRun(own *peerv1.Biography, p *peerv1.Promise) string {
	switch {
	case p.GetInvited() < own.GetInvited():
		return "" // a later invitation began a new list
	case p.GetInvited() > own.GetInvited():
		return fmt.Sprintf("that this replica was resynced at about entry %d, "+
			"but its directory is from before that", p.GetInvited())
	case !includesRun(own, p):
		return fmt.Sprintf("run %d of this replica up to record %d, but its directory does not: "+
			"it is an older copy, or another process runs on a copy", p.GetRuns(), p.GetRun().GetBeats())
	}
	return ""
}

// lost describes a promise in p that this replica's disk lacks. It is empty if the disk has them all.
func (g *Gate) lost(p *peerv1.Promise) string {
	own := g.record.runs()
	if p.GetInvited() < own.GetInvited() {
		return "" // a later invitation made those promises void
	}
	if lost := lostRun(own, p); lost != "" {
		return lost
	}
	for {
		term, last, voted := g.raft.CurrentTerm(), max(g.held().Index, g.raft.LastIndex()), g.stores.VotedIn()
		switch {
		case g.raft.CurrentTerm() != term: // a new leader may have truncated the log between the two reads
			continue
		case p.GetTerm() > term:
			return fmt.Sprintf("that this replica held entry %d in term %d, but its disk is at term %d with entry %d",
				p.GetIndex(), p.GetTerm(), term, last)
		case p.GetTerm() == term && p.GetIndex() > last:
			return fmt.Sprintf("that this replica held entry %d in term %d, but its log ends at entry %d",
				p.GetIndex(), term, last)
		case p.GetVoted() > voted:
			return fmt.Sprintf("a vote of this replica in term %d, but the last one on its disk is of term %d",
				p.GetVoted(), voted)
		}
		return ""
	}
}
