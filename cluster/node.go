package cluster

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
	"github.com/holdfast-rollup/holdfast/cluster/internal/diskwatch"
	"github.com/holdfast-rollup/holdfast/cluster/internal/failover"
	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/preference"
	"github.com/holdfast-rollup/holdfast/cluster/internal/readindex"
	"github.com/holdfast-rollup/holdfast/cluster/internal/roots"
	"github.com/holdfast-rollup/holdfast/cluster/internal/stall"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Machine is the state machine as the node uses it; *fsm.Machine is one.
type Machine interface {
	raft.BatchingFSM
	AppliedIndex() uint64
	WaitApplied(ctx context.Context, index uint64) error
	Position() fsm.Position
	Cursor() *cursor.Cursor
	Unfinalized() []fsm.SealInfo
	Status() fsm.Status
	Fatal() error
	// SnapshotIndex reads the index of a snapshot from the beginning of its content.
	SnapshotIndex(content io.Reader) (uint64, error)
}

// Node is one open replica. It owns the resources and the parts, and connects them (wire.go). No part has a pointer
// back to it.
type Node struct {
	cfg     Config
	logger  *slog.Logger
	machine Machine
	tasks   *task.Group

	// Resources, acquired by Open.
	dir         *storage.Directory // nil without a data directory
	disk        *storage.DiskGuard // nil in memory
	stores      *storage.Stores
	damaged     []string // paths of the snapshots and stores that were quarantined at open
	peers       *peers.Set
	gate        *admission.Gate
	lineage     *admission.Lineage
	id          *transport.Identity
	mux         *transport.Listener // nil with a transport of the caller's, as are the next two
	grpc        *grpc.Server
	abortCalls  context.CancelFunc // aborts Raft's calls in flight
	network     *transport.Guarded
	replication *transport.Replication
	raft        *consensus
	leaderHints chan bool // Raft's NotifyCh

	// Parts, which wire makes once Raft runs.
	clock      *logclock.Clock
	links      *peers.Links
	writes     *writeGate
	proposer   *proposer
	commits    *committer
	reads      *readindex.Reader
	leadership *leadership
	handover   *handover
	failover   *failover.Detector
	stall      *stall.Detector
	diskWatch  *diskwatch.Watch
	preference preference.Book
	health     *membership.Health
	members    *membership.Manager
	roots      *roots.Exchange

	audit   atomic.Pointer[Audit] // this replica's latest audit of the leader's record of L1
	execute atomic.Pointer[ExecuteFunc]
	probe   atomic.Pointer[ProbeFunc]

	closeOnce sync.Once
	closeErr  error
}

// self returns this node as the others know it.
func (n *Node) self() Peer {
	return n.cfg.peer(n.cfg.NodeID)
}

// fatal exits the process. If the data directory is gone, it names that as the cause, because most
// writes fail then.
func (n *Node) fatal(err error) { n.cfg.OnFatal(cmp.Or(n.dir.Moved(), err)) }

// Leader returns the leader's id and public address, empty if none is known.
func (n *Node) Leader() (id, rpcAddr string) { return n.writes.leader() }

// IsLeader reports whether this node leads and takes writes. It may be wrong by the time it returns; ConfirmLeadership
// is not.
func (n *Node) IsLeader() bool { return n.writes.IsLeader() }

// AwaitsResults reports whether a caller may wait for the state machine's result of an entry (fsm.Config.Awaited).
func (n *Node) AwaitsResults() bool { return n.raft.Leads() || n.writes.pending.Load() > 0 }

// Term returns Raft's current term.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Replicas returns how many replicas vote.
func (n *Node) Replicas() int { return len(n.raft.Voters()) }

// TimeMs is the log's time on the leader, in Unix milliseconds. Every timestamp that enters the log comes from here.
func (n *Node) TimeMs() int64 { return n.clock.NowMs() }

// HearL1 records the time of L1's latest block, in Unix milliseconds, and when this replica first saw that block.
func (n *Node) HearL1(unixMs int64, seen time.Time) { n.clock.ObserveL1(unixMs, seen) }
