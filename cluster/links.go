package cluster

import (
	"context"
	"time"
)

// For each other member, this replica exchanges statuses, sends roots and keeps a
// vigil. It does so exactly while the other replica is a member, at the address in
// the newest configuration.

// linkInterval is the time between two looks at the configuration. A follower
// learns of a change only from its log: Raft reports it to nobody but the leader.
const linkInterval = 100 * time.Millisecond

// link controls the goroutines that serve one other member.
type link struct {
	addr  string
	roots chan Root
	end   context.CancelFunc
}

// refresh ends and starts links until they match Raft's newest configuration. A removed replica has none.
func (n *Node) refresh() {
	n.linking.Lock()
	defer n.linking.Unlock()
	changed := n.book.configure(n.raft.GetConfiguration().Configuration().Servers)
	if !changed && n.links != nil || n.left.Load() != nil {
		return
	}
	if n.links == nil {
		n.links = map[string]*link{}
	}
	now := map[string]Peer{}
	for _, p := range n.book.members() {
		if p.ID != n.cfg.NodeID {
			now[p.ID] = p
		}
	}
	for id, l := range n.links {
		if now[id].Addr != l.addr {
			l.end()
			n.peers.forget(id)
			delete(n.links, id)
		}
	}
	for id, p := range now {
		if n.links[id] == nil {
			n.links[id] = n.connect(p)
		}
	}
}

func (n *Node) connect(p Peer) *link {
	ctx, cancel := context.WithCancel(n.life)
	l := &link{addr: p.Addr, roots: make(chan Root, pushQueue), end: cancel}
	n.spawn(func() { n.exchange(ctx, p.ID) })
	if n.cfg.Seals != nil {
		n.spawn(func() { n.pushRoots(ctx, p.ID, l.roots) })
	}
	if n.mux != nil {
		n.spawn(func() { n.keepVigil(ctx, p) })
	}
	return l
}

// followMembers keeps the links, and the files and states that depend on the
// membership, up to date until the node closes.
func (n *Node) followMembers() {
	tick := time.NewTicker(linkInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			n.comeBack()
			n.refresh()
			n.regain()
			n.rememberMembers()
			n.forgetMoves()
		case <-n.done:
			return
		}
	}
}

// offerRoot queues a claim about a seal for every other member.
func (n *Node) offerRoot(r Root) {
	n.linking.Lock()
	defer n.linking.Unlock()
	for _, l := range n.links {
		offer(l.roots, r)
	}
}

// greetPause is the time between two attempts to reach the configured peers.
const greetPause = 250 * time.Millisecond

// greetConfigured asks the configured peers for their lineage as long as no leader
// is known. The directory may belong to another cluster, and the members that its
// log names would then be those of that cluster.
func (n *Node) greetConfigured() {
	for n.life.Err() == nil && !n.uninvited.Load() {
		for _, p := range n.cfg.Peers {
			if member, _ := n.book.peer(p.ID); p.ID == n.cfg.NodeID || member.Addr == p.Addr {
				continue // a link does it
			}
			ctx, cancel := context.WithTimeout(n.life, vigilDial)
			if conn, err := n.id.dial(ctx, kindVigil, p.Addr); err == nil {
				_ = conn.Close()
			}
			cancel()
		}
		sleep(n.life, greetPause)
		if id, _ := n.Leader(); id != "" {
			return
		}
	}
}
