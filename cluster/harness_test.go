package cluster

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"os"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
	"github.com/holdfast-rollup/holdfast/jepsen/simtime"
)

// TestMain lets four tests run at a time, unless the command line says otherwise: groups over TCP wait more than they work.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "4"); err != nil {
		panic(err)
	}
	simtime.Main(m) // parses the command line
}

func testLogger(tb testing.TB) *slog.Logger {
	tb.Helper()
	if os.Getenv("CLUSTER_TEST_LOG") == "" {
		return slog.New(slog.DiscardHandler)
	}
	return slog.New(slog.NewTextHandler(tb.Output(), &slog.HandlerOptions{Level: slog.LevelDebug}))
}

// replica is one member of a test cluster.
type replica struct {
	id     string
	cfg    Config
	ledger *ledger
	wrap   func(*ledger) Machine // around the next ledgers, if set
	log    *logBuffer            // gets the log of the next nodes, if set
	fatals chan error

	mu   sync.Mutex // guards node against clients beside the test, which alone changes it
	node *Node      // nil while it is down
}

func (r *replica) setNode(n *Node) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.node = n
}

// current is node, for clients beside the test.
func (r *replica) current() *Node {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.node
}

// group is a test cluster, over TCP or over a simulated network.
type group struct {
	t        testing.TB
	replicas []*replica
	net      *mesh // nil over TCP

	mu sync.Mutex // guards replicas where a test changes them beside clients
}

// setReplicas replaces the group's replicas.
func (g *group) setReplicas(replicas ...*replica) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.replicas = replicas
}

func (g *group) members() []*replica {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.replicas
}

func ids(n int) []string { return []string{"a", "b", "c", "d", "e"}[:n] }

// busy sets timeouts for a loaded machine, whose disk is slow but not hung. A leader seldom loses leadership under them,
// but it may: a test that keeps a leader in a variable needs steady.
func busy(c *Config) {
	c.HeartbeatTimeout, c.ElectionTimeout, c.DiskHangLimit = time.Second, 0, time.Minute
}

// steady sets timeouts so long that a leader keeps leading. An election that waits for a timer then takes as long.
func steady(c *Config) {
	c.HeartbeatTimeout, c.TransportTimeout, c.DiskSlowLimit = 10*time.Second, 10*time.Second, time.Minute
}

// all tunes a configuration in several ways.
func all(tunes ...func(*Config)) func(*Config) {
	return func(c *Config) {
		for _, tune := range tunes {
			tune(c)
		}
	}
}

// newTCP opens n replicas on loopback with real disks. It returns when all take part and one leads.
func newTCP(tb testing.TB, n int, tune func(*Config)) *group {
	tb.Helper()
	g := &group{t: tb}
	var peers []Peer
	var listeners []net.Listener
	for _, id := range ids(n) {
		l, err := loopback.Listen()
		if err != nil {
			tb.Fatal(err)
		}
		listeners = append(listeners, l)
		peers = append(peers, Peer{ID: id, Addr: l.Addr().String(), RPCAddr: "rpc-" + id})
	}
	for i, id := range ids(n) {
		r := &replica{id: id}
		r.cfg = Config{NodeID: id, DataDir: tb.TempDir(), Bind: peers[i].Addr, Peers: peers, Listener: listeners[i]}
		if busy(&r.cfg); n == 1 {
			r.cfg.HeartbeatTimeout = 50 * time.Millisecond // it has no rival, and each start waits for this timer
		}
		if tune != nil {
			tune(&r.cfg)
		}
		g.replicas = append(g.replicas, r)
	}
	g.openAll()
	for _, r := range g.replicas { // all were empty, so they begin
		eventually(tb, r.id+" to take part", func() bool {
			return !r.node.gate.Excluded()
		})
		r.node.links.Refresh()
	}
	if n > 1 {
		g.elect(g.replicas[0])
	}
	g.leader()
	return g
}

// elect has r stand for election at once, unless a timer has begun one.
func (g *group) elect(r *replica) {
	g.t.Helper()
	term := r.node.Term()
	eventually(g.t, "an election", func() bool {
		begun := slices.ContainsFunc(g.replicas, func(o *replica) bool { return o.node.raft.State() != raft.Follower })
		return begun || r.node.Term() > term || r.node.Campaign() == nil
	})
}

func (g *group) openAll() {
	g.t.Helper()
	for _, r := range g.replicas {
		g.open(r)
	}
	g.t.Cleanup(func() {
		if g.net != nil { // in a bubble, where a proposal that a crash makes Raft forget would wait beyond the test's end
			time.Sleep(time.Second)
		}
		for _, r := range g.replicas {
			g.crash(r)
		}
	})
}

func (g *group) open(r *replica) {
	g.t.Helper()
	if err := g.tryOpen(r); err != nil {
		g.t.Fatalf("open %s: %v", r.id, err)
	}
}

func (g *group) tryOpen(r *replica) error {
	fatals := make(chan error, 64)
	r.fatals = fatals
	r.ledger = newLedger()
	r.cfg.Seals = NewSealFeed()
	r.ledger.onSeal = r.cfg.Seals.Add
	r.cfg.OnFatal = func(err error) {
		select {
		case fatals <- err:
		default:
		}
	}
	var machine Machine = r.ledger
	if r.wrap != nil {
		machine = r.wrap(r.ledger)
	}
	logger := testLogger(g.t)
	if r.log != nil {
		logger = slog.New(slog.NewMultiHandler(logger.Handler(), slog.NewTextHandler(r.log, nil)))
	}
	node, err := Open(context.Background(), r.cfg, machine, logger)
	if err != nil {
		return err
	}
	r.setNode(node)
	r.cfg.Listener = nil // a restart binds anew
	if g.net != nil {
		g.net.join(r.id, node)
	}
	return nil
}

// crash stops a replica without a transfer of leadership.
func (g *group) crash(r *replica) {
	n := r.node
	if n == nil {
		return
	}
	n.tasks.BeginClose()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	n.closeOnce.Do(func() { n.closeErr = n.stop(ctx) })
	if n.closeErr != nil {
		g.t.Errorf("crash %s: %v", r.id, n.closeErr)
	}
	r.setNode(nil)
}

func (g *group) restart(r *replica) {
	g.t.Helper()
	g.crash(r)
	g.open(r)
}

// leader waits for a replica that takes writes, other than those in not.
func (g *group) leader(not ...*replica) *replica {
	g.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for time.Now().Before(deadline) {
		if g.net != nil {
			synctest.Wait() // the first messages of a new leader have reached all followers
		}
		for _, r := range g.replicas {
			if r.node != nil && !slices.Contains(not, r) && r.node.IsLeader() {
				return r
			}
		}
		time.Sleep(time.Millisecond)
	}
	g.t.Fatal("no leader")
	return nil
}

// handOver makes r lead. On a busy machine leadership may move on by itself right after a transfer.
func (g *group) handOver(r *replica) {
	g.t.Helper()
	eventually(g.t, r.id+" to lead", func() bool {
		if l := g.leader(); l != r {
			_ = l.node.TransferLeadership(g.t.Context(), r.id) // or the next poll tries again
		}
		return r.node.IsLeader()
	})
}

// restartBusy starts a replica of a steady group again with short timers, so that it stands for election unless a leader
// reaches it.
func (g *group) restartBusy(r *replica) {
	g.t.Helper()
	busy(&r.cfg)
	g.restart(r)
}

func (g *group) followers(of *replica) []*replica {
	var out []*replica
	for _, r := range g.replicas {
		if r != of {
			out = append(out, r)
		}
	}
	return out
}

// client submits with retries until it has a receipt.
type client struct {
	g        *group
	session  uint64
	sequence uint64
	unknown  int
}

// next submits the client's next transition and returns the index at which it
// took effect.
func (c *client) next(ctx context.Context) (uint64, error) {
	c.sequence++
	for {
		for _, r := range c.g.members() {
			node := r.current()
			if node == nil || !node.IsLeader() {
				continue
			}
			receipts, _, err := node.Submit(ctx, []command.Submission{submission(c.session, c.sequence)}, nil)
			if err == nil {
				return receipts[0].Index, nil
			}
			if _, ok := errors.AsType[*UnknownOutcomeError](err); ok {
				c.unknown++
			}
		}
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-time.After(time.Millisecond):
		}
	}
}

// awaitEqual waits until all replicas have the same index, root and lineage.
func (g *group) awaitEqual() {
	g.t.Helper()
	deadline := time.Now().Add(time.Minute)
	for {
		same := true
		first := g.replicas[0].ledger.Position()
		for _, r := range g.replicas[1:] {
			p := r.ledger.Position()
			same = same && p.Index == first.Index && p.Root == first.Root && p.Lineage == first.Lineage
		}
		if same {
			return
		}
		if time.Now().After(deadline) {
			for _, r := range g.replicas {
				g.t.Logf("%s: %+v", r.id, r.ledger.Position())
			}
			g.t.Fatal("replicas did not become equal")
		}
		time.Sleep(2 * time.Millisecond)
	}
}

// mesh is a simulated network for Raft and the peer service.
type mesh struct {
	mu         sync.Mutex
	nodes      map[string]*Node
	transports map[string]*meshTransport
	cut        map[[2]string]bool          // from, to
	hold       map[[2]string]chan struct{} // answers wait for the channel
	held       chan struct{}
	hang       chan struct{} // TimeoutNow waits for it, if set
	deaf       string        // no entry and no heartbeat reaches this member, and all else does
}

func newMesh() *mesh {
	return &mesh{
		nodes: map[string]*Node{}, transports: map[string]*meshTransport{}, cut: map[[2]string]bool{},
		hold: map[[2]string]chan struct{}{}, held: make(chan struct{}, 16),
	}
}

func (m *mesh) join(id string, n *Node) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nodes[id] = n
}

// partition cuts or restores both directions between two members.
func (m *mesh) partition(a, b string, cut bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.cut[[2]string{a, b}], m.cut[[2]string{b, a}] = cut, cut
}

func (m *mesh) isCut(from, to string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.cut[[2]string{from, to}]
}

func (m *mesh) setDeaf(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.deaf = id
}

func (m *mesh) isDeaf(id string) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.deaf == id
}

// transport returns a new transport for a member, connected with all others.
func (m *mesh) transport(id string) *meshTransport {
	m.mu.Lock()
	defer m.mu.Unlock()
	_, inner := raft.NewInmemTransport(raft.ServerAddress(id))
	t := &meshTransport{InmemTransport: inner, mesh: m, id: id}
	for other, o := range m.transports {
		if other != id {
			o.Connect(raft.ServerAddress(id), inner)
			inner.Connect(raft.ServerAddress(other), o.InmemTransport)
		}
	}
	m.transports[id] = t
	return t
}

var errCut = errors.New("link is cut")

type meshTransport struct {
	*raft.InmemTransport
	mesh *mesh
	id   string
}

func (t *meshTransport) pass(to raft.ServerID) error {
	if t.mesh.isCut(t.id, string(to)) {
		time.Sleep(20 * time.Millisecond)
		return errCut
	}
	return nil
}

func (t *meshTransport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *meshTransport) AppendEntries(id raft.ServerID, a raft.ServerAddress, q *raft.AppendEntriesRequest, p *raft.AppendEntriesResponse) error {
	if err := t.pass(id); err != nil {
		return err
	}
	if t.mesh.isDeaf(string(id)) {
		time.Sleep(20 * time.Millisecond)
		return errCut
	}
	err := t.InmemTransport.AppendEntries(id, a, q, p)
	t.mesh.mu.Lock()
	hold := t.mesh.hold[[2]string{t.id, string(id)}]
	t.mesh.mu.Unlock()
	if hold != nil {
		select {
		case t.mesh.held <- struct{}{}:
		default:
		}
		<-hold
	}
	return err
}

func (t *meshTransport) RequestVote(id raft.ServerID, a raft.ServerAddress, q *raft.RequestVoteRequest, p *raft.RequestVoteResponse) error {
	if err := t.pass(id); err != nil {
		return err
	}
	return t.InmemTransport.RequestVote(id, a, q, p)
}

func (t *meshTransport) RequestPreVote(id raft.ServerID, a raft.ServerAddress, q *raft.RequestPreVoteRequest, p *raft.RequestPreVoteResponse) error {
	if err := t.pass(id); err != nil {
		return err
	}
	return t.InmemTransport.RequestPreVote(id, a, q, p)
}

func (t *meshTransport) InstallSnapshot(id raft.ServerID, a raft.ServerAddress, q *raft.InstallSnapshotRequest, p *raft.InstallSnapshotResponse, r io.Reader) error {
	if err := t.pass(id); err != nil {
		return err
	}
	return t.InmemTransport.InstallSnapshot(id, a, q, p, r)
}

func (t *meshTransport) TimeoutNow(id raft.ServerID, a raft.ServerAddress, q *raft.TimeoutNowRequest, p *raft.TimeoutNowResponse) error {
	if err := t.pass(id); err != nil {
		return err
	}
	t.mesh.mu.Lock()
	hang := t.mesh.hang
	t.mesh.mu.Unlock()
	if hang != nil {
		<-hang
		return errCut
	}
	return t.InmemTransport.TimeoutNow(id, a, q, p)
}

// peer is the peer service over the mesh.
func (m *mesh) peer(from, to string) peerv1.PeerServiceClient {
	return peerv1.NewPeerServiceClient(loopback.Conn{Service: &peerv1.PeerService_ServiceDesc, Carry: func(call func(any) error) error {
		m.mu.Lock()
		node := m.nodes[to]
		m.mu.Unlock()
		if node == nil || node.tasks.Closing() || m.isCut(from, to) {
			return errCut
		}
		err := call(node.PeerServer())
		if m.isCut(to, from) {
			return errCut
		}
		return err
	}})
}

// newMeshGroup opens n replicas over a mesh, in memory.
func newMeshGroup(tb testing.TB, n int, tune func(*Config)) *group {
	tb.Helper()
	g := &group{t: tb, net: newMesh()}
	var peers []Peer
	for _, id := range ids(n) {
		peers = append(peers, Peer{ID: id, Addr: id, RPCAddr: "rpc-" + id})
	}
	for _, id := range ids(n) {
		store := raft.NewInmemStore()
		r := &replica{id: id, cfg: Config{NodeID: id, Peers: peers}}
		r.cfg.Seams = Seams{
			Transport: g.net.transport(id), LogStore: store, Stable: store, Snapshots: raft.NewInmemSnapshotStore(),
			DialPeer: func(to, _ string) (peerv1.PeerServiceClient, error) { return g.net.peer(id, to), nil },
		}
		if tune != nil {
			tune(&r.cfg)
		}
		g.replicas = append(g.replicas, r)
	}
	g.openAll()
	return g
}

func (g *group) String() string { return fmt.Sprintf("%d replicas", len(g.replicas)) }

// healthyLeader returns the leader of three once it replicates to both others.
func (g *group) healthyLeader(t *testing.T) *replica {
	t.Helper()
	l := g.leader()
	eventually(t, "all to be healthy", func() bool { m := l.node.Membership(); return m.Tolerance() == 1 })
	return l
}

// The names in a data directory and in its stable store. Released directories have them, so the tests spell them out.
const (
	versionFile    = "VERSION"
	quarantineFile = "QUARANTINED"
	refillFile     = "REFILL"
	membersFile    = "MEMBERS"
	addressesFile  = "ADDRESSES"
	stableFile     = "raft.db"
	walDir         = "wal"
	snapshotsDir   = "snapshots"
	damagedDir     = "damaged"
	claimsFile     = "claims.crc32c"
	trialFile      = "trial.tmp"
)

var (
	keyTerm          = []byte("CurrentTerm")
	keyVoteTerm      = []byte("LastVoteTerm")
	keyVoteCandidate = []byte("LastVoteCand")
	promisesKey      = []byte("HoldfastMemory")
	logMarkKey       = []byte("HoldfastLogMark")
)

// identityOf returns the identity of a process that knows no lineage, under a replica's name.
func identityOf(id string, members []Peer) *transport.Identity {
	return &transport.Identity{
		Node: id, Cluster: "holdfast", Members: peers.NewBook(id, members),
		Lineage: func() [16]byte { return [16]byte{} }, Excluded: func() bool { return false },
		Compare: func(string, time.Time) error { return nil },
	}
}
