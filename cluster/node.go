package cluster

import (
	"cmp"
	"context"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A node accepts writes exactly while ready holds the current term: from the
// term marker's application to the end of leadership.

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

const notifyBuffer = 1024

// Node is one open replica. It holds the resources that all parts share. Each part has one job, and the state for it.
type Node struct {
	cfg         Config
	logger      *slog.Logger
	machine     Machine
	dir         *storage.Directory // nil without a data directory
	stores      *storage.Stores
	raft        *consensus
	id          *transport.Identity
	mux         *transport.Listener // nil with a transport of the caller's
	grpc        *grpc.Server
	network     *transport.Guarded
	replication *transport.Replication // network, as Raft uses it
	peers       *peers.Set
	disk        *storage.DiskGuard // nil in memory

	// Writes and reads.
	intake   *intake
	commits  *committer
	proposer *proposer
	reads    *readBarriers
	clock    *logclock.Clock

	// Leadership.
	leadership  *leadership
	handover    *handover
	leaderWatch *leaderWatch
	diskWatch   *diskWatch

	// The other members.
	links    *peers.Links
	health   *healthCheck
	reconfig *reconfigurer
	roots    *rootExchange

	// Whether this replica may take part.
	gate    *admission.Gate
	lineage *admission.Lineage

	audit       atomic.Pointer[Audit] // this replica's latest audit of the leader's record of L1
	execute     atomic.Pointer[ExecuteFunc]
	ready       atomic.Uint64 // term in which writes are taken, 0 if none
	quarantined atomic.Bool

	damaged []string // paths of the snapshots and stores that were set aside at open

	tasks    *task.Group
	shutdown *shutdown
}

// newNode makes a node and its parts. It acquires no resource and starts no goroutine.
func newNode(ctx context.Context, cfg Config, machine Machine, logger *slog.Logger) *Node {
	n := &Node{
		cfg: cfg, machine: machine, logger: logger.With(slog.String("node", cfg.NodeID)),
	}
	n.tasks = task.NewGroup(context.WithoutCancel(ctx))
	n.shutdown = &shutdown{node: n}
	n.shutdown.leaving, n.shutdown.leave = context.WithCancel(n.tasks.Context())
	n.commits, n.intake = newCommitter(n), newIntake(cfg)
	n.roots = &rootExchange{node: n, claims: newClaimTable()}
	n.leadership = &leadership{node: n, notify: make(chan bool, notifyBuffer), duties: make(chan dutySpec, 1)}
	n.leaderWatch = &leaderWatch{node: n}
	n.peers = peers.NewSet(peers.NewBook(cfg.NodeID, cfg.Peers), cfg.ExchangeInterval, n.dialPeer)
	n.diskWatch, n.handover, n.reads = &diskWatch{node: n}, &handover{node: n}, &readBarriers{node: n}
	n.proposer, n.reconfig, n.health = &proposer{node: n}, &reconfigurer{node: n}, &healthCheck{node: n}
	n.reads.confirm = &rounds[readIndex]{run: n.reads.runConfirm, timeout: readRoundTimeout, spawn: n.tasks.Go}
	n.reads.remote = &rounds[readIndex]{run: n.reads.runRemote, timeout: readRoundTimeout, spawn: n.tasks.Go}
	return n
}

// self returns this node as the others know it.
func (n *Node) self() Peer {
	return n.cfg.peer(n.cfg.NodeID)
}

// fatal ends the process. If the data directory is gone, it names that as the cause, because most
// writes fail then.
func (n *Node) fatal(err error) { n.cfg.OnFatal(cmp.Or(n.dir.Moved(), err)) }

// accepting reports whether writes are taken.
func (n *Node) accepting() bool {
	return n.ready.Load() != 0 && !n.tasks.Closing() && !n.quarantined.Load()
}

func (n *Node) notLeader() error {
	id, rpc := n.Leader()
	return &NotLeaderError{LeaderID: id, LeaderRPC: rpc}
}

// refusal is the definite error of a node that takes no writes.
func (n *Node) refusal() error {
	if n.tasks.Closing() {
		return ErrClosed
	}
	return n.notLeader()
}

// Leader returns the leader's id and public address, empty if none is known.
func (n *Node) Leader() (id, rpcAddr string) {
	_, server := n.raft.LeaderWithID()
	peer, _ := n.peers.Peer(string(server))
	return string(server), peer.RPCAddr
}

// IsLeader reports whether this node leads and takes writes. It may be wrong by
// the time it returns; ConfirmLeadership is not.
func (n *Node) IsLeader() bool { return n.accepting() && n.raft.State() == raft.Leader }

// Term returns Raft's current term.
func (n *Node) Term() uint64 { return n.raft.CurrentTerm() }

// Replicas returns how many replicas vote.
func (n *Node) Replicas() int { return len(n.raft.Voters()) }

// TimeMs is the log's time on the leader, in Unix milliseconds. Every timestamp that enters the log comes from here.
func (n *Node) TimeMs() int64 { return n.clock.NowMs() }

// HearL1 records the time of L1's latest block, in Unix milliseconds, and when this replica first saw that block.
func (n *Node) HearL1(unixMs int64, seen time.Time) { n.clock.ObserveL1(unixMs, seen) }
