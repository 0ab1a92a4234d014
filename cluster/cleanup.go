package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// A voter that has been silent for long still counts towards the majority that
// every vote needs. If the configuration says so, the leader removes silent voters,
// one at a time, under the rules of Remove. It never leaves fewer than
// CleanUpVoters voters.

// voterCleanup removes dead voters during one leadership.
type voterCleanup struct {
	node  *Node
	began time.Time // of the leadership; silence counts from here at the earliest
}

// run looks for a dead voter once in each ExchangeInterval, until ctx ends.
func (vc *voterCleanup) run(ctx context.Context) {
	n := vc.node
	if n.cfg.CleanUpAfter <= 0 {
		return
	}
	for ctx.Err() == nil {
		task.Sleep(ctx, n.cfg.ExchangeInterval)
		if id, since := vc.deadVoter(); id != "" {
			if err := vc.remove(ctx, id, since); err != nil && ctx.Err() == nil {
				n.logger.WarnContext(ctx, "dead voter not removed", slog.String("voter", id), slog.Any("error", err))
				task.Sleep(ctx, n.cfg.CleanUpAfter)
			}
		}
	}
}

// deadVoter returns the voter that has been silent for longest, if that is longer
// than CleanUpAfter. The leader counts from the beginning of its own leadership at
// the earliest.
func (vc *voterCleanup) deadVoter() (id string, silent time.Duration) {
	n := vc.node
	voters := n.raft.Voters()
	if len(voters) <= n.cfg.CleanUpVoters {
		return "", 0
	}
	for _, v := range voters {
		at := vc.began
		if h, ok := n.peers.Last(v); ok && h.At.After(at) {
			at = h.At
		}
		if s := time.Since(at); v != n.cfg.NodeID && s > max(silent, n.cfg.CleanUpAfter) {
			id, silent = v, s
		}
	}
	return id, silent
}

// remove records the removal in the audit trail, then removes the voter.
func (vc *voterCleanup) remove(ctx context.Context, id string, silent time.Duration) error {
	n := vc.node
	prev := n.stores.Config.Index()
	if err := n.reconfig.checkWithout(id, false); err != nil {
		return err
	}
	subject := id + " was silent for " + silent.Round(time.Second).String()
	if err := n.proposer.RecordAction(ctx, "cluster.CleanUp", subject); err != nil {
		return err
	}
	if _, err := n.Remove(ctx, id, prev, false); err != nil {
		return err
	}
	n.logger.WarnContext(ctx, "dead voter removed", slog.String("voter", id), slog.Duration("silent", silent))
	return nil
}
