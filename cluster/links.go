package cluster

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// For each other member, this replica exchanges statuses, sends roots and holds a liveness connection. It does so
// exactly while the other replica is a member, at the address in the newest configuration.

// linkInterval is the time between two polls of the configuration. Raft reports a change only to the leader, so a
// follower has to poll.
const linkInterval = 100 * time.Millisecond

// link controls the goroutines that serve one other member.
type link struct {
	addr  string
	roots chan Root
	end   context.CancelFunc
}

// linkSet keeps one link for each other member, and none once this replica was removed.
type linkSet struct {
	node       *Node
	removedAt  atomic.Pointer[time.Time] // since when this replica knows that it was removed; nil if it was not
	saved      []Peer                    // content of the MEMBERS file; used by followMembers alone
	saveFailed bool                      // the log has said that the file cannot be written; used by followMembers alone
	mu         sync.Mutex                // guards byID and refusals; nothing blocks under it
	byID       map[string]*link
	refusals   map[string]bool // members that refuse this replica because it is no member
}

// refresh ends and starts links until they match Raft's newest configuration. A removed replica has none.
func (ls *linkSet) refresh() {
	n := ls.node
	ls.mu.Lock()
	defer ls.mu.Unlock()
	changed := n.addresses.configure(n.raft.GetConfiguration().Configuration().Servers)
	if !changed && ls.byID != nil || ls.removedAt.Load() != nil {
		return
	}
	if ls.byID == nil {
		ls.byID = map[string]*link{}
	}
	now := map[string]Peer{}
	for _, p := range n.addresses.members() {
		if p.ID != n.cfg.NodeID {
			now[p.ID] = p
		}
	}
	for id, l := range ls.byID {
		if now[id].Addr != l.addr {
			l.end()
			n.peers.forget(id)
			delete(ls.byID, id)
		}
	}
	for id, p := range now {
		if ls.byID[id] == nil {
			ls.byID[id] = ls.connect(p)
		}
	}
}

func (ls *linkSet) connect(p Peer) *link {
	n := ls.node
	ctx, cancel := context.WithCancel(n.tasks.Context())
	l := &link{addr: p.Addr, roots: make(chan Root, pushQueue), end: cancel}
	n.tasks.Go(func() { ls.exchange(ctx, p.ID) })
	if n.cfg.Seals != nil {
		n.tasks.Go(func() { n.roots.pushRoots(ctx, p.ID, l.roots) })
	}
	if n.mux != nil {
		n.tasks.Go(func() { n.leaderWatch.watchPeer(ctx, p) })
	}
	return l
}

// exchange keeps one peer's status fresh until ctx ends.
func (ls *linkSet) exchange(life context.Context, id string) {
	n := ls.node
	tick := time.NewTicker(n.cfg.ExchangeInterval)
	defer tick.Stop()
	call := func(client *peerClient) error {
		ctx, cancel := context.WithTimeout(life, exchangeTimeout)
		defer cancel()
		asked := time.Now()
		resp, err := n.statuses.exchange(ctx, id, client)
		if err == nil {
			n.clock.ObserveVoter(id, resp.GetStatus().GetWallClockMs(), asked, time.Now())
		}
		if resp.GetRemoved() {
			ls.leave(id)
		}
		return err
	}
	silent := false
	for {
		if silent {
			silent = !n.peers.renew(id, call)
		} else if client, err := n.peers.client(id); err == nil {
			silent = status.Code(call(client)) == codes.DeadlineExceeded
		}
		select {
		case <-tick.C:
		case <-life.Done():
			return
		}
	}
}

// followMembers keeps the links, and the files and states that depend on the
// membership, up to date until the node closes.
func (ls *linkSet) followMembers() {
	n := ls.node
	tick := time.NewTicker(linkInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			ls.rejoin()
			ls.refresh()
			n.gate.finishRefill()
			ls.saveMembers()
			n.migration.finish()
		case <-n.tasks.Done():
			return
		}
	}
}

// offerRoot queues a claim about a seal for every other member.
func (ls *linkSet) offerRoot(r Root) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	for _, l := range ls.byID {
		task.Offer(l.roots, r)
	}
}

// lineagePause is the time between two attempts to reach the configured peers.
const lineagePause = 250 * time.Millisecond

// probeLineage asks the configured peers for their lineage as long as no leader
// is known. The directory may belong to another cluster, and the members that its
// log names would then be those of that cluster.
func (ls *linkSet) probeLineage() {
	n := ls.node
	for n.tasks.Context().Err() == nil && !n.gate.uninvited.Load() {
		for _, p := range n.cfg.Peers {
			if member, _ := n.addresses.peer(p.ID); p.ID == n.cfg.NodeID || member.Addr == p.Addr {
				continue // a link does it
			}
			ctx, cancel := context.WithTimeout(n.tasks.Context(), livenessDial)
			if conn, err := n.id.dial(ctx, kindLiveness, p.Addr); err == nil {
				_ = conn.Close()
			}
			cancel()
		}
		task.Sleep(n.tasks.Context(), lineagePause)
		if id, _ := n.Leader(); id != "" {
			return
		}
	}
}
