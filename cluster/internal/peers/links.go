package peers

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

// removedTimeout is the heartbeat and election timeout of a removed replica, so that it never campaigns.
const removedTimeout = 365 * 24 * time.Hour

// Raft is what Links needs of the consensus instance.
type Raft interface {
	Servers() map[string]raft.Server
	LastContact() time.Time
	ReloadableConfig() raft.ReloadableConfig
	ReloadConfig(raft.ReloadableConfig) error
}

// link controls the goroutines that serve one other member.
type link struct {
	addr   string
	cancel context.CancelFunc
}

// Links keeps one link for each other member, at its address in the latest configuration. A replica that was removed
// while it was down or partitioned still considers itself a member; once it is told otherwise, it has no links.
type Links struct {
	set     *Set
	raft    Raft
	tasks   *task.Group
	logger  *slog.Logger
	connect func(context.Context, Peer)
	usual   raft.ReloadableConfig // has the timeouts of a member

	removedAt atomic.Pointer[time.Time] // when this replica learned of its removal; nil if it is a member
	refusals  Refusals                  // members that refuse this replica as a non-member

	mu   sync.Mutex       // guards byID; nothing blocks under it
	byID map[string]*link // nil if the links must be rebuilt
}

// NewLinks returns a Links without any link. connect starts the goroutines of a new link, which run until its context
// is cancelled. It must not block, nor call back into Links.
func NewLinks(set *Set, r Raft, tasks *task.Group, logger *slog.Logger, connect func(context.Context, Peer)) *Links {
	return &Links{set: set, raft: r, tasks: tasks, logger: logger, connect: connect, usual: r.ReloadableConfig()}
}

// Refresh updates the book from Raft's latest configuration, and stops and starts links until they match it.
func (ls *Links) Refresh() {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	changed := ls.set.Configure(ls.raft.Servers())
	if !changed && ls.byID != nil || ls.Removed() {
		return
	}
	if ls.byID == nil {
		ls.byID = map[string]*link{}
	}
	wanted := map[string]Peer{}
	for _, p := range ls.set.members() {
		if p.ID != ls.set.self {
			wanted[p.ID] = p
		}
	}
	ls.keepOnly(wanted)
	for id, p := range wanted {
		if ls.byID[id] == nil {
			ls.byID[id] = ls.start(p)
		}
	}
}

func (ls *Links) start(p Peer) *link {
	ctx, cancel := context.WithCancel(ls.tasks.Context())
	ls.connect(ctx, p)
	return &link{addr: p.Addr, cancel: cancel}
}

// keepOnly stops every link that is not wanted at its address. mu is held.
func (ls *Links) keepOnly(wanted map[string]Peer) {
	for id, l := range ls.byID {
		if wanted[id].Addr != l.addr {
			l.cancel()
			ls.set.Forget(id)
			delete(ls.byID, id)
			ls.refusals.remove(id)
		}
	}
}

// Removed reports whether this replica knows that it was removed from the cluster.
func (ls *Links) Removed() bool { return ls.removedAt.Load() != nil }

// Leave stops this replica's links and elections, because it was removed. by names the source of that information.
func (ls *Links) Leave(by string) {
	if !ls.removedAt.CompareAndSwap(nil, new(time.Now())) {
		return
	}
	ls.logger.Error("this replica was removed from the cluster and no longer calls the others: "+
		"stop it, or add it again",
		slog.String("said_by", by))
	ls.setTimeouts(removedTimeout, removedTimeout)
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.keepOnly(nil)
}

// ObserveDial records whether a member refused the latest connection because it does not know this replica. If a
// majority refuses at the same time, this replica was removed, and no leader can tell it so.
func (ls *Links) ObserveDial(id string, refused bool) {
	if !refused {
		ls.refusals.remove(id)
	} else if ls.refusals.Add(id) >= Quorum(len(ls.set.Peers())) {
		ls.Leave("a majority of the members")
	}
}

// Rejoin undoes Leave if a leader has contacted this replica since. The next Refresh rebuilds the links.
func (ls *Links) Rejoin() {
	at := ls.removedAt.Load()
	if at == nil || !ls.raft.LastContact().After(*at) {
		return
	}
	ls.logger.Info("this replica is a member again")
	ls.setTimeouts(ls.usual.HeartbeatTimeout, ls.usual.ElectionTimeout)
	ls.mu.Lock()
	ls.byID = nil
	ls.mu.Unlock()
	ls.removedAt.Store(nil)
}

func (ls *Links) setTimeouts(heartbeat, election time.Duration) {
	c := ls.raft.ReloadableConfig()
	c.HeartbeatTimeout, c.ElectionTimeout = heartbeat, election
	if err := ls.raft.ReloadConfig(c); err != nil {
		ls.logger.Error("Raft's timeouts were not changed", slog.Any("error", err))
	}
}
