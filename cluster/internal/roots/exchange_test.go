package roots

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

func ids(n int) []string { return []string{"a", "b", "c", "d", "e"}[:n] }

var lineage = [16]byte{1}

// cluster connects exchanges in memory. It stands in for their Raft and their state machines.
type cluster struct {
	voters    []string
	exchanges map[string]*Exchange
	tasks     *task.Group

	mu     sync.Mutex // guards the fields below
	leader string
	silent []string // calls to these time out
	events []string
	cursor cursor.Cursor
}

func (c *cluster) Cursor() (cur *cursor.Cursor) {
	c.locked(func() { cur = c.cursor.Clone() })
	return cur
}

func (c *cluster) Voters() []string            { return c.voters }
func (c *cluster) Position() fsm.Position      { return fsm.Position{Lineage: lineage} }
func (c *cluster) Unfinalized() []fsm.SealInfo { return nil }

func (c *cluster) LeaderID() string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leader
}

func (c *cluster) locked(fn func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	fn()
}

// member is one replica's log, and its peer service.
type member struct {
	peerv1.PeerServiceClient
	*cluster
	id string
}

func (m member) note(what string) { m.locked(func() { m.events = append(m.events, m.id+" "+what) }) }

func (m member) IsLeader() bool { return m.LeaderID() == m.id }

func (m member) Commit(_ context.Context, t command.Type, body []byte) error {
	if halt, err := cursor.DecodeEvent(body); t == command.TypeCursor && err == nil {
		m.locked(func() { _ = m.cursor.Apply(halt, cursor.Context{MinVersion: fsm.BaseVersion}) })
	}
	m.note(map[command.Type]string{command.TypeCursor: "halts", command.TypeQuarantine: "records a quarantine"}[t])
	return nil
}

func (m member) ReportRoot(
	ctx context.Context, req *peerv1.ReportRootRequest, _ ...grpc.CallOption,
) (*peerv1.ReportRootResponse, error) {
	var silent bool
	if m.locked(func() { silent = slices.Contains(m.silent, m.id) }); silent {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return m.exchanges[m.id].Report(req)
}

// newCluster returns n exchanges without links. a leads.
func newCluster(t *testing.T, n int) *cluster {
	t.Helper()
	c := &cluster{voters: ids(n), exchanges: map[string]*Exchange{}, tasks: task.NewGroup(t.Context()), leader: "a"}
	var all []peers.Peer
	for _, id := range c.voters {
		all = append(all, peers.Peer{ID: id, Addr: id})
	}
	dial := func(id, _ string) (peers.Conn, error) {
		return peers.Conn{PeerServiceClient: member{cluster: c, id: id}}, nil
	}
	for _, id := range c.voters {
		m := member{cluster: c, id: id}
		c.exchanges[id] = New(Config{
			Self: id, Machine: c, Raft: c, Log: m, NowMs: func() int64 { return 1 },
			Peers: peers.NewSet(peers.NewBook(id, all), time.Second, dial),
			Tasks: c.tasks, Logger: slog.New(slog.DiscardHandler), Fatal: func(error) { m.note("exits") },
			RefuseWrites: func() {},
			Resign:       func(context.Context, string) error { m.note("resigns"); return nil },
		})
	}
	t.Cleanup(func() { <-c.tasks.Wait() })
	return c
}

// link connects the given replicas with all others.
func (c *cluster) link(from ...string) {
	for _, id := range from {
		for _, to := range c.exchanges[id].cfg.Peers.Others() {
			c.exchanges[id].Link(c.tasks.Context(), to)
		}
	}
}

func (c *cluster) seal(id string, root byte) {
	c.exchanges[id].announce(fsm.SealInfo{Lineage: lineage, Batch: 7, Index: 70, Root: [32]byte{root}})
}

// after waits, and returns what has happened so far, sorted.
func (c *cluster) after(d time.Duration) (events string) {
	time.Sleep(d)
	synctest.Wait()
	c.locked(func() { events = strings.Join(slices.Sorted(slices.Values(c.events)), ", ") })
	return events
}

// Invariant 1. Each digit is the root of one replica; a dash is a replica that has not sealed.
func TestVerdicts(t *testing.T) {
	for claims, want := range map[string]string{
		"111":   "",
		"112":   "a records a quarantine, c exits, c resigns",
		"123":   "a halts",
		"112--": "", // a majority of those that answered is none
		"1122-": "",
		"11223": "a halts",
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, len(claims))
			c.link(c.voters...)
			for i, id := range c.voters {
				if claims[i] != '-' {
					c.seal(id, claims[i])
				}
			}
			if got := c.after(time.Minute); got != want {
				t.Errorf("%s: %q, want %q", claims, got, want)
			}
		})
	}
}

// A verdict that no leader recorded is recorded by the next one.
func TestANewLeaderRecordsAnOldVerdict(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.leader = ""
		c.link(c.voters...)
		for id, root := range map[string]byte{"a": 1, "b": 1, "c": 2} {
			c.seal(id, root)
		}
		if got := c.after(time.Minute); got != "c exits, c resigns" {
			t.Fatalf("without a leader: %s", got)
		}
		c.locked(func() { c.leader = "b" })
		c.exchanges["b"].EvaluateAll()
		if got := c.after(time.Minute); got != "b records a quarantine, c exits, c resigns" {
			t.Errorf("with a leader: %s", got)
		}
	})
}

// A lagging replica sends its claim before it exits, without the help of its links. However many voters are silent,
// that takes one timeout, and they do not delay the claim to the leader.
func TestSilentVotersDelayAQuarantineOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 5)
		c.leader = "d"
		c.link(ids(4)...)
		for _, id := range ids(4) {
			c.seal(id, 1)
		}
		synctest.Wait()
		c.locked(func() { c.silent = ids(3) })
		c.seal("e", 2)
		if got := c.after(0); got != "d records a quarantine, e resigns" {
			t.Errorf("at once: %s", got)
		}
		if got := c.after(pushTimeout); got != "d records a quarantine, e exits, e resigns" {
			t.Errorf("after one timeout: %s", got)
		}
	})
}

// A peer may state roots only for itself, of our lineage, and well formed.
func TestRootsOfOthersAreRefused(t *testing.T) {
	x := newCluster(t, 3).exchanges["a"]
	good := Root{Node: "b", Lineage: lineage, Batch: 5, Index: 50}
	if err := x.take(good.proto(), "b"); err != nil {
		t.Fatal(err)
	}
	if err := x.take(good.proto(), "c"); err == nil {
		t.Error("a claim in another member's name was taken")
	}
	for name, change := range map[string]func(*peerv1.Root){
		"ours":            func(r *peerv1.Root) { r.Node = "a" },
		"a stranger's":    func(r *peerv1.Root) { r.Node = "z" },
		"another lineage": func(r *peerv1.Root) { r.Lineage[0]++ },
		"a short root":    func(r *peerv1.Root) { r.Root = r.GetRoot()[:31] },
	} {
		p := good.proto()
		change(p)
		if _, err := x.Report(&peerv1.ReportRootRequest{Root: p}); err == nil {
			t.Errorf("%s was taken", name)
		}
	}
}

// A resume of every halt does not end that of a dispute which lasts.
func TestDisputeHaltsForAsLongAsItLasts(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const both = command.ScopeIntake | command.ScopeAnchoring
		c := newCluster(t, 3)
		c.cursor.Halt(both, "operator: maintenance", "", cursor.Context{})
		c.link(c.voters...)
		for i, id := range c.voters {
			c.seal(id, byte(i))
		}
		haltedAfterResume := func() command.Scope {
			c.after(time.Second)
			c.locked(func() { _ = c.cursor.Resume(both, "done", cursor.Context{}) })
			c.after(time.Second)
			return c.Cursor().HaltedFor(cursor.HaltDisputedRoots)
		}
		for range 2 {
			if haltedAfterResume() != both {
				t.Fatal("a resume has ended the halt of a dispute that lasts")
			}
		}
		c.locked(func() { _, _ = c.cursor.RollbackTo(0, 0, "test", nil, cursor.Context{Index: 71}) })
		if haltedAfterResume() != 0 {
			t.Error("a seal that was rolled back still halts")
		}
	})
}

func TestALeaderThatNobodyCanCallFindsAMajority(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, 3)
		c.exchanges["a"].Link(t.Context(), "b")
		for _, id := range []string{"a", "b"} {
			c.exchanges[id].announce(fsm.SealInfo{Lineage: lineage, Index: 5, Batch: 1})
			time.Sleep(time.Second)
		}
		if _, ok := c.exchanges["a"].Majority(1); !ok {
			t.Error("a has not learned the root of b")
		}
	})
}
