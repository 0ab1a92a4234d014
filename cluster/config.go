package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
	"github.com/holdfast-rollup/holdfast/cluster/internal/membership"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/mtls"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// A Config is never repaired silently: zero values have documented defaults, and Validate reports everything else that
// does not fit, all at once.

const (
	enqueueTimeout   = 5 * time.Second   // then a write is refused as overload
	markerTimeout    = 5 * time.Second   // for one attempt to commit a term marker
	maxLag           = membership.MaxLag // entries between commit and state machine
	maxAppendEntries = 256
)

// Values of Config.AwaitVoters.
const (
	AwaitIfCopied = admission.AwaitIfCopied // wait if the files of the data directory are copies
	AwaitAlways   = admission.AwaitAlways
	AwaitNever    = admission.AwaitNever
)

// Config says how a node runs. Zero durations and limits mean the default.
type Config struct {
	NodeID  string
	Cluster string // name of the cluster; a directory of another name is refused; default "holdfast"
	DataDir string
	// Bind is the address of the one listener for Raft and the peer service. Advertise, if set, is the address that the
	// other members dial; it must equal this node's address in Peers.
	Bind      string
	Advertise string
	// HTTPAddr is where the replica serves its console. The node only tells the other members.
	HTTPAddr string
	// Peers is the bootstrap configuration, this node included: 1, 3 or 5. With Join it is
	// this node and the members that may invite it.
	Peers []Peer
	// Join has a node without a state wait until the leader invites it, see
	// [Node.AddNonvoter] and [Node.Replace], instead of beginning the cluster that Peers describes.
	Join bool
	// AwaitVoters says when a starting node takes no part until the other voters have answered; empty for
	// AwaitIfCopied.
	AwaitVoters string
	// BeginWithoutSilent lets empty replicas begin a history, or restore the one that L1 holds, as soon as a majority
	// says that it is empty. The silent replicas may hold transitions that no other replica has.
	BeginWithoutSilent bool
	// CleanUpAfter is how long a voter may be silent before the leader removes it by itself; 0 for never. The leader
	// always leaves at least CleanUpVoters voters; default 3.
	CleanUpAfter  time.Duration
	CleanUpVoters int
	// TLS are this node's credentials. Without them the listener is plaintext.
	TLS *mtls.Store
	// Insecure allows plaintext beyond loopback.
	Insecure bool
	// Genesis is the genesis that the first leader commits; its lineage and time are set by the node. Limits that are
	// all 0 take command.DefaultLimits.
	Genesis command.Genesis

	// Begin, if set, tells a leader without a history how to begin one. It returns nil for a new history, or a function
	// that writes a recovered one. ErrHistoryExists and ErrUnsafeBeginning exit the process.
	// After any other error, such as ErrWaitForVoters,
	// the leader calls it again.
	Begin func(ctx context.Context, b Beginning) (write func(io.Writer) error, err error)

	// LogStore is StoreBoltDB or StoreWAL. Empty, a directory keeps the store that it was written with, and a new one
	// gets StoreWAL, which commits faster.
	LogStore string

	HeartbeatTimeout   time.Duration // default 300 ms, see the package comment
	ElectionTimeout    time.Duration // default 300 ms; also bounds a leadership transfer
	LeaderLeaseTimeout time.Duration // default 300 ms, at most HeartbeatTimeout
	TransportTimeout   time.Duration // default 2 s, for one Raft RPC

	MaxInFlight int // admitted transitions without an outcome; default 65536
	// While the zkVM layer or L1 is this many transitions behind, intake is slowed to SlowRate transitions per second;
	// 0 for no limit.
	MaxUnexecuted, MaxUncommitted uint64
	SlowRate                      int // default 1000
	// MemoryBytes is the memory that this replica's state may take; 0 if unknown.
	MemoryBytes uint64
	// At MaxBacklogBytes of [fsm.Backlog], transitions are refused; 0 for a quarter of [Node.Memory].
	MaxBacklogBytes uint64

	MaxEntryCount int           // transitions in one entry; default 4096
	MaxEntryBytes int           // default and maximum: raft.SuggestedMaxDataSize
	EntryGap      time.Duration // least time from one entry to the next one, unless it is full or complete (submit.go); default 1 ms

	SnapshotThreshold uint64        // entries; default 8192
	SnapshotInterval  time.Duration // default 30 s
	TrailingLogs      uint64        // default 16384

	ExchangeInterval time.Duration // default 500 ms, status between peers
	DiskHangLimit    time.Duration // default 3 s
	CloseTimeout     time.Duration // default 3 s, for the leadership transfer at Close
	// TransferIdleLimit is how long the transfer of a snapshot, or of any other message of Raft's, may stall;
	// default 30 s.
	TransferIdleLimit time.Duration
	StallLimit        time.Duration // default 10 s; a leader that cannot commit, or confirm its leadership, for so long hands over
	DiskSlowLimit     time.Duration // default 1 s; a leader whose writes to the log take so long again and again hands over

	// DiskReserve is the free space in bytes below which no transitions are taken; default 256 MiB.
	// The last quarter of it is kept for votes and terms.
	DiskReserve uint64
	// DiskBudget limits the space that the log, the stable store and snapshots take together; 0 for no limit but the
	// file system's. Files that never shrink may keep them above it.
	DiskBudget uint64
	// LogBudget limits the bytes of the entries in the log; default 1 GiB. At half of it the replica takes a snapshot
	// and cuts the log; at the whole of it, it refuses transitions.
	LogBudget uint64

	// Seals carries the state machine's seals; nil switches root exchange off.
	Seals *SealFeed
	// OnFatal must exit the process. It must not be nil.
	OnFatal func(error)

	// Listener, if set, is used instead of listening on Bind.
	Listener net.Listener
	Seams    Seams
}

// Peer is one member of the static configuration.
type Peer = storage.Peer

// Wire is a network between replicas: a raft.Transport that is also a raft.WithPreVote and a raft.WithClose.
type Wire = transport.Wire

// Seams replace the parts that touch the outside, for simulation and fault injection. The zero value replaces nothing.
// The fields are independent of each other.
type Seams struct {
	Transport Wire          // instead of TCP; closed with the node
	LogStore  raft.LogStore // instead of the store in DataDir
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	// DialPeer gives the client for a peer; it must not block.
	DialPeer func(id, addr string) (peerv1.PeerServiceClient, error)
	// WrapLogStore puts a faulty layer around the log store.
	WrapLogStore func(raft.LogStore) raft.LogStore
	// WrapStable and WrapTransport do the same for the stable store, and for Raft's transport over TCP.
	WrapStable    func(raft.StableStore) raft.StableStore
	WrapTransport func(Wire) Wire
	// Dial opens a TCP connection to a peer.
	Dial func(ctx context.Context, addr string) (net.Conn, error)
	// Space says how much free space there is, instead of DataDir's file system.
	Space func() (free, total uint64, err error)
	// Clock is this replica's wall clock, instead of the host's.
	Clock func() time.Time
	// Version is this replica's version of the state machine; 0 for fsm.Version.
	Version uint32
	// MutateRoot may change the claim that this replica reports about a seal.
	MutateRoot func(*Root)
}

// anyStore reports whether a store is not the directory's.
func (s Seams) anyStore() bool { return s.LogStore != nil || s.Stable != nil || s.Snapshots != nil }

func (s Seams) inMemory() bool { return s.LogStore != nil && s.Stable != nil && s.Snapshots != nil }

func orDefault[T comparable](v *T, def T) { *v = cmp.Or(*v, def) }

// WithDefaults returns the configuration that Open works with: defaults take the place of the zero values that stand
// for them.
func (c Config) WithDefaults() Config {
	orDefault(&c.Cluster, "holdfast")
	orDefault(&c.Genesis.Limits, command.DefaultLimits())
	orDefault(&c.HeartbeatTimeout, 300*time.Millisecond)
	orDefault(&c.ElectionTimeout, max(300*time.Millisecond, c.HeartbeatTimeout))
	orDefault(&c.LeaderLeaseTimeout, c.HeartbeatTimeout)
	orDefault(&c.TransportTimeout, 2*time.Second)
	orDefault(&c.CleanUpVoters, 3)
	orDefault(&c.Seams.Version, fsm.Version)
	orDefault(&c.MaxInFlight, 65536)
	orDefault(&c.SlowRate, 1000)
	orDefault(&c.MaxEntryCount, 4096)
	orDefault(&c.MaxEntryBytes, raft.SuggestedMaxDataSize)
	orDefault(&c.EntryGap, time.Millisecond)
	orDefault(&c.SnapshotThreshold, 8192)
	orDefault(&c.SnapshotInterval, 30*time.Second)
	orDefault(&c.TrailingLogs, 16384)
	orDefault(&c.ExchangeInterval, 500*time.Millisecond)
	orDefault(&c.DiskHangLimit, 3*time.Second)
	orDefault(&c.TransferIdleLimit, 30*time.Second)
	orDefault(&c.StallLimit, 10*time.Second)
	orDefault(&c.DiskSlowLimit, time.Second)
	orDefault(&c.DiskReserve, 256<<20)
	orDefault(&c.LogBudget, 1<<30)
	orDefault(&c.CloseTimeout, 3*time.Second)
	return c
}

// Validate reports everything that is wrong, joined.
func (c Config) Validate() error {
	d := c.WithDefaults()
	var errs []error
	bad := func(format string, args ...any) { errs = append(errs, fmt.Errorf("cluster: "+format, args...)) }
	if d.NodeID == "" || len(d.NodeID) > 255 {
		bad("node id must have 1 to 255 bytes")
	}
	errs = append(errs, d.validatePeers()...)
	if d.DataDir == "" && !d.Seams.inMemory() {
		bad("data directory is missing")
	}
	if d.Seams.Transport == nil && d.Listener == nil {
		if _, _, err := net.SplitHostPort(d.Bind); err != nil {
			bad("bind address %q: %w", d.Bind, err)
		} else if d.TLS == nil && !d.Insecure && !IsLoopback(d.Bind) {
			errs = append(errs, fmt.Errorf("%w: bind to loopback or allow it explicitly (bind address %q)", ErrPlaintext, d.Bind))
		}
	}
	if d.TLS != nil {
		if id, want := d.TLS.Identity(), (mtls.Identity{Cluster: d.Cluster, Kind: mtls.Node, Name: d.NodeID}); id != want {
			errs = append(errs, fmt.Errorf("cluster: %w: the certificate is of %s and this node is %s", mtls.ErrIdentity, id.URI(), want.URI()))
		}
	}
	if d.LogStore != "" && d.LogStore != storage.StoreBoltDB && d.LogStore != storage.StoreWAL {
		bad("log store %q is neither %q nor %q", d.LogStore, storage.StoreBoltDB, storage.StoreWAL)
	}
	if d.LeaderLeaseTimeout > d.HeartbeatTimeout {
		bad("leader lease %v exceeds the heartbeat timeout %v", d.LeaderLeaseTimeout, d.HeartbeatTimeout)
	}
	if d.ElectionTimeout < d.HeartbeatTimeout {
		bad("election timeout %v is below the heartbeat timeout %v", d.ElectionTimeout, d.HeartbeatTimeout)
	}
	if d.MaxEntryBytes < 1024 || d.MaxEntryBytes > raft.SuggestedMaxDataSize {
		bad("entry limit of %d bytes is outside 1024 to %d", d.MaxEntryBytes, raft.SuggestedMaxDataSize)
	}
	if d.MaxEntryCount < 1 || d.MaxInFlight < d.MaxEntryCount {
		bad("entry count %d must be positive and at most the in-flight limit %d", d.MaxEntryCount, d.MaxInFlight)
	}
	if d.SlowRate < 1 || d.SlowRate > int(time.Second) {
		bad("slow rate %d is outside 1 to %d", d.SlowRate, int(time.Second))
	}
	if d.DiskBudget != 0 && d.DiskBudget < 2*d.DiskReserve {
		bad("disk budget of %d bytes is less than twice the reserve of %d", d.DiskBudget, d.DiskReserve)
	}
	if d.LogBudget < 1<<20 {
		bad("log budget of %d bytes is below 1 MiB", d.LogBudget)
	}
	if !d.Genesis.Limits.Complete() {
		bad("a limit of the genesis is 0: %+v", d.Genesis.Limits)
	}
	if d.OnFatal == nil {
		bad("OnFatal is missing")
	}
	return errors.Join(errs...)
}

func (c Config) validatePeers() []error {
	var errs []error
	switch n := len(c.Peers); {
	case c.Join && n < 2:
		errs = append(errs, errors.New("cluster: a node that joins must know a member other than itself"))
	case c.CleanUpAfter < 0 || c.CleanUpVoters < 1:
		errs = append(errs, fmt.Errorf("cluster: clean up after %v, down to %d voters: the time must not be negative, and a voter must stay", c.CleanUpAfter, c.CleanUpVoters))
	case !c.Join && n != 1 && n != 3 && n != 5:
		errs = append(errs, fmt.Errorf("cluster: %d peers, want 1, 3 or 5", n))
	}
	ids, addrs := map[string]bool{}, map[string]bool{}
	for _, p := range c.Peers {
		if p.ID == "" || p.Addr == "" {
			errs = append(errs, fmt.Errorf("cluster: peer %q at %q lacks an id or an address", p.ID, p.Addr))
		}
		if ids[p.ID] || addrs[p.Addr] {
			errs = append(errs, fmt.Errorf("cluster: peer %q at %q is listed twice", p.ID, p.Addr))
		}
		ids[p.ID], addrs[p.Addr] = true, true
		if p.ID == c.NodeID && c.Advertise != "" && c.Advertise != p.Addr {
			errs = append(errs, fmt.Errorf("cluster: advertised address %q differs from %q in the peers", c.Advertise, p.Addr))
		}
	}
	if !ids[c.NodeID] {
		errs = append(errs, fmt.Errorf("cluster: node %q is not among the peers", c.NodeID))
	}
	return errs
}

// peer returns a peer by its id, an empty one if there is none.
func (c Config) peer(id string) Peer {
	for _, p := range c.Peers {
		if p.ID == id {
			return p
		}
	}
	return Peer{}
}

// IsLoopback reports whether the host of a host:port is localhost or a loopback address.
func IsLoopback(addr string) bool {
	host, _, err := net.SplitHostPort(addr)
	return err == nil && (host == "localhost" || net.ParseIP(host).IsLoopback())
}

func (c Config) raftConfig() *raft.Config {
	rc := raft.DefaultConfig()
	rc.LocalID = raft.ServerID(c.NodeID)
	rc.HeartbeatTimeout = c.HeartbeatTimeout
	rc.ElectionTimeout = c.ElectionTimeout
	rc.LeaderLeaseTimeout = c.LeaderLeaseTimeout
	rc.CommitTimeout = min(rc.CommitTimeout, c.HeartbeatTimeout/4)
	rc.MaxAppendEntries = maxAppendEntries
	rc.SnapshotThreshold = c.SnapshotThreshold
	rc.SnapshotInterval = c.SnapshotInterval
	rc.TrailingLogs = c.TrailingLogs
	rc.ShutdownOnRemove = false
	rc.NoLegacyTelemetry = true
	// BatchApplyCh stays off: one dispatcher hands over whole groups, and with
	// the buffer most futures issued around a shutdown never resolve.
	return rc
}

func (c Config) storageConfig() storage.Config {
	s := c.Seams
	return storage.Config{
		DataDir: c.DataDir, NodeID: c.NodeID, Cluster: c.Cluster, LogStore: c.LogStore, OnFatal: c.OnFatal,
		DiskReserve: c.DiskReserve, DiskBudget: c.DiskBudget, LogBudget: c.LogBudget,
		Seams: storage.Seams{
			LogStore: s.LogStore, Stable: s.Stable, Snapshots: s.Snapshots,
			WrapLogStore: s.WrapLogStore, WrapStable: s.WrapStable, Space: s.Space,
		},
	}
}
