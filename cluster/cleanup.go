package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A voter that has been silent for long still counts towards the majority that
// every vote needs. If the configuration says so, the leader removes silent voters,
// one at a time, under the rules of Remove. It never leaves fewer than
// CleanUpVoters voters.

// cleanUp runs while this node leads.
func (n *Node) cleanUp(ctx context.Context) {
	if n.cfg.CleanUpAfter <= 0 {
		return
	}
	began := time.Now()
	for ctx.Err() == nil {
		sleep(ctx, n.cfg.ExchangeInterval)
		if id, since := n.deadVoter(began); id != "" {
			if err := n.bury(ctx, id, since); err != nil && ctx.Err() == nil {
				n.logger.WarnContext(ctx, "dead voter not removed", slog.String("voter", id), slog.Any("error", err))
				sleep(ctx, n.cfg.CleanUpAfter)
			}
		}
	}
}

// deadVoter returns the voter that has been silent for longest, if that is longer
// than CleanUpAfter. The leader counts from the beginning of its own leadership at
// the earliest.
func (n *Node) deadVoter(began time.Time) (id string, silent time.Duration) {
	voters := n.voters()
	if len(voters) <= n.cfg.CleanUpVoters {
		return "", 0
	}
	for _, v := range voters {
		at := began
		if h, ok := n.peers.lastHeard(v); ok && h.at.After(at) {
			at = h.at
		}
		if s := time.Since(at); v != n.cfg.NodeID && s > max(silent, n.cfg.CleanUpAfter) {
			id, silent = v, s
		}
	}
	return id, silent
}

// bury records the removal in the audit trail, then removes the voter.
func (n *Node) bury(ctx context.Context, id string, silent time.Duration) error {
	prev := n.stores.Config.Index()
	if err := n.checkWithout(id, false); err != nil {
		return err
	}
	if err := n.recordAction(ctx, "cluster.CleanUp", id+" was silent for "+silent.Round(time.Second).String()); err != nil {
		return err
	}
	if _, err := n.Remove(ctx, id, prev, false); err != nil {
		return err
	}
	n.logger.WarnContext(ctx, "dead voter removed", slog.String("voter", id), slog.Duration("silent", silent))
	return nil
}

// recordAction records an action of this leader in the audit trail, before the
// leader takes it.
func (n *Node) recordAction(ctx context.Context, method, subject string) error {
	action := cursor.OperatorAction{Who: "node/" + n.cfg.NodeID, Method: method, Subject: subject}
	_, err := n.propose(ctx, command.TypeCursor, cursor.Append(nil, action))
	return err
}
