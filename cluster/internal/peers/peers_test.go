package peers

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/holdfast-rollup/holdfast/cluster/durable"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
)

var discard = slog.New(slog.DiscardHandler)

// servers parses a configuration such as "a=a:1 b=b:1".
func servers(text string) map[string]raft.Server {
	out := map[string]raft.Server{}
	for field := range strings.FieldsSeq(text) {
		id, addr, _ := strings.Cut(field, "=")
		out[id] = raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(addr)}
	}
	return out
}

// newSet returns the set of replica a, which is configured with b.
func newSet() *Set {
	book := NewBook("a", []Peer{{ID: "a", Addr: "a:1"}, {ID: "b", Addr: "b:1"}})
	return NewSet(book, time.Second, func(_, _ string) (Conn, error) { return Conn{}, nil })
}

func Example() {
	book := NewBook("node1", []Peer{{ID: "node1", Addr: "host1:7001"}, {ID: "node2", Addr: "host2:7001"}})
	set := NewSet(book, time.Second, nil)
	set.Record(&peerv1.NodeStatus{Node: "node2", AppliedIndex: 7}, 10)
	heard, present := set.Present("node2")
	fmt.Println(book.Others(), present, heard.Lag())
	// Output: [node2] true 3
}

// A removed replica is still called at its configured address. If it becomes a member again elsewhere, calls go there.
func TestAPeerIsCalledAtItsPresentAddress(t *testing.T) {
	set := newSet()
	set.Configure(servers("a=a:1"))
	if first := clientOf(t, set); first.addr != "b:1" || clientOf(t, set) != first {
		t.Fatalf("b is called at %s, or over a new connection each time", first.addr)
	}
	set.Configure(servers("a=a:1 b=b:2"))
	if at := clientOf(t, set).addr; at != "b:2" {
		t.Errorf("b is a member at b:2, and is called at %s", at)
	}
}

func clientOf(t *testing.T, set *Set) *Conn {
	t.Helper()
	c, err := set.Client("b")
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// A connection that the network dropped is replaced. That of a peer that was only busy stays.
func TestOnlyADeadConnectionIsReplaced(t *testing.T) {
	for _, dropped := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			set, busyUntil := newSet(), time.Now().Add(3*time.Second)
			first := clientOf(t, set)
			ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
			defer cancel()
			set.Poll(ctx, "b", func(call context.Context, c *Conn) error {
				if dropped && c == first || time.Now().Before(busyUntil) {
					<-call.Done()
					return status.Error(codes.DeadlineExceeded, "no answer")
				}
				return nil
			})
			if replaced := clientOf(t, set) != first; replaced != dropped {
				t.Errorf("dropped: %t, replaced: %t", dropped, replaced)
			}
		})
	}
}

type fakeRaft struct {
	servers map[string]raft.Server
	contact time.Time
	config  raft.ReloadableConfig
}

func (r *fakeRaft) Servers() map[string]raft.Server         { return r.servers }
func (r *fakeRaft) LastContact() time.Time                  { return r.contact }
func (r *fakeRaft) ReloadableConfig() raft.ReloadableConfig { return r.config }

func (r *fakeRaft) ReloadConfig(c raft.ReloadableConfig) error {
	r.config = c
	return nil
}

// Links follow the configuration. A replica that a majority refuses has none and does not campaign, until a leader
// contacts it.
func TestLinksFollowTheMembership(t *testing.T) {
	r := &fakeRaft{servers: servers("a=a:1 b=b:1 c=c:1"), config: raft.ReloadableConfig{HeartbeatTimeout: time.Second}}
	running := map[string]context.Context{}
	links := NewLinks(newSet(), r, task.NewGroup(t.Context()), discard, func(ctx context.Context, p Peer) {
		running[p.Addr] = ctx //nolint:fatcontext // kept to see when it is cancelled
	})
	expect := func(want string, timeout time.Duration) {
		t.Helper()
		links.Rejoin()
		links.Refresh()
		maps.DeleteFunc(running, func(_ string, ctx context.Context) bool { return ctx.Err() != nil })
		got := strings.Join(slices.Sorted(maps.Keys(running)), " ")
		if got != want || r.config.HeartbeatTimeout != timeout {
			t.Fatalf("links to %q and a timeout of %v, want %q and %v", got, r.config.HeartbeatTimeout, want, timeout)
		}
	}
	expect("b:1 c:1", time.Second)
	r.servers = servers("a=a:1 b=b:2 d=d:1")
	expect("b:2 d:1", time.Second)
	links.ObserveDial("b", true)
	expect("b:2 d:1", time.Second)
	links.ObserveDial("d", true)
	r.servers = servers("b=b:2 d=d:1") // the entry may arrive after the news
	expect("", removedTimeout)
	r.contact = time.Now().Add(time.Second)
	expect("b:2 d:1", time.Second)
}

// A member that is removed while it refuses this replica never takes its refusal back.
func TestRefusalsOfFormerMembersDoNotAddUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &fakeRaft{}
		links := NewLinks(newSet(), r, task.NewGroup(t.Context()), discard, func(context.Context, Peer) {})
		for _, id := range []string{"c", "d", "e"} {
			r.servers = servers("a=a:1 b=b:1 " + id + "=" + id + ":1")
			links.Refresh()
			if links.ObserveDial(id, true); links.Removed() {
				t.Fatalf("only %s refuses this replica, and it counts as removed", id)
			}
			time.Sleep(time.Minute)
		}
	})
}

// New addresses override Raft's across restarts, until a committed configuration has all of them.
func TestMovesLastUntilTheyAreCommitted(t *testing.T) {
	dir := t.TempDir()
	moved := map[string]string{"a": "a:2", "b": "b:2"}
	if err := durable.WriteJSON(filepath.Join(dir, addressesFile), moved); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ committed, want string }{
		{"a=a:2 b=b:1", "b:2"}, {"a=a:2 b=b:2", "b:2"}, {"", "b:1"},
	} {
		book := NewBook("a", nil)
		if err := book.Load(dir); err != nil {
			t.Fatal(err)
		}
		if got := book.Resolve("b", "b:1"); string(got) != c.want {
			t.Errorf("before %q is committed, b is at %s", c.committed, got)
		}
		book.FinishMoves(servers(c.committed), discard)
	}
}

// A replica whose own address is another member's in the stored configuration would be mistaken for both.
func TestAnotherMembersAddressIsRefused(t *testing.T) {
	stored := []Peer{{ID: "a", Addr: "127.0.0.1:1"}, {ID: "b", Addr: "127.0.0.1:2"}, {ID: "c", Addr: "127.0.0.1:3"}}
	check := func(configured ...Peer) error {
		book := NewBook("a", configured)
		book.stored = stored
		return book.checkOwnAddress()
	}
	err := check(Peer{ID: "a", Addr: "127.0.0.1:2"}, Peer{ID: "b", Addr: "127.0.0.1:1"}, stored[2])
	if err == nil || !strings.Contains(err.Error(), "readdress") {
		t.Errorf("%v", err)
	}
	if err = check(stored...); err != nil {
		t.Error(err)
	}
}

// A dying process's kernel completes new connections until it has closed the listener, so one accepted connection
// proves nothing. A live process never counts as gone.
func TestRefusedOutlastsADyingListener(t *testing.T) {
	t.Parallel()
	for range 8 { // a loaded machine may take longer than refusalTimeout to close the listener
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		addr := l.Addr().String()
		if RefusesConnections(t.Context(), addr) {
			t.Fatal("a listener that nobody accepts from was called gone")
		}
		closing := time.AfterFunc(refusalTimeout/10, func() { _ = l.Close() })
		defer closing.Stop()
		if RefusesConnections(t.Context(), addr) {
			return
		}
	}
	t.Fatal("a listener that closed late was never called gone")
}

// stuckCloser takes as long as gRPC does to close a connection whose data is not getting through.
type stuckCloser struct{ open *atomic.Int64 }

func (c stuckCloser) Close() error {
	time.Sleep(5 * time.Second)
	c.open.Add(-1)
	return nil
}

// Only Close waits for a connection that is slow to close.
func TestAStuckConnectionDelaysNobody(t *testing.T) {
	reach := func(oldAnswer, newAnswer error) func(*Set, *Conn) {
		return func(set *Set, old *Conn) {
			set.Reach(context.Background(), "b", func(_ context.Context, c *Conn) error {
				if c == old {
					return oldAnswer
				}
				return newAnswer
			})
		}
	}
	silence := status.Error(codes.Unavailable, "no answer")
	for name, use := range map[string]func(*Set, *Conn){
		"replaced":    reach(silence, nil),
		"kept":        reach(nil, nil),
		"unreachable": reach(silence, silence),
		"forgotten":   func(set *Set, _ *Conn) { set.Forget("b") },
		"moved": func(set *Set, _ *Conn) {
			set.Configure(servers("a=a:1 b=b:2"))
			_, _ = set.Client("b")
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			var open atomic.Int64
			set, began := newSet(), time.Now()
			set.dial = func(_, _ string) (Conn, error) {
				open.Add(1)
				return Conn{Closer: stuckCloser{&open}}, nil
			}
			use(set, clientOf(t, set))
			var closed sync.WaitGroup
			closed.Go(set.Close)
			synctest.Wait()
			if set.Last("b"); time.Since(began) > 0 {
				t.Errorf("%s: a caller waits for %v", name, time.Since(began))
			}
			if closed.Wait(); open.Load() != 0 {
				t.Errorf("%s: %d connections outlast Close", name, open.Load())
			}
		})
	}
}
