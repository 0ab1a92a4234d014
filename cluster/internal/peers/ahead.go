package peers

import (
	"slices"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A replica that missed changes of the membership learns the members from any replica whose log is ahead of its own.
// The package comment says why.

// Describe puts the members of Raft's latest configuration into this replica's status.
func (b *Book) Describe(s *peerv1.NodeStatus) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	for _, m := range b.servers {
		s.Members = append(s.Members,
			&peerv1.Member{Node: string(m.ID), Address: string(m.Address), Voter: m.Suffrage == raft.Voter})
	}
}

// Learn takes the members from another replica's status, if its log is ahead of own and of all others heard of. If they
// include a replica or an address that is new here, it calls beforeNews before anybody can look that up.
func (b *Book) Learn(s *peerv1.NodeStatus, own storage.LogPoint, beforeNews func()) {
	end := storage.LogPoint{Index: s.GetLastIndex(), Term: s.GetLastTerm()}
	if own.Compare(end) >= 0 || len(s.GetMembers()) == 0 {
		return
	}
	var servers []raft.Server
	news := false
	for _, m := range s.GetMembers() {
		server := raft.Server{ID: raft.ServerID(m.GetNode()), Suffrage: raft.Nonvoter}
		if server.Address = b.Resolve(server.ID, raft.ServerAddress(m.GetAddress())); m.GetVoter() {
			server.Suffrage = raft.Voter
		}
		p, _ := b.Peer(m.GetNode())
		servers, news = append(servers, server), news || p.Addr != string(server.Address)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if end.Compare(b.aheadAt) < 0 {
		return
	}
	if news {
		beforeNews()
	}
	b.ahead, b.aheadAt, b.aheadVoters = servers, end, s.GetPossibleVoters()
}

// Follow takes the end of this replica's log, and whether a leader was in contact recently. It drops the members that
// Learn took once the log has caught up with their source.
func (b *Book) Follow(own storage.LogPoint, led bool) {
	b.led.Store(led)
	b.mu.Lock()
	defer b.mu.Unlock()
	if own.Compare(b.aheadAt) >= 0 {
		b.ahead, b.aheadAt, b.aheadVoters = nil, storage.LogPoint{}, nil
	}
}

// Leaderless reports whether this replica has no leader to tell it of new members.
func (b *Book) Leaderless() bool { return !b.led.Load() }

// PossibleVoters returns NewestVoters, and those whose vote that log has taken by a change that may never be committed.
// own are the possible voters of this replica's log (storage.ConfigWatch.PossibleVoters).
func (b *Book) PossibleVoters(own []string) []string {
	ids := b.NewestVoters()
	b.mu.RLock()
	defer b.mu.RUnlock()
	if b.ahead != nil {
		own = b.aheadVoters
	}
	ids = append(ids, own...)
	slices.Sort(ids)
	return slices.Compact(ids)
}

// NewestVoters returns the voters according to the newest log that this replica has heard of.
func (b *Book) NewestVoters() (ids []string) {
	b.mu.RLock()
	defer b.mu.RUnlock()
	servers := b.ahead
	if servers == nil {
		servers = b.servers
	}
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			ids = append(ids, string(s.ID))
		}
	}
	return ids
}
