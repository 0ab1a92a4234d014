package peers

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// membersFile holds the members as they were last seen.
const membersFile = "MEMBERS"

// Peer is a replica's id and addresses.
type Peer = storage.Peer

// Quorum returns the size of a majority of the voters.
func Quorum(voters int) int { return voters/2 + 1 }

// Book knows the addresses of this replica and the others. It is safe for concurrent use once it is loaded.
//
// Raft's latest configuration is authoritative, unless a replica with a newer log has reported another (ahead.go). Two
// older sources apply before Raft has a configuration, and to a caller that this replica's log does not know yet: the
// members of the previous run, and the configured peers. Raft does not know the address of a member's API, so each
// member reports that itself.
type Book struct {
	self       string
	configured map[string]Peer // by id; immutable
	dir        string          // empty without a data directory; immutable after Load
	stored     []Peer          // members of the previous run; immutable after Load

	saved      []Peer // content of the members file; used by Save only
	saveFailed bool   // the failure has been logged; used by Save only

	led atomic.Bool // a leader was in contact recently

	mu          sync.RWMutex      // guards the fields below
	servers     []raft.Server     // sorted by id
	ahead       []raft.Server     // members according to the newest log heard of, while that is ahead of this replica's
	aheadAt     storage.LogPoint  // end of that log
	aheadVoters []string          // possible voters according to that log
	moved       map[string]string // new addresses by id, until Raft's configuration has them
	rpc         map[string]string // API addresses by id, as the replicas reported them
}

// NewBook returns the book of replica self, which knows only the configured peers.
func NewBook(self string, configured []Peer) *Book {
	b := &Book{self: self, configured: map[string]Peer{}, rpc: map[string]string{}}
	for _, p := range configured {
		b.configured[p.ID] = p
	}
	return b
}

// Load reads the members of the previous run, and their new addresses, from a data directory. A members file that
// is damaged is ignored: the replica then asks the configured peers.
func (b *Book) Load(dir string) error {
	b.dir = dir
	raw, err := storage.ReadChecked(filepath.Join(dir, membersFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, storage.ErrChecksum) {
		return fmt.Errorf("cluster: read %s: %w", membersFile, err)
	}
	var members []Peer
	if err == nil && json.Unmarshal(raw, &members) == nil {
		b.stored = members
	}
	if err = b.loadMoves(); err != nil {
		return err
	}
	return b.checkOwnAddress()
}

// Save writes the members to the data directory if they have changed. Only one goroutine may call it.
func (b *Book) Save(logger *slog.Logger) {
	members := b.members()
	if b.dir == "" || len(members) == 0 || slices.Equal(members, b.saved) {
		return
	}
	if err := storage.WriteChecked(filepath.Join(b.dir, membersFile), members); err == nil {
		b.saved, b.saveFailed = members, false
	} else if !b.saveFailed { // logged once: each call retries, and a disk may stay full for long
		b.saveFailed = true
		logger.Warn("the member list was not saved", slog.Any("error", err))
	}
}

// Configure takes Raft's latest configuration, and reports whether the members or their addresses changed.
func (b *Book) Configure(byID map[string]raft.Server) bool {
	var servers []raft.Server
	for _, id := range slices.Sorted(maps.Keys(byID)) {
		s := byID[id]
		s.Address = b.Resolve(s.ID, s.Address)
		servers = append(servers, s)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if slices.Equal(b.servers, servers) {
		return false
	}
	b.servers = servers
	return true
}

// setRPCAddr records the API address that a replica reported.
func (b *Book) setRPCAddr(id, rpc string) {
	if rpc == "" {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.rpc[id] = rpc
}

// Peers returns the members, or the configured peers while there are none. They are sorted by id, and include this
// replica.
func (b *Book) Peers() []Peer {
	if m := b.members(); len(m) > 0 {
		return m
	}
	return slices.SortedFunc(maps.Values(b.configured), func(p, q Peer) int { return strings.Compare(p.ID, q.ID) })
}

// members returns the members of Raft's latest configuration, sorted by id.
func (b *Book) members() []Peer {
	b.mu.RLock()
	defer b.mu.RUnlock()
	out := make([]Peer, 0, len(b.servers))
	for _, s := range b.servers {
		out = append(out, b.withRPCAddr(s))
	}
	return out
}

// withRPCAddr returns a member with its API address. mu is held.
func (b *Book) withRPCAddr(s raft.Server) Peer {
	p := Peer{ID: string(s.ID), Addr: string(s.Address), RPCAddr: b.rpc[string(s.ID)]}
	if p.RPCAddr == "" && b.configured[p.ID].Addr == p.Addr {
		p.RPCAddr = b.configured[p.ID].RPCAddr
	}
	return p
}

// known yields the members according to a newer log, to this replica's log and to the previous run, then the configured
// peers. A replica may appear several times; the first entry wins.
func (b *Book) known(yield func(Peer) bool) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, servers := range [...][]raft.Server{b.ahead, b.servers} {
		for _, s := range servers {
			if !yield(b.withRPCAddr(s)) {
				return
			}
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

// Peer looks a replica up by its id.
func (b *Book) Peer(id string) (Peer, bool) {
	for p := range b.known {
		if p.ID == id {
			return p, true
		}
	}
	return Peer{}, false
}

// Others returns the ids of all replicas that this one knows of, members or not, except itself.
func (b *Book) Others() (ids []string) {
	for p := range b.known {
		if p.ID != b.self && !slices.Contains(ids, p.ID) {
			ids = append(ids, p.ID)
		}
	}
	return ids
}

// IDAt returns the id of the replica at an address. Raft's configuration comes first, because Raft counts an answer
// from that address as its member's.
func (b *Book) IDAt(addr string) (id string, ok bool) {
	for _, p := range slices.AppendSeq(b.members(), b.known) {
		if p.Addr == addr {
			return p.ID, true
		}
	}
	return "", false
}
