package cluster

import (
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/raft"
)

// Raft's newest configuration says which replicas are members, and at which
// addresses. Two older sources count before Raft has a configuration here, and for
// the hello of a replica that this replica's log does not know yet: the members when
// this directory was last in use, and the peers that the node was configured with.
// Raft does not know where a member serves the API, so each member says that itself.

// addressBook knows the addresses of this replica and the others.
type addressBook struct {
	self       string
	configured map[string]Peer // as configured, by id; never changed
	stored     []Peer          // members of the last run; never changed after open

	mu      sync.RWMutex // guards the fields below
	servers []raft.Server
	moved   map[string]string // new addresses, by id, until Raft's configuration has them
	rpc     map[string]string // addresses of the API, by id, as the replicas reported them
}

func newAddressBook(cfg Config) *addressBook {
	b := &addressBook{self: cfg.NodeID, configured: map[string]Peer{}, rpc: map[string]string{}}
	for _, p := range cfg.Peers {
		b.configured[p.ID] = p
	}
	return b
}

// configure takes Raft's newest configuration and reports whether it changed the
// members or their addresses.
func (b *addressBook) configure(servers []raft.Server) bool {
	servers = slices.Clone(servers)
	for i, s := range servers {
		servers[i].Address = raft.ServerAddress(b.current(string(s.ID), string(s.Address)))
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Equal(b.servers, servers) {
		return false
	}
	b.servers = servers
	return true
}

// setRPCAddr notes the address at which a replica says that it serves the API.
func (b *addressBook) setRPCAddr(id, rpc string) {
	if rpc == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rpc[id] = rpc
}

// peers returns the members, or the configured peers while there are no members.
// This node is included, and the order is by id.
func (b *addressBook) peers() []Peer {
	if m := b.members(); len(m) > 0 {
		return m
	}
	return slices.SortedFunc(maps.Values(b.configured), comparePeers)
}

// members returns the members in Raft's newest configuration. This node is included,
// and the order is by id.
func (b *addressBook) members() []Peer {
	b.mu.RLock()
	defer b.mu.RUnlock()
	out := make([]Peer, 0, len(b.servers))
	for _, s := range b.servers {
		out = append(out, b.withRPCAddr(s))
	}
	slices.SortFunc(out, comparePeers)
	return out
}

func comparePeers(a, b Peer) int { return strings.Compare(a.ID, b.ID) }

// withRPCAddr returns a member with its API address. mu is held.
func (b *addressBook) withRPCAddr(s raft.Server) Peer {
	p := Peer{ID: string(s.ID), Addr: string(s.Address), RPCAddr: b.rpc[string(s.ID)]}
	if p.RPCAddr == "" && b.configured[p.ID].Addr == p.Addr {
		p.RPCAddr = b.configured[p.ID].RPCAddr
	}
	return p
}

// known yields the members, then the members of the last run, then the configured peers. A replica may come several
// times, and the first counts.
func (b *addressBook) known(yield func(Peer) bool) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, s := range b.servers {
		if !yield(b.withRPCAddr(s)) {
			return
		}
	}
	for _, p := range b.stored {
		if !yield(p) {
			return
		}
	}
	for _, p := range b.configured {
		if !yield(p) {
			return
		}
	}
}

// peer looks a replica up by its id.
func (b *addressBook) peer(id string) (Peer, bool) {
	for p := range b.known {
		if p.ID == id {
			return p, true
		}
	}
	return Peer{}, false
}

// others returns the ids of all replicas that this one knows of, members or not, except itself.
func (b *addressBook) others() (ids []string) {
	for p := range b.known {
		if p.ID != b.self && !slices.Contains(ids, p.ID) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// idAt returns the id of the replica at an address.
func (b *addressBook) idAt(addr string) (id string, ok bool) {
	for p := range b.known {
		if p.Addr == addr {
			return p.ID, true
		}
	}
	return "", false
}
