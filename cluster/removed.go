package cluster

import (
	"context"
	"errors"
	"log/slog"
	"time"
)

// A replica that was removed while it was down, or cut off, still takes itself for a member: it calls the others and stands
// for election, and they refuse. The leader tells it that it was removed. It then logs that once and calls no other
// replica. It is a member again as soon as a leader sends it entries.

// removedQuiet is the heartbeat and the election timeout of a removed replica: it stands for no election.
const removedQuiet = 365 * 24 * time.Hour

// errNotMember says that a member refused a connection because this replica is no member.
var errNotMember = errors.New("cluster: this replica is no member there")

// removed reports whether a replica is no member of the committed configuration. It is true only on a leader that a
// majority has confirmed.
func (n *Node) removed(ctx context.Context, id string) bool {
	gone := func() bool {
		_, member := n.servers()[id]
		return !member && n.IsLeader() && n.stores.Config.Index() <= n.raft.CommitIndex()
	}
	if !gone() {
		return false
	}
	_, err := n.ConfirmLeadership(ctx)
	return err == nil && gone()
}

// leave ends this replica's links and elections after it was removed. by is the source of that news.
func (n *Node) leave(by string) {
	if !n.left.CompareAndSwap(nil, new(time.Now())) {
		return
	}
	n.logger.Error("this replica was removed from the cluster and no longer calls the others: stop it, or add it again",
		slog.String("said_by", by))
	n.setRaftTimeouts(removedQuiet, removedQuiet)
	n.linking.Lock()
	defer n.linking.Unlock()
	for id, l := range n.links {
		l.end()
		n.peers.forget(id)
		delete(n.links, id)
	}
}

// refusedBy notes whether a member refused this replica's newest connection because it is no member. If a majority of the
// members refuses at the same time, this replica was removed.
func (n *Node) refusedBy(id string, refused bool) {
	n.linking.Lock()
	switch {
	case !refused:
		delete(n.refusals, id)
	case n.refusals == nil:
		n.refusals = map[string]bool{id: true}
	default:
		n.refusals[id] = true
	}
	count := len(n.refusals)
	n.linking.Unlock()
	if refused && count >= quorum(len(n.book.peers())) {
		n.leave("a majority of the members")
	}
}

// comeBack makes a removed replica a member again when a leader sends it entries.
func (n *Node) comeBack() {
	at := n.left.Load()
	if at == nil || !n.raft.LastContact().After(*at) {
		return
	}
	n.logger.Info("this replica is a member again")
	n.setRaftTimeouts(n.cfg.HeartbeatTimeout, n.cfg.ElectionTimeout)
	n.linking.Lock()
	n.links, n.refusals = nil, nil // made anew
	n.linking.Unlock()
	n.left.Store(nil)
}

func (n *Node) setRaftTimeouts(heartbeat, election time.Duration) {
	c := n.raft.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = heartbeat, election
	if err := n.raft.ReloadConfig(c); err != nil {
		n.logger.Error("Raft's timeouts stay as they are", slog.Any("error", err))
	}
}
