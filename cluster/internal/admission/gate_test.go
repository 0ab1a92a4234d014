package admission

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
	"google.golang.org/grpc"
	"pgregory.net/rapid"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/jepsen/loopback"
)

// replica is a gate on in-memory stores. It stands in for the gate's Raft and state machine, and for the peers b and c.
type replica struct {
	*Gate
	store  *raft.InmemStore
	leader string // that it knows; it does not change after the start
	down   string // a peer that does not answer; it does not change after the start

	mu       sync.Mutex
	answer   *peerv1.ExchangeResponse // of each peer; nil if they are down
	commit   uint64
	suffrage raft.ServerSuffrage
}

// term is the replica's Raft term, and entries the length of its log.
const term, entries = 5, 10

func (r *replica) CurrentTerm() uint64                             { return term }
func (r *replica) LastIndex() uint64                               { return r.stores.LastIndex() }
func (r *replica) AppliedIndex() uint64                            { return r.CommitIndex() }
func (r *replica) LeaderID() string                                { return r.leader }
func (r *replica) ConfigCommitted() bool                           { return true }
func (r *replica) Position() fsm.Position                          { return fsm.Position{Lineage: [16]byte{1}} }
func (r *replica) WaitApplied(context.Context, uint64) error       { return errors.ErrUnsupported }
func (r *replica) BootstrapCluster(raft.Configuration) raft.Future { panic("it has a log") }

func (r *replica) CommitIndex() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.commit
}

func (r *replica) Servers() map[string]raft.Server {
	r.mu.Lock()
	defer r.mu.Unlock()
	return map[string]raft.Server{"a": {ID: "a", Suffrage: r.suffrage}}
}

func (r *replica) set(change func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	change()
}

func (r *replica) exchange(_ context.Context, id string, _ *peers.Conn) (*peerv1.ExchangeResponse, error) {
	r.mu.Lock()
	answer := r.answer
	r.mu.Unlock()
	if answer == nil || id == r.down {
		return nil, errDown
	}
	r.VerifyAnswer(answer)
	return answer, nil
}

// commitUpTo extends the log, and commits it.
func (r *replica) commitUpTo(index uint64) {
	for i := r.LastIndex() + 1; i <= index; i++ {
		must(r.stores.Log.StoreLog(&raft.Log{Index: i, Term: term}))
	}
	r.set(func() { r.commit = index })
}

func (r *replica) start() { r.Start(r, r.exchange, nil) }

func (r *replica) stop() {
	r.cfg.Tasks.Cancel()
	<-r.cfg.Tasks.Wait()
}

var errDown = errors.New("down")

// nobody is a peer service that no process serves.
type nobody struct{ peerv1.PeerServiceClient }

func (nobody) Exchange(context.Context, *peerv1.ExchangeRequest, ...grpc.CallOption) (*peerv1.ExchangeResponse, error) {
	return nil, errDown
}

func dialNobody(_, _ string) (peers.Conn, error) { return peers.Conn{PeerServiceClient: nobody{}}, nil }

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// newReplica returns replica a, which last voted in the current term. It has not started yet.
func newReplica(awaitVoters string) *replica {
	r := &replica{store: raft.NewInmemStore(), leader: "b"}
	founders := []peers.Peer{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	var err error
	r.Gate, err = New(Config{
		Founders: founders, AwaitVoters: awaitVoters, Simulated: true,
		Self: "a", Machine: r, Peers: peers.NewSet(peers.NewBook("a", founders), time.Second, dialNobody),
		Tasks: task.NewGroup(context.Background()), Logger: slog.New(slog.DiscardHandler), Fatal: must,
	})
	must(err)
	r.cfg.Peers.Configure(map[string]raft.Server{"a": {ID: "a"}, "b": {ID: "b"}, "c": {ID: "c"}})
	must(r.store.SetUint64([]byte("LastVoteTerm"), term))
	seams := storage.Seams{LogStore: r.store, Stable: r.store, Snapshots: raft.NewInmemSnapshotStore()}
	stores, err := storage.Open(storage.Config{Seams: seams}, nil, nil,
		&storage.Keeper{}, &storage.TermFence{}, nil, nil)
	must(err)
	must(stores.Log.StoreLog(&raft.Log{Index: 1, Term: term}))
	must(r.Guard(stores, nil))
	r.commitUpTo(entries)
	return r
}

func Example() {
	r := newReplica(AwaitIfCopied) // its disk has a vote of term 5
	r.start()
	defer r.stop()
	r.VerifyCall(&peerv1.ExchangeRequest{Status: &peerv1.NodeStatus{Node: "b"}, Remembered: &peerv1.Promise{Voted: 6}})
	fmt.Println(r.Excluded())
	fmt.Println(r.Problem())
	// Output:
	// true
	// lost durable state: b remembers a vote of this replica in term 6, but the last one on its disk is of term 5
}

// Invariant 11: a replica takes part only after it has asked the others, and only if its disk has all that they
// recorded.
func TestOnlyALostPromiseExcludes(t *testing.T) {
	for name, c := range map[string]struct {
		remembered *peerv1.Promise
		lost       bool
	}{
		"nothing":                    {nil, false},
		"all that it has":            {&peerv1.Promise{Term: term, Index: entries, Voted: term}, false},
		"an ack that a leader undid": {&peerv1.Promise{Term: term - 1, Index: entries + 9}, false},
		"an ack beyond its log":      {&peerv1.Promise{Term: term, Index: entries + 1}, true},
		"an ack in a later term":     {&peerv1.Promise{Term: term + 1, Index: 1}, true},
		"a later vote":               {&peerv1.Promise{Voted: term + 1}, true},
		"a later run":                {&peerv1.Promise{Runs: 2}, true},
		"another run of that number": {&peerv1.Promise{Runs: 1, Run: &peerv1.Run{Id: 2}}, true},
		"a later resync":             {&peerv1.Promise{Invited: 3}, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newReplica(AwaitIfCopied)
			r.answer = &peerv1.ExchangeResponse{Remembered: c.remembered}
			if !r.Excluded() || r.MayVote() == nil || r.MayConfirm() == nil {
				t.Errorf("%s: it takes part before it has asked", name)
			}
			r.start()
			defer r.stop()
			synctest.Wait()
			vote := r.stores.Stable.SetUint64([]byte("LastVoteTerm"), term+1)
			if r.Excluded() != c.lost || (vote != nil) != c.lost || (r.MayConfirm() != nil) != c.lost {
				t.Errorf("%s: excluded: %t, vote: %v", name, r.Excluded(), vote)
			}
		})
	}
}

// Peers that are down keep out only a replica that may be a copy.
func TestOnlyACopyWaitsForTheVoters(t *testing.T) {
	for await, waits := range map[string]bool{AwaitIfCopied: false, AwaitAlways: true} {
		synctest.Test(t, func(t *testing.T) {
			r := newReplica(await)
			r.start()
			defer r.stop()
			if time.Sleep(time.Minute); r.Excluded() != waits {
				t.Errorf("%s: excluded: %t", await, r.Excluded())
			}
			r.set(func() { r.answer = &peerv1.ExchangeResponse{} })
			if time.Sleep(time.Second); r.Excluded() {
				t.Errorf("%s: excluded after all voters have answered", await)
			}
		})
	}
}

// Invariant 11: a resyncing replica votes only once it holds the entries of its invitation. It asks for its vote until
// a configuration from after the invitation has given it back; the leader would otherwise never promote it.
func TestTheStepsOfAResync(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitIfCopied)
		lost := &peerv1.Promise{Term: term, Index: entries + 1}
		r.answer = &peerv1.ExchangeResponse{Remembered: lost, Voter: true}
		r.start()
		defer r.stop()
		expect := func(step, want string) {
			t.Helper()
			for range 3 {
				time.Sleep(time.Second)
				r.FinishResync()
			}
			s := &peerv1.NodeStatus{}
			r.Describe(s)
			got := fmt.Sprintf("waits %t, votes %t, asks %t", s.GetWaiting(), r.MayVote() == nil, s.GetRefill())
			if got != want {
				t.Fatalf("%s: %s, want %s", step, got, want)
			}
		}
		expect("found out", "waits true, votes false, asks true")
		invitation := &peerv1.ExchangeResponse{Invited: true, Status: &peerv1.NodeStatus{CommitIndex: 20}}
		r.set(func() { r.answer = invitation })
		expect("invited, and a voter in its old configuration", "waits false, votes false, asks true")
		r.verify("c", lost)
		expect("told of a void promise", "waits false, votes false, asks true")
		r.set(func() { r.suffrage = raft.Nonvoter })
		r.commitUpTo(20)
		expect("caught up", "waits false, votes true, asks true")
		r.set(func() { r.suffrage = raft.Voter })
		expect("promoted", "waits false, votes true, asks false")
	})
}

// The replica has lost its disk again, and nothing was committed between its two invitations.
func TestASecondInvitationVoidsTheFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, first := newReplica(AwaitIfCopied), &peerv1.Promise{Invited: 20, Runs: 1, Run: &peerv1.Run{Id: 2}}
		r.answer = &peerv1.ExchangeResponse{Remembered: first, Invited: true, Status: &peerv1.NodeStatus{CommitIndex: 20}}
		r.start()
		defer r.stop()
		if time.Sleep(time.Second); r.lost(first) != "" {
			t.Errorf("it has lost %s", r.lost(first))
		}
	})
}

// Invariant 11: a leader of an earlier term may have stalled, and still count this replica as a voter. It gets no ack,
// even if it calls before the inviting leader does.
func TestAnInvitedReplicaRefusesFormerLeaders(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const current = term + 2
		r := newReplica(AwaitIfCopied)
		r.answer = &peerv1.ExchangeResponse{
			Remembered: &peerv1.Promise{Voted: current},
			Invited:    true, Status: &peerv1.NodeStatus{Term: current, CommitIndex: 20},
		}
		r.start()
		defer r.stop()
		if time.Sleep(time.Second); r.Excluded() {
			t.Fatal("it has not accepted the invitation")
		}
		if r.MayTake(current-1, nil) == nil {
			t.Error("it follows a former leader")
		}
		log := &storage.LogPoint{Index: 20, Term: current}
		if r.MayTake(current, log) == nil {
			t.Error("it may vote a second time in the term of its invitation")
		}
		if err := errors.Join(r.MayTake(current, nil), r.MayTake(current+1, log)); err != nil {
			t.Errorf("it refuses its leader or a later candidate: %v", err)
		}
		r.stop()
		must(r.Guard(r.stores, nil))
		if stored, err := r.store.GetUint64([]byte("CurrentTerm")); stored != current {
			t.Errorf("it restarts in term %d (%v), so a restored majority does not learn of its floor", stored, err)
		}
	})
}

// Invariant 6: the log refuses to delete committed entries, and a leader with another history is not followed.
func TestAForkIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitIfCopied)
		r.start()
		defer r.stop()
		time.Sleep(time.Second)
		if err := r.stores.Log.DeleteRange(entries, entries+5); !errors.As(err, new(*CommittedError)) {
			t.Errorf("deleting a committed entry: %v", err)
		}
		for first, forks := range map[uint64]bool{entries: true, entries + 1: false} {
			r.Observe(&peerv1.NodeStatus{Node: "b", History: []*peerv1.Span{{Term: term + 1, First: first, Last: 30}}})
			if err := r.MayFollow("b", true); (err != nil) != forks {
				t.Errorf("a leader whose term starts at %d: %v", first, err)
			}
		}
	})
}

// The leader with another history may be removed, and then never reports that it was emptied.
func TestAConflictEndsWithTheNextCommit(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitIfCopied)
		r.start()
		defer r.stop()
		time.Sleep(time.Second)
		if r.stores.Log.DeleteRange(entries, entries+5) == nil || r.Problem() == "" {
			t.Fatal("there is no conflict")
		}
		if r.commitUpTo(entries + 1); r.Problem() != "" {
			t.Errorf("it commits again, and %s", r.Problem())
		}
	})
}

// A peer's record of a replica matches the replica's own disk after any crashes. It matches no older copy of that disk,
// however often the copy is started.
func TestRunsTellACopyFromTheOriginal(t *testing.T) {
	open := func(store raft.StableStore) *record {
		m, err := openRecord(store)
		must(err)
		return m
	}
	rapid.Check(t, func(t *rapid.T) {
		disk, backup, witness := raft.NewInmemStore(), raft.NewInmemStore(), open(raft.NewInmemStore())
		live := func(m *record, reports bool) *record {
			for _, crash := range rapid.SliceOfN(rapid.Bool(), 1, 20).Draw(t, "crashes") {
				if crash {
					m = open(m.stable)
				} else {
					must(m.write())
				}
				if reports && !includesRun(m.runs(), witness.promise("a")) {
					t.Fatal("a false alarm")
				}
				witness.noteRuns("a", m.runs())
			}
			return m
		}
		original := live(open(disk), true)
		raw, err := disk.Get(recordKey)
		must(errors.Join(err, backup.Set(recordKey, raw)))
		live(original, true)
		if restored := live(open(backup), false); includesRun(restored.runs(), witness.promise("a")) {
			t.Fatal("the copy passes for the original")
		}
	})
}

// A clone that has met its original waits while the original is silent. Only a refused connection ends the wait.
func TestACopyWaitsForASilentOriginal(t *testing.T) {
	silent, err := loopback.Listen()
	if err != nil {
		t.Fatal(err)
	}
	addr := silent.Addr().String()
	book := peers.NewBook("a", []peers.Peer{{ID: "a", Addr: addr}})
	c := &cloneWatch{self: "a", peers: peers.NewSet(book, 0, dialNobody)}
	if at := c.find(t.Context(), askTimeout); at != "" {
		t.Errorf("a replica that cannot call its own address waits for %s", at)
	}
	c.addr.Store(&addr)
	if c.find(t.Context(), askTimeout) != addr {
		t.Error("the copy takes part while its original is silent")
	}
	must(silent.Close())
	for deadline := time.Now().Add(time.Minute); c.find(t.Context(), askTimeout) != ""; {
		if time.Now().After(deadline) {
			t.Fatal("the copy still waits after its original has exited")
		}
	}
}

// The original reports a clone until that has stopped calling. Its own call is no clone.
func TestTheOriginalReportsItsClone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitIfCopied)
		if r.AnswerOwnName(r.clones.identity()); r.Problem() != "" {
			t.Errorf("after its own call: %s", r.Problem())
		}
		if r.AnswerOwnName(&peerv1.NodeStatus{Node: "a", Process: 2}); r.Problem() == "" {
			t.Error("the clone is not reported")
		}
		if time.Sleep(cloneExpiry); r.Problem() != "" {
			t.Errorf("after the clone has stopped: %s", r.Problem())
		}
	})
}
