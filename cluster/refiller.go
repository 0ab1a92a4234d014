package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// The leader's side of a refill: it demotes a voter that lost its stores, and promotes it once it is
// filled.

const (
	// refillWait is how long the leader waits for one member to catch up before it
	// looks at the others again.
	refillWait = time.Minute
	// refillBackoff is how long the leader waits after a refusal.
	refillBackoff = 5 * time.Second
)

// refiller looks after members that lost their stores, during one leadership.
type refiller struct {
	node  *Node
	began time.Time // of the leadership
}

// run looks at each member in turn, until ctx ends.
func (rf *refiller) run(ctx context.Context) {
	n := rf.node
	for ctx.Err() == nil {
		task.Sleep(ctx, n.cfg.ExchangeInterval)
		for id, s := range n.raft.Servers() {
			if err := rf.step(ctx, id, s.Suffrage); err != nil && ctx.Err() == nil {
				n.logger.WarnContext(ctx, "member not refilled yet", slog.String("member", id), slog.Any("error", err))
				task.Sleep(ctx, refillBackoff)
			}
		}
	}
}

// step takes the vote of a member that lost its stores, or gives it back to one that is filled. It ignores a
// status from before this node led, which may be out of date.
func (rf *refiller) step(ctx context.Context, id string, suffrage raft.ServerSuffrage) error {
	n := rf.node
	h, ok := n.peers.Last(id)
	if !ok || !h.At.After(rf.began) || time.Since(h.At) > n.peers.PresenceTimeout() || !h.Status.GetRefill() {
		return nil
	}
	switch {
	case suffrage == raft.Voter && h.Status.GetWaiting():
		if err := n.reconfig.checkWithout(id, false); err != nil {
			return err
		}
		if err := n.proposer.RecordAction(ctx, "cluster.Refill", id+" lost what it held"); err != nil {
			return err
		}
		if _, err := n.Demote(ctx, id, 0, false); err != nil {
			return err
		}
		n.logger.WarnContext(ctx, "a member lost its stores: its vote is taken until it is filled", slog.String("member", id))
	case suffrage != raft.Voter && !h.Status.GetWaiting():
		limited, cancel := context.WithTimeout(ctx, refillWait)
		defer cancel()
		if _, err := n.Promote(limited, id, 0, false, nil); err != nil {
			return err
		}
		n.logger.InfoContext(ctx, "a member was filled and has its vote back", slog.String("member", id))
	}
	return nil
}
