package admission

import (
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// If a majority has lost promises, no leader can resync them. This file tells the operator what can be done then, and
// lets a replica rejoin on the operator's command. The package comment says why that is safe.

var errBelowFloor = errors.New("cluster: the sender is behind the term or the log at which this replica was admitted")

func pointOf(p *peerv1.LogPoint) storage.LogPoint {
	return storage.LogPoint{Index: p.GetIndex(), Term: p.GetTerm()}
}

func protoOf(p storage.LogPoint) *peerv1.LogPoint {
	return &peerv1.LogPoint{Index: p.Index, Term: p.Term}
}

func later(p, q storage.LogPoint) storage.LogPoint {
	if p.Compare(q) < 0 {
		return q
	}
	return p
}

// deadlock describes voters that cannot elect a leader: too few are intact, or those refuse each other's logs.
type deadlock struct {
	silent   []string         // voters that did not answer, or have not verified their state yet
	holder   string           // the voter with the newest log
	end      storage.LogPoint // of that log
	recorded storage.LogPoint // the newest entry that a voter has recorded of another
	term     uint64           // the highest of any voter
}

// findDeadlock returns nil if a voter knows a leader, or if the voters may be able to elect one. possible has the
// voters, and those of the configuration before if theirs may be uncommitted. All of them have to answer.
func findDeadlock(voters, possible []string, heard map[string]*peerv1.NodeStatus) *deadlock {
	d := &deadlock{}
	for _, id := range possible {
		s := heard[id]
		if s == nil || s.GetUnproven() {
			d.silent = append(d.silent, id)
			continue
		}
		if s.GetLogEnd() == nil { // it knows a leader, or its release cannot say
			return nil
		}
		if end := pointOf(s.GetLogEnd()); end.Compare(d.end) > 0 {
			d.holder, d.end = id, end
		}
		if recorded := pointOf(s.GetRecorded()); recorded.Compare(d.recorded) > 0 {
			d.recorded = recorded
		}
		d.term = max(d.term, s.GetTerm())
	}
	if canElect(voters, heard) {
		return nil
	}
	return d
}

// canElect reports whether a majority of intact voters would vote for one of them. A silent voter may have any log.
func canElect(voters []string, heard map[string]*peerv1.NodeStatus) bool {
	var intact []*peerv1.NodeStatus
	silent := 0
	for _, id := range voters {
		if s := heard[id]; s == nil || s.GetUnproven() {
			silent++
		} else if !s.GetWaiting() && !s.GetRefill() {
			intact = append(intact, s)
		}
	}
	if silent > 0 {
		return silent+len(intact) >= peers.Quorum(len(voters))
	}
	return slices.ContainsFunc(intact, func(candidate *peerv1.NodeStatus) bool {
		end, votes := pointOf(candidate.GetLogEnd()), 0
		accepts := func(s *peerv1.NodeStatus) bool {
			return end.Compare(later(pointOf(s.GetLogEnd()), pointOf(s.GetRequired()))) >= 0
		}
		for _, s := range intact {
			if accepts(s) {
				votes++
			}
		}
		return accepts(candidate) && votes >= peers.Quorum(len(voters))
	})
}

// resolvable reports whether all voters have answered, and one log has every entry that any of them knows of.
func (d *deadlock) resolvable() bool { return len(d.silent) == 0 && d.end.Compare(d.recorded) >= 0 }

// remedy tells the operator how the deadlock ends.
func (d *deadlock) remedy() string {
	const newer = "too few voters are intact to elect a leader: put back their newest data directories; "
	switch {
	case len(d.silent) > 0:
		return newer + "if these are the newest, start " + strings.Join(d.silent, ", ")
	case d.resolvable():
		return newer + "if these are the newest, restart the replicas once with raft.await_voters: never, " +
			"and they continue from the log of " + d.holder
	default:
		return newer + fmt.Sprintf("entry %d of term %d is in no log, so otherwise run `holdfast recover` "+
			"on the host of %s, which ends at entry %d", d.recorded.Index, d.recorded.Term, d.holder, d.end.Index)
	}
}

// describeLog adds what findDeadlock needs to the status of a replica that knows no leader.
func (g *Gate) describeLog(s *peerv1.NodeStatus) {
	if g.raft.LeaderID() != "" {
		return
	}
	required := later(g.held(), pointOf(g.record.floor().GetLog()))
	recorded := later(required, g.record.newestEntry())
	if r := g.resync.Load(); r != nil && r.Lost != nil {
		recorded = later(recorded, *r.Lost)
	}
	s.LogEnd, s.Recorded, s.Required = protoOf(g.stores.End()), protoOf(recorded), protoOf(required)
}

// tryRejoin takes one round of answers for a replica that has lost a promise, and reports whether it has rejoined.
func (g *Gate) tryRejoin(answers map[string]*peerv1.ExchangeResponse) (bool, error) {
	own := &peerv1.NodeStatus{Term: g.raft.CurrentTerm()}
	g.Describe(own)
	heard, invited := map[string]*peerv1.NodeStatus{g.cfg.Self: own}, own.GetBiography().GetInvited()
	for id, resp := range answers {
		heard[id], invited = resp.GetStatus(), max(invited, resp.GetRemembered().GetInvited())
	}
	d := findDeadlock(g.cfg.Peers.NewestVoters(), g.cfg.Peers.PossibleVoters(own.GetPossibleVoters()), heard)
	if d == nil || g.forked(heard) {
		g.remedy.Store(nil)
		return false, nil
	}
	if !d.resolvable() || g.cfg.AwaitVoters != AwaitNever {
		remedy := d.remedy()
		if said := g.remedy.Swap(&remedy); said == nil || *said != remedy {
			g.cfg.Logger.Error("no leader can resync this replica", slog.String("remedy", remedy))
		}
		return false, nil
	}
	// The floor and the new run list are one write. After a crash before REFILL is gone, the replica rejoins again.
	floor := &peerv1.Floor{Term: d.term, Log: protoOf(d.end)}
	if err := g.record.resetRuns(max(d.end.Index, invited+1), floor); err != nil {
		return false, err
	}
	if err := g.persistResync(nil); err != nil {
		return false, err
	}
	g.remedy.Store(nil)
	g.resync.Store(nil)
	g.uninvited.Store(false)
	g.cfg.Logger.Warn("this restored replica takes part again, and votes for no log that is behind the newest",
		slog.String("newest", d.holder), slog.Uint64("entry", d.end.Index))
	return true, nil
}

// forked reports whether one of the replicas of a round lacks entries that this one has committed.
func (g *Gate) forked(heard map[string]*peerv1.NodeStatus) bool {
	for id := range heard {
		if _, forked := g.forks.Load(id); forked {
			return true
		}
	}
	return false
}

// MayTake returns an error if a message of this term is below the floor of an invited or rejoined replica. candidate
// is the end of the log that the message asks a vote for, and nil for a leader's message.
func (g *Gate) MayTake(term uint64, candidate *storage.LogPoint) error {
	f := g.record.floor()
	if err := g.mayElect(candidate); err != nil || f == nil {
		return err
	}
	if term < f.GetTerm() || candidate != nil && (term == f.GetTerm() || candidate.Compare(pointOf(f.GetLog())) < 0) {
		return errBelowFloor
	}
	return nil
}
