package cluster

import (
	"errors"
	"log/slog"
	"time"
)

// A replica that was removed while it was down, or cut off, still takes itself for a member: it calls the others and stands
// for election, and they refuse. The leader tells it that it was removed. It then logs that once and calls no other
// replica. It is a member again as soon as a leader sends it entries.

// removedTimeout is the heartbeat and the election timeout of a removed replica: it stands for no election.
const removedTimeout = 365 * 24 * time.Hour

// errNotMember says that a member refused a connection because this replica is no member.
var errNotMember = errors.New("cluster: this replica is no member there")

// leave ends this replica's links and elections after it was removed. by is the source of that news.
func (ls *linkSet) leave(by string) {
	if !ls.removedAt.CompareAndSwap(nil, new(time.Now())) {
		return
	}
	ls.node.logger.Error("this replica was removed from the cluster and no longer calls the others: stop it, or add it again",
		slog.String("said_by", by))
	ls.setRaftTimeouts(removedTimeout, removedTimeout)
	ls.mu.Lock()
	defer ls.mu.Unlock()
	for id, l := range ls.byID {
		l.end()
		ls.node.peers.forget(id)
		delete(ls.byID, id)
	}
}

// refusedBy notes whether a member refused this replica's newest connection because it is no member. If a majority of the
// members refuses at the same time, this replica was removed.
func (ls *linkSet) refusedBy(id string, refused bool) {
	ls.mu.Lock()
	if refused {
		ls.refusals[id] = true
	} else {
		delete(ls.refusals, id)
	}
	count := len(ls.refusals)
	ls.mu.Unlock()
	if refused && count >= quorum(len(ls.node.addresses.peers())) {
		ls.leave("a majority of the members")
	}
}

// rejoin makes a removed replica a member again when a leader sends it entries.
func (ls *linkSet) rejoin() {
	n := ls.node
	at := ls.removedAt.Load()
	if at == nil || !n.raft.LastContact().After(*at) {
		return
	}
	n.logger.Info("this replica is a member again")
	ls.setRaftTimeouts(n.cfg.HeartbeatTimeout, n.cfg.ElectionTimeout)
	ls.mu.Lock()
	ls.byID, ls.refusals = nil, map[string]bool{} // refresh makes the links anew
	ls.mu.Unlock()
	ls.removedAt.Store(nil)
}

func (ls *linkSet) setRaftTimeouts(heartbeat, election time.Duration) {
	n := ls.node
	c := n.raft.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = heartbeat, election
	if err := n.raft.ReloadConfig(c); err != nil {
		n.logger.Error("Raft's timeouts stay as they are", slog.Any("error", err))
	}
}
