package cluster

import (
	"context"
	"log/slog"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// addressesPause is the time between two attempts to commit an address.
const addressesPause = time.Second

// commitAddresses commits the members' new addresses to Raft's configuration. It runs while this node leads.
func (n *Node) commitAddresses(ctx context.Context) {
	for id, s := range n.raft.Servers() {
		addr := string(n.peers.Resolve(s.ID, s.Address))
		for ctx.Err() == nil && addr != string(s.Address) {
			_, err := n.reconfig.commit(ctx, 0, func(prev uint64) raft.IndexFuture {
				if s.Suffrage == raft.Voter { // for a voter, this changes only its address
					return n.raft.AddVoter(s.ID, raft.ServerAddress(addr), prev, enqueueTimeout)
				}
				return n.raft.AddNonvoter(s.ID, raft.ServerAddress(addr), prev, enqueueTimeout)
			})
			if err == nil {
				n.logger.InfoContext(ctx, "a member's new address is in force", slog.String("member", id), slog.String("address", addr))
				break
			}
			n.logger.WarnContext(ctx, "a member's new address is not in force yet", slog.String("member", id), slog.Any("error", err))
			task.Sleep(ctx, addressesPause)
		}
	}
}
