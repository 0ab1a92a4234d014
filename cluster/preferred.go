package cluster

// Orders wait for the round trip between the sequencer and the leader, so an operator may name the replicas that should
// lead. Elections ignore that: any voter may win, and then hands leadership back. Package preference says when.

import (
	"context"
	"log/slog"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// preferenceInterval is how often a replica looks at who leads.
const preferenceInterval = time.Second

// keepLeaderPreferred runs on every replica until ctx ends.
func (n *Node) keepLeaderPreferred(ctx context.Context) {
	var l1Block uint64 // as of the round before, so that the successor's endpoints may lag a little
	for ; ctx.Err() == nil; task.Sleep(ctx, preferenceInterval) {
		leader, cur := n.raft.LeaderID(), n.machine.Cursor()
		preferred := cur.PreferredLeaders()
		n.preference.SawLeader(leader, n.processOf(leader), preferred, time.Now())
		if n.IsLeader() && !slices.Contains(preferred, n.cfg.NodeID) {
			n.returnLeadership(ctx, preferred, l1Block)
		}
		l1Block = cur.ReachedBlock()
	}
}

// returnLeadership hands leadership to the first preferred replica that is due, and passes the probe of its duties.
func (n *Node) returnLeadership(ctx context.Context, preferred []string, l1Block uint64) {
	for _, id := range preferred {
		n.preference.SawFit(id, n.fitToLead(id), time.Now())
	}
	for _, id := range preferred {
		if !n.preference.Due(id, n.processOf(id), time.Now()) {
			continue
		}
		err := n.probePeer(ctx, id, l1Block)
		if err == nil && n.IsLeader() && n.favoured(id) { // the probe may have taken seconds
			n.logger.InfoContext(ctx, "returning leadership to a preferred replica", slog.String("to", id))
			// This counts as a tenure, even if it is too short to be seen or never begins: writes wait meanwhile.
			n.preference.SawLeader(id, n.processOf(id), preferred, time.Now())
			err = n.TransferLeadership(ctx, id)
		}
		if err != nil && ctx.Err() == nil {
			n.preference.Refused(id, time.Now())
			n.logger.WarnContext(ctx, "a preferred replica cannot lead", slog.String("replica", id), slog.Any("error", err))
		}
		return
	}
}

// fitToLead reports whether this leader knows of nothing that speaks against another replica. One whose L1 endpoints
// contradict the cluster's record may have lost leadership for just that.
func (n *Node) fitToLead(id string) bool {
	disagrees := func(a Audit) bool { return a.Node == id && !a.Agrees }
	return slices.Contains(n.raft.Voters(), id) && n.health.Problem(id) == "" && n.diskWatch.CouldLead(id) &&
		!n.machine.Cursor().Quarantined(id) && !slices.ContainsFunc(n.Audits(n.Term()), disagrees)
}

// favoured reports whether a replica should be the first choice of a leader that leaves.
func (n *Node) favoured(id string) bool {
	return slices.Contains(n.machine.Cursor().PreferredLeaders(), id) &&
		!n.preference.Rests(id, n.processOf(id), time.Now()) && n.fitToLead(id)
}

// processOf returns the random id of another replica's process, or 0.
func (n *Node) processOf(id string) uint64 {
	heard, _ := n.peers.Last(id)
	return heard.Status.GetProcess()
}
