package transport

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// The stores are closed after the transport: no heartbeat may be at work on them by then, or come later.
func TestNoHeartbeatIsAtWorkOnAClosedTransport(t *testing.T) {
	t.Parallel()
	inner, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	server := NewGuarded(inner, &fakeGuard{}, 1)
	server.node.Store(&localRaft{followsIn: func(uint64) bool { return true }, snapshots: &storage.ConfigWatch{}})
	server.Terms.Raise(1)
	entered, leave := make(chan struct{}), make(chan struct{})
	server.SetHeartbeatHandler(func(rpc raft.RPC) {
		entered <- struct{}{}
		<-leave
		rpc.Respond(&raft.AppendEntriesResponse{}, nil)
	})
	client, err := raft.NewTCPTransport("127.0.0.1:0", nil, 2, time.Minute, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = client.Close() }()
	answered := make(chan bool, 2)
	beat := func() {
		req := &raft.AppendEntriesRequest{Addr: []byte("leader"), Term: 1}
		answered <- client.AppendEntries("b", server.LocalAddr(), req, &raft.AppendEntriesResponse{}) == nil
	}
	for range 2 { // two connections, which stay in the client's pool
		go beat()
		<-entered
	}
	for range 2 {
		leave <- struct{}{}
		if !<-answered {
			t.Fatal("a heartbeat before the close has no answer")
		}
	}
	go beat()
	<-entered
	closed := make(chan bool, 1)
	go func() { closed <- server.Close() == nil }()
	select {
	case <-closed:
		t.Fatal("closed with a heartbeat at work")
	case <-time.After(50 * time.Millisecond):
	}
	leave <- struct{}{}
	if !<-closed {
		t.Fatal("not closed well")
	}
	<-answered
	go beat() // on the other connection, which the close left open
	select {
	case <-entered:
		t.Fatal("a heartbeat is let in after the close")
	case <-answered:
	}
}

// An older copy may still follow a former leader when it is invited. It must not keep that leader in office.
func TestWhichHeartbeatsTakeTheFastPath(t *testing.T) {
	refusal := errors.New("refused")
	for name, guard := range map[string]*fakeGuard{
		"admitted":        {},
		"excluded":        {excluded: true},
		"not compared":    {uncompared: "a"},
		"below the floor": {take: refusal},
		"another history": {follow: refusal},
	} {
		server := &Guarded{guard: guard}
		server.node.Store(&localRaft{followsIn: func(uint64) bool { return true }})
		server.Terms.Raise(1)
		beat := raft.RPC{Command: &raft.AppendEntriesRequest{ID: []byte("a"), Term: 1}}
		want := name == "admitted" || name == "another history"
		if taken := server.tryFastPath(beat, func(raft.RPC) {}); taken != want {
			t.Errorf("%s: taken: %t", name, taken)
		}
	}
}

// A follower of an older release commits up to the end of its log. So a leader names no commit index beyond the entries
// that its message compares.
func TestALeaderNamesNoCommitIndexBeyondItsMessage(t *testing.T) {
	t.Parallel()
	server, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = server.Close() }()
	named := make(chan uint64, 1)
	go func() {
		rpc := <-server.Consumer()
		named <- rpc.Command.(*raft.AppendEntriesRequest).LeaderCommitIndex
		rpc.Respond(&raft.AppendEntriesResponse{Success: true}, nil)
	}()
	inner, err := raft.NewTCPTransport("127.0.0.1:0", nil, 1, time.Minute, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	client := NewGuarded(inner, &fakeGuard{}, 256)
	defer func() { _ = client.Close() }()
	request := func() *raft.AppendEntriesRequest {
		return &raft.AppendEntriesRequest{
			Term: 2, PrevLogEntry: 5, PrevLogTerm: 1, Entries: []*raft.Log{{Index: 6, Term: 2}}, LeaderCommitIndex: 9,
		}
	}
	if err = client.AppendEntries("b", server.LocalAddr(), request(), &raft.AppendEntriesResponse{}); err != nil {
		t.Fatal(err)
	}
	if got := <-named; got != 6 {
		t.Errorf("the request names commit index %d, want 6", got)
	}
}

// fakeGuard gives fixed answers, and lists what it is told.
type fakeGuard struct {
	take         error
	excluded     bool
	uncompared   string // a peer
	vote, follow error

	mu    sync.Mutex
	noted []string
}

func (g *fakeGuard) Excluded() bool                           { return g.excluded }
func (g *fakeGuard) MayVote() error                           { return g.vote }
func (g *fakeGuard) MayFollow(string, bool) error             { return g.follow }
func (g *fakeGuard) MayTake(uint64, *storage.LogPoint) error  { return g.take }
func (g *fakeGuard) NoteLogEnd(id string, term, index uint64) { g.note([]any{"log", id, term, index}) }
func (g *fakeGuard) NoteVote(id string, term uint64)          { g.note([]any{"vote", id, term}) }

func (g *fakeGuard) Compare(id string, _ time.Time) error {
	if id != "" && id == g.uncompared {
		return errors.New("not compared")
	}
	return nil
}

func (g *fakeGuard) note(what []any) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.noted = append(g.noted, fmt.Sprint(what))
}

// pair connects a to b in memory. b accepts whatever passes its guard, and reports the commit index that it was sent as
// the end of its log.
func pair(guardOfA, guardOfB Guard) (a, b *Guarded) {
	_, wireA := raft.NewInmemTransport("a")
	_, wireB := raft.NewInmemTransport("b")
	wireA.Connect("b", wireB)
	a, b = NewGuarded(wireA, guardOfA, 1), NewGuarded(wireB, guardOfB, 1)
	go func() {
		for {
			select {
			case rpc := <-b.Consumer():
				rpc.Respond(accept(rpc.Command), nil)
			case <-b.done:
				return
			}
		}
	}()
	return a, b
}

func accept(request any) (response any) {
	switch q := request.(type) {
	case *raft.AppendEntriesRequest:
		return &raft.AppendEntriesResponse{Success: true, LastLog: q.LeaderCommitIndex}
	case *raft.RequestPreVoteRequest:
		return &raft.RequestPreVoteResponse{Granted: true}
	case *raft.RequestVoteRequest:
		return &raft.RequestVoteResponse{Granted: true}
	case *raft.TimeoutNowRequest:
		return &raft.TimeoutNowResponse{}
	}
	return &raft.InstallSnapshotResponse{Success: true}
}

func Example() {
	a, b := pair(&fakeGuard{}, &fakeGuard{})
	var p raft.AppendEntriesResponse
	// The leader runs an older release, without a guard. It has committed 9 entries, and matches b's log up to 5.
	err := a.Wire.AppendEntries("b", "b", &raft.AppendEntriesRequest{PrevLogEntry: 5, LeaderCommitIndex: 9}, &p)
	fmt.Println("b commits up to", p.LastLog, errors.Join(err, a.Close(), b.Close()))
	// Output: b commits up to 5 <nil>
}

// Invariant 11: each kind of message passes only if the guards at both ends allow it, and the guards learn of each ack
// and vote.
func TestGuardsSeeEveryMessage(t *testing.T) {
	no, from := errors.New("no"), raft.RPCHeader{ID: []byte("a")}
	for name, c := range map[string]struct {
		a, b *fakeGuard
		want string
	}{
		"open": {
			&fakeGuard{}, &fakeGuard{}, "[entries prevote snapshot vote] [[log b 2 6] [vote b 2]] [[log a 2 4]]",
		},
		"sender excluded":      {&fakeGuard{excluded: true}, &fakeGuard{}, "[] [] []"},
		"receiver excluded":    {&fakeGuard{}, &fakeGuard{excluded: true}, "[] [] []"},
		"may not vote":         {&fakeGuard{vote: no}, &fakeGuard{}, "[entries snapshot] [[log b 2 6]] [[log a 2 4]]"},
		"receiver has a floor": {&fakeGuard{}, &fakeGuard{take: no}, "[] [] []"},
		"sender has a floor":   {&fakeGuard{take: no}, &fakeGuard{}, "[entries snapshot] [[log b 2 6]] [[log a 2 4]]"},
		"may not follow":       {&fakeGuard{}, &fakeGuard{follow: no}, "[prevote vote] [[vote b 2]] []"},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b := pair(c.a, c.b)
			defer func() { _ = errors.Join(a.Close(), b.Close()) }()
			entries := &raft.AppendEntriesRequest{
				RPCHeader: from, Term: 2, PrevLogEntry: 5, Entries: []*raft.Log{{Term: 2}}, LeaderCommitIndex: 4,
			}
			snapshot := &raft.InstallSnapshotRequest{}
			results := map[string]error{
				"entries":  a.AppendEntries("b", "b", entries, &raft.AppendEntriesResponse{}),
				"prevote":  a.RequestPreVote("b", "b", &raft.RequestPreVoteRequest{}, &raft.RequestPreVoteResponse{}),
				"vote":     a.RequestVote("b", "b", &raft.RequestVoteRequest{Term: 2}, &raft.RequestVoteResponse{}),
				"snapshot": a.InstallSnapshot("b", "b", snapshot, &raft.InstallSnapshotResponse{}, nil),
			}
			maps.DeleteFunc(results, func(_ string, err error) bool { return err != nil })
			if got := fmt.Sprint(slices.Sorted(maps.Keys(results)), c.a.noted, c.b.noted); got != c.want {
				t.Errorf("%s: %s, want %s", name, got, c.want)
			}
		})
	}
}

// Invariant 11: either end keeps every kind of message back, if it is excluded or has not compared its records.
func TestEveryMessageNeedsAComparison(t *testing.T) {
	from := raft.RPCHeader{ID: []byte("a")}
	for name, guards := range map[string][2]*fakeGuard{
		"a third replica":    {{uncompared: "c"}, {uncompared: "c"}},
		"the sender":         {{uncompared: "b"}, {}},
		"the receiver":       {{}, {uncompared: "a"}},
		"an excluded sender": {{excluded: true}, {}},
	} {
		synctest.Test(t, func(t *testing.T) {
			a, b := pair(guards[0], guards[1])
			defer func() { _ = errors.Join(a.Close(), b.Close()) }()
			snapshot := &raft.InstallSnapshotRequest{RPCHeader: from}
			preVote := &raft.RequestPreVoteRequest{RPCHeader: from}
			for i, err := range []error{
				a.AppendEntries("b", "b", &raft.AppendEntriesRequest{RPCHeader: from}, &raft.AppendEntriesResponse{}),
				a.RequestPreVote("b", "b", preVote, &raft.RequestPreVoteResponse{}),
				a.RequestVote("b", "b", &raft.RequestVoteRequest{RPCHeader: from}, &raft.RequestVoteResponse{}),
				a.InstallSnapshot("b", "b", snapshot, &raft.InstallSnapshotResponse{}, nil),
				TimeoutNow(a, storage.Peer{ID: "a"}, raft.Server{ID: "b", Address: "b"}),
			} {
				if (err == nil) != (name == "a third replica") {
					t.Errorf("%s, message %d: %v", name, i, err)
				}
			}
		})
	}
}

func TestAnAckIsAPromiseFromTheLeadersTermOn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		guard := &fakeGuard{}
		a, b := pair(guard, &fakeGuard{})
		defer func() { _ = errors.Join(a.Close(), b.Close()) }()
		for _, q := range []*raft.AppendEntriesRequest{
			{Term: 2, PrevLogEntry: 4, PrevLogTerm: 1},
			{Term: 2, PrevLogEntry: 4, PrevLogTerm: 1, Entries: []*raft.Log{{Term: 1}}},
			{Term: 2, PrevLogEntry: 5, PrevLogTerm: 1, Entries: []*raft.Log{{Term: 1}, {Term: 2}}},
			{Term: 2, PrevLogEntry: 9, PrevLogTerm: 2}, // as after a snapshot
		} {
			if err := a.AppendEntries("b", "b", q, &raft.AppendEntriesResponse{}); err != nil {
				t.Fatal(err)
			}
		}
		if got, want := fmt.Sprint(guard.noted), "[[log b 2 7] [log b 2 9]]"; got != want {
			t.Errorf("recorded %s, want %s", got, want)
		}
	})
}

func TestOnlyAVoterCampaigns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(&fakeGuard{}, &fakeGuard{})
		defer func() { _ = errors.Join(a.Close(), b.Close()) }()
		for own, want := range map[raft.Server]error{
			{ID: "b"}: nil, {ID: "b", Suffrage: raft.Nonvoter}: errNoVote, {ID: "c"}: errNoVote,
		} {
			b.node.Store(&localRaft{
				id: "b", stale: func() raft.ServerAddress { return "" },
				servers: func() []raft.Server { return []raft.Server{{ID: "a"}, own} },
			})
			if err := TimeoutNow(a, storage.Peer{ID: "a"}, raft.Server{ID: "b", Address: "b"}); !errors.Is(err, want) {
				t.Errorf("as %+v: %v, want %v", own, err, want)
			}
			a.node.Store(b.node.Load())
			vote := a.RequestVote("b", "b", &raft.RequestVoteRequest{}, &raft.RequestVoteResponse{})
			preVote := a.RequestPreVote("b", "b", &raft.RequestPreVoteRequest{}, &raft.RequestPreVoteResponse{})
			if !errors.Is(vote, want) || !errors.Is(preVote, want) {
				t.Errorf("as %+v it asks for votes: %v and %v, want %v", own, vote, preVote, want)
			}
		}
	})
}

// A member keeps up while it reaches the leader's earlier log ends in time. A muted leader sends nothing.
func TestReplicationTracksAMember(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a, b := pair(&fakeGuard{}, &fakeGuard{})
		defer func() { _ = errors.Join(a.Close(), b.Close()) }()
		var end uint64
		moved := func(raft.ServerID, raft.ServerAddress) raft.ServerAddress { return "b" }
		r := NewReplication(a, func() uint64 { return end }, moved, 5*time.Second)
		phase := func(name string, reached func() uint64, answers, keepsUp bool) {
			t.Helper()
			for range 10 {
				time.Sleep(time.Second)
				end += 10
				q := &raft.AppendEntriesRequest{PrevLogEntry: reached(), LeaderCommitIndex: reached()}
				_ = r.AppendEntries("b", "its old address", q, &raft.AppendEntriesResponse{})
			}
			if (r.Silence("b") == "") != answers || r.KeepsUp("b") != keepsUp {
				t.Errorf("%s: silence %q, keeps up: %t", name, r.Silence("b"), r.KeepsUp("b"))
			}
		}
		phase("one step behind", func() uint64 { return end - 10 }, true, true)
		phase("stalled", func() uint64 { return 100 }, true, false)
		r.Mute()
		phase("muted", func() uint64 { return end }, false, false)
	})
}

// A member that returns with the whole log keeps up from its first answer on, however long it was away.
func TestAMemberThatMissedNothingKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const timeout = 5 * time.Second
		for _, away := range []time.Duration{timeout - time.Millisecond, timeout, time.Hour} {
			for _, missed := range []uint64{0, 1} {
				end := uint64(10)
				r := NewReplication(nil, func() uint64 { return end }, nil, timeout)
				r.note("b", 1, 10, time.Now())
				end += missed
				time.Sleep(away)
				r.note("b", 1, 10, time.Now())
				time.Sleep(time.Second)
				if got := r.KeepsUp("b"); got != (missed == 0) {
					t.Errorf("away for %v, with %d entries missed, it keeps up: %t", away, missed, got)
				}
			}
		}
	})
}
