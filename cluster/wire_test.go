package cluster

import (
	"bytes"
	"context"
	"encoding/gob"
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// fakePeer sends Raft messages in the name of a member whose process is down. It bypasses this package's transport, so it
// can send the messages of an older release.
type fakePeer struct {
	t  *testing.T
	r  *replica
	to *replica
	Wire
}

var errFakePeer = errors.New("a fake peer answers nothing")

// recordless is the peer service of a release that keeps no records.
type recordless struct {
	peerv1.UnimplementedPeerServiceServer
	id string
}

func (s recordless) Exchange(context.Context, *peerv1.ExchangeRequest) (*peerv1.ExchangeResponse, error) {
	return &peerv1.ExchangeResponse{Status: &peerv1.NodeStatus{Node: s.id}}, nil
}

func newFakePeer(t *testing.T, r, to *replica) *fakePeer {
	t.Helper()
	l, err := net.Listen("tcp", r.cfg.Bind)
	if err != nil {
		t.Fatal(err)
	}
	m := transport.Listen(l, identityOf(r.id, r.cfg.Peers), func(string, error) {})
	life, end := context.WithCancel(context.Background())
	tr := m.RaftWire(life, transport.WireConfig{
		Advertise: r.cfg.Bind, Timeout: time.Minute, IdleTimeout: time.Minute, Logger: hclog.NewNullLogger(),
	})
	var wg sync.WaitGroup
	server := transport.NewPeerServer(recordless{id: r.id})
	wg.Go(func() { _ = server.Serve(m.PeerService()) })
	wg.Go(func() {
		for {
			select {
			case rpc := <-tr.Consumer():
				rpc.Respond(nil, errFakePeer)
			case <-life.Done():
				return
			}
		}
	})
	t.Cleanup(func() {
		end()
		server.Stop()
		wg.Wait()
		if err := errors.Join(tr.Close(), m.Close()); err != nil {
			t.Error(err)
		}
	})
	return &fakePeer{t: t, r: r, to: to, Wire: tr}
}

func (a *fakePeer) header() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(a.r.id), Addr: []byte(a.r.cfg.Bind)}
}

// until repeats a call while connections to a process from before a restart are in the pool.
func (a *fakePeer) until(call func() error) {
	a.t.Helper()
	eventually(a.t, "an answer", func() bool { return call() == nil })
}

// append sends n entries of a term behind prev, and a commit index.
func (a *fakePeer) append(term uint64, prev storage.LogPoint, n int, commit uint64) bool {
	a.t.Helper()
	q := &raft.AppendEntriesRequest{
		RPCHeader: a.header(), Term: term, PrevLogEntry: prev.Index, PrevLogTerm: prev.Term, LeaderCommitIndex: commit,
	}
	for i := range uint64(n) {
		q.Entries = append(q.Entries, &raft.Log{Index: prev.Index + 1 + i, Term: term, Type: raft.LogNoop})
	}
	var p raft.AppendEntriesResponse
	a.until(func() error {
		p = raft.AppendEntriesResponse{}
		return a.AppendEntries(raft.ServerID(a.to.id), raft.ServerAddress(a.to.cfg.Bind), q, &p)
	})
	return p.Success
}

// vote asks for a vote, with a log that ends at last.
func (a *fakePeer) vote(term uint64, last storage.LogPoint) bool {
	a.t.Helper()
	q := &raft.RequestVoteRequest{
		RPCHeader: a.header(), Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term, LeadershipTransfer: true,
	}
	var p raft.RequestVoteResponse
	a.until(func() error {
		p = raft.RequestVoteResponse{}
		return a.RequestVote(raft.ServerID(a.to.id), raft.ServerAddress(a.to.cfg.Bind), q, &p)
	})
	return p.Granted
}

// newWithFakePeers leaves one replica of three running, and replaces the others by fake peers. It also returns the end of
// the replica's log.
func newWithFakePeers(t *testing.T, tune func(*Config)) (g *group, r *replica, b, c *fakePeer, end storage.LogPoint) {
	t.Helper()
	g = newTCP(t, 3, func(cfg *Config) {
		steady(cfg)
		cfg.HeartbeatTimeout = 20 * time.Second // it stands for no election by itself
		if tune != nil {
			tune(cfg)
		}
	})
	r = g.replicas[0]
	g.awaitEqual()
	g.crash(g.replicas[1])
	g.crash(g.replicas[2])
	b, c = newFakePeer(t, g.replicas[1], r), newFakePeer(t, g.replicas[2], r)
	var last raft.Log
	index := r.node.raft.LastIndex()
	if err := r.node.stores.Log.GetLog(index, &last); err != nil {
		t.Fatal(err)
	}
	return g, r, b, c, storage.LogPoint{Index: index, Term: last.Term}
}

// Invariant 6: a former leader that returns applies nothing that was never committed, whatever commit index the leader names.
func TestAFollowerCommitsOnlyWhatWasCompared(t *testing.T) {
	t.Parallel()
	_, r, b, c, end := newWithFakePeers(t, nil)
	term := r.node.raft.CurrentTerm() + 1
	if !b.append(term, end, 3, end.Index) {
		t.Fatal("three entries of a leader are refused")
	}
	// Another leader has committed three others in their place, and has compared none of them yet.
	if !c.append(term+1, end, 0, end.Index+3) {
		t.Fatal("a request without entries is refused")
	}
	if got := r.node.raft.CommitIndex(); got != end.Index {
		t.Errorf("committed up to %d, the leader's message compared the log up to %d", got, end.Index)
	}
	if !c.append(term+1, end, 3, end.Index+3) {
		t.Fatal("the leader's own entries are refused")
	}
	if got := r.node.raft.CommitIndex(); got != end.Index+3 {
		t.Errorf("committed up to %d, want %d", got, end.Index+3)
	}
}

// slowTerm is a stable store in which the write of one term waits.
type slowTerm struct {
	*raft.InmemStore
	mu      sync.Mutex
	term    uint64
	begun   chan struct{}
	release chan struct{}
}

func (s *slowTerm) arm(term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.term = term
}

func (s *slowTerm) SetUint64(key []byte, v uint64) error {
	s.mu.Lock()
	slow := s.term != 0 && v == s.term && string(key) == "CurrentTerm"
	s.mu.Unlock()
	if slow {
		close(s.begun)
		<-s.release
	}
	return s.InmemStore.SetUint64(key, v)
}

// A term never goes back; linearizable reads and votes rest on that. Raft's fast path would write the term of a heartbeat
// beside a vote of the next term.
func TestAHeartbeatTakesNoTermBack(t *testing.T) {
	t.Parallel()
	slow := &slowTerm{InmemStore: raft.NewInmemStore(), begun: make(chan struct{}), release: make(chan struct{})}
	_, r, b, c, end := newWithFakePeers(t, func(cfg *Config) {
		if cfg.NodeID == "a" {
			cfg.Seams.Stable = slow
		}
	})
	term := r.node.raft.CurrentTerm() + 5
	slow.arm(term)
	var wg sync.WaitGroup
	wg.Go(func() { b.append(term, storage.LogPoint{}, 0, 0) }) // a heartbeat
	<-slow.begun
	voted := make(chan bool, 1)
	wg.Go(func() { voted <- c.vote(term+1, end) })
	select { // on the fast path the heartbeat leaves Raft free to vote
	case granted := <-voted:
		voted <- granted
	case <-time.After(300 * time.Millisecond):
	}
	close(slow.release)
	wg.Wait()
	if !<-voted {
		t.Fatal("the vote is refused")
	}
	if now := r.node.raft.CurrentTerm(); now != term+1 {
		t.Errorf("it voted in term %d and is in term %d", term+1, now)
	}
}

// canvass asks for a pre-vote and a vote without the privilege of a transfer, and returns the answers.
func (a *fakePeer) canvass(term uint64, last storage.LogPoint) (preVote, vote bool) {
	a.t.Helper()
	id, addr := raft.ServerID(a.to.id), raft.ServerAddress(a.to.cfg.Bind)
	q := raft.RequestPreVoteRequest{RPCHeader: a.header(), Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term}
	var first raft.RequestPreVoteResponse
	a.until(func() error { return a.RequestPreVote(id, addr, &q, &first) })
	vq := raft.RequestVoteRequest{RPCHeader: a.header(), Term: term, LastLogIndex: last.Index, LastLogTerm: last.Term}
	var second raft.RequestVoteResponse
	a.until(func() error { return a.RequestVote(id, addr, &vq, &second) })
	return first.Granted, second.Granted
}

// A follower refuses candidates for its leader's sake. A candidate does not, whatever that leader has sent it since.
func TestACandidateVotesDespiteALeadersLateMessage(t *testing.T) {
	t.Parallel()
	for name, send := range map[string]func(b *fakePeer, term uint64){
		"a snapshot that breaks off": func(b *fakePeer, term uint64) {
			q := &raft.InstallSnapshotRequest{
				RPCHeader: b.header(), Term: term, SnapshotVersion: 1, LastLogIndex: 100, LastLogTerm: term, Size: 2 << 20,
				Configuration: raft.EncodeConfiguration(b.to.node.raft.GetConfiguration().Configuration()),
			}
			half := io.MultiReader(bytes.NewReader(make([]byte, 1<<20)), iotest.ErrReader(errFakePeer))
			err := b.InstallSnapshot("a", raft.ServerAddress(b.to.cfg.Bind), q, &raft.InstallSnapshotResponse{}, half)
			if !errors.Is(err, errFakePeer) {
				b.t.Fatalf("half a snapshot: %v", err)
			}
		},
		"a heartbeat": func(b *fakePeer, term uint64) { b.append(term, storage.LogPoint{}, 0, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			_, r, b, c, end := newWithFakePeers(t, nil)
			local := r.node.raft
			term := local.CurrentTerm() + 1
			b.append(term, storage.LogPoint{}, 0, 0)
			if preVote, vote := c.canvass(term+1, end); preVote || vote || local.LeaderID() != "b" {
				t.Fatalf("as a follower of %q: pre-vote %t, vote %t", local.LeaderID(), preVote, vote)
			}
			b.until(func() error {
				return transport.TimeoutNow(b, Peer{ID: "b", Addr: b.r.cfg.Bind}, local.Servers()["a"])
			})
			eventually(t, "a candidate", func() bool { return local.CurrentTerm() == term+1 })
			send(b, term+1)
			eventually(t, "Raft's record of a leader, as a candidate", func() bool {
				_, id := local.LeaderWithID()
				return id == "b" && local.State() == raft.Candidate
			})
			if id := local.LeaderID(); id != "" {
				t.Errorf("a candidate names the leader %q", id)
			}
			if preVote, vote := c.canvass(term+2, end); !preVote || !vote {
				t.Errorf("as a candidate: pre-vote %t, vote %t", preVote, vote)
			}
		})
	}
}

// Heartbeats of the present term pass while Raft is busy: a slow disk deposes no leader.
func TestHeartbeatsPassABusyReplica(t *testing.T) {
	t.Parallel()
	busy := make(chan struct{})
	begun := make(chan struct{})
	_, r, b, _, end := newWithFakePeers(t, func(cfg *Config) {
		cfg.Seams.WrapLogStore = func(s raft.LogStore) raft.LogStore {
			return &heldLog{LogStore: s, entries: 7, begun: begun, release: busy}
		}
	})
	release := sync.OnceFunc(func() { close(busy) })
	t.Cleanup(release)
	term := r.node.raft.CurrentTerm() + 1
	if !b.append(term, storage.LogPoint{}, 0, 0) {
		t.Fatal("the first heartbeat of a term is refused")
	}
	var wg sync.WaitGroup
	wg.Go(func() { b.append(term, end, 7, 0) })
	<-begun
	if !b.append(term, storage.LogPoint{}, 0, 0) {
		t.Error("a heartbeat is refused while the log is written")
	}
	release()
	wg.Wait()
}

// heldLog holds the first write of so many entries.
type heldLog struct {
	raft.LogStore
	entries        int
	begun, release chan struct{}
}

func (l *heldLog) StoreLog(e *raft.Log) error { return l.StoreLogs([]*raft.Log{e}) }

func (l *heldLog) StoreLogs(entries []*raft.Log) error {
	if len(entries) == l.entries {
		close(l.begun)
		<-l.release
	}
	return l.LogStore.StoreLogs(entries)
}

// A follower that took entries which were never committed, and then a snapshot that ends among them, goes on with its leader,
// and keeps none of them.
func TestASnapshotWithinAnUncommittedEnd(t *testing.T) {
	t.Parallel()
	for _, store := range []string{storage.StoreBoltDB, storage.StoreWAL} {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g, r, b, c, end := newWithFakePeers(t, func(cfg *Config) { cfg.LogStore = store })
			term := r.node.raft.CurrentTerm() + 1
			if !b.append(term, end, 5, 0) {
				t.Fatal("the entries of a leader are refused")
			}
			state := read(r.ledger, func(s *ledgerState) ledgerState { return *s })
			snapshot := storage.LogPoint{Index: end.Index + 3, Term: term + 1}
			state.Index = snapshot.Index
			var content bytes.Buffer
			if err := gob.NewEncoder(&content).Encode(state); err != nil {
				t.Fatal(err)
			}
			var p raft.InstallSnapshotResponse
			err := c.InstallSnapshot("a", raft.ServerAddress(r.cfg.Bind), &raft.InstallSnapshotRequest{
				RPCHeader: c.header(), SnapshotVersion: 1, Term: term + 1, LastLogIndex: snapshot.Index, LastLogTerm: snapshot.Term,
				Size: int64(content.Len()), Configuration: raft.EncodeConfiguration(r.node.raft.GetConfiguration().Configuration()), ConfigurationIndex: 1,
			}, &p, bytes.NewReader(content.Bytes()))
			if err != nil || !p.Success {
				t.Fatalf("the snapshot is not installed: %v", err)
			}
			if !c.append(term+1, snapshot, 1, snapshot.Index+1) {
				t.Error("the entry behind the snapshot is refused")
			}
			if first, err := r.node.stores.Log.FirstIndex(); err != nil || first != snapshot.Index+1 {
				t.Errorf("the log begins at %d (%v): entries that were never committed are still there", first, err)
			}
			g.restart(r)
			if !c.append(term+1, storage.LogPoint{Index: snapshot.Index + 1, Term: term + 1}, 1, 0) {
				t.Error("the next entry is refused after a restart")
			}
		})
	}
}

// A replica whose disk is full while its leader replaces the uncommitted end of its log catches up once there is room.
func TestAFullDiskAtAConflict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		vs := map[string]*volume{}
		g := newMeshGroup(t, 3, volumes(vs))
		old := g.leader()
		c := &client{g: g, session: 1}
		c.commit(t)
		g.awaitEqual()
		for _, o := range g.followers(old) {
			g.net.partition(old.id, o.id, true)
		}
		for i := range uint64(5) {
			_ = old.node.SubmitAsync(t.Context(), []command.Submission{submission(7, i+1)}, nil, func(Outcome) {})
			time.Sleep(3 * time.Millisecond)
		}
		end := old.node.raft.LastIndex()
		next := g.leader(old)
		c.commit(t)
		vs[old.id].free.Store(0)
		old.node.disk.Look()
		for _, o := range g.followers(old) {
			g.net.partition(old.id, o.id, false)
		}
		time.Sleep(3 * time.Second)
		if last := old.node.raft.LastIndex(); last != end {
			t.Fatalf("on a full disk the log's end went from %d to %d", end, last)
		}
		vs[old.id].free.Store(plenty)
		for range 20 {
			c.commit(t)
		}
		g.awaitEqual()
		if got := seenOf(old, 7); got != seenOf(next, 7) {
			t.Errorf("the former leader holds %d transitions that the leader has not", got)
		}
	})
}

// seenOf counts a session's transitions.
func seenOf(r *replica, session uint64) int {
	return read(r.ledger, func(s *ledgerState) (n int) {
		for k := range s.Seen {
			if k[0] == session {
				n++
			}
		}
		return n
	})
}
