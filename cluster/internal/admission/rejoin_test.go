package admission

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/transport" //nolint:depguard // one test runs Raft behind both
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// restoredPeer is the answer of a voter that has lost promises, and remembers an ack that replica a lacks.
func restoredPeer(change func(*peerv1.NodeStatus)) *peerv1.ExchangeResponse {
	end := &peerv1.LogPoint{Term: term + 1, Index: 20}
	s := &peerv1.NodeStatus{Waiting: true, Term: term + 2, LogEnd: end, Recorded: end}
	change(s)
	return &peerv1.ExchangeResponse{Status: s, Remembered: &peerv1.Promise{Term: term + 1, Index: 20}}
}

// Invariant 11: a replica that lost promises rejoins only on command, and only if no leader can resync it, all voters
// answer, and one log has everything. Otherwise it names the remedy.
func TestARestoredMajorityRejoinsOnlyOnCommand(t *testing.T) {
	for name, c := range map[string]struct {
		await  string
		change func(*peerv1.NodeStatus)
		ends   string // how the problem ends; empty if it rejoins
	}{
		"on command":      {AwaitNever, func(*peerv1.NodeStatus) {}, ""},
		"without command": {AwaitIfCopied, func(*peerv1.NodeStatus) {}, "never, and they continue from the log of b"},
		"an entry is lost": {
			AwaitNever, func(s *peerv1.NodeStatus) { s.Recorded = &peerv1.LogPoint{Term: term + 1, Index: 21} },
			"`holdfast recover` on the host of b, which ends at entry 20",
		},
		"intact voters":  {AwaitNever, func(s *peerv1.NodeStatus) { s.Waiting = false }, "with entry 10"},
		"a known leader": {AwaitNever, func(s *peerv1.NodeStatus) { s.LogEnd = nil }, "with entry 10"},
	} {
		synctest.Test(t, func(t *testing.T) {
			r := newReplica(c.await)
			r.leader, r.answer = "", restoredPeer(c.change)
			r.start()
			defer r.stop()
			time.Sleep(time.Minute)
			if r.Excluded() != (c.ends != "") || !strings.HasSuffix(r.Problem(), c.ends) {
				t.Errorf("%s: excluded: %t, problem: %s", name, r.Excluded(), r.Problem())
			}
		})
	}
}

func TestOnlyAForkThatStillRunsPreventsARejoin(t *testing.T) {
	for forked, excluded := range map[string]bool{"b": true, "stopped": false} {
		synctest.Test(t, func(t *testing.T) {
			r := newReplica(AwaitNever)
			r.leader = ""
			r.start()
			defer r.stop()
			time.Sleep(time.Second)
			r.Observe(&peerv1.NodeStatus{Node: forked, History: []*peerv1.Span{{Term: term + 1, First: 2, Last: 30}}})
			answer := restoredPeer(func(*peerv1.NodeStatus) {})
			r.set(func() { r.answer = answer })
			if r.VerifyAnswer(answer); r.MayFollow(forked, false) == nil || !r.Excluded() {
				t.Fatal("there is no fork, or no lost promise")
			}
			if time.Sleep(time.Minute); r.Excluded() != excluded {
				t.Errorf("after a fork on %s, excluded: %t", forked, r.Excluded())
			}
		})
	}
}

func TestASilentVoterPreventsARejoin(t *testing.T) {
	waiting := restoredPeer(func(*peerv1.NodeStatus) {}).GetStatus()
	for _, c := range []*peerv1.NodeStatus{nil, {Unproven: true, LogEnd: waiting.GetLogEnd()}} {
		voters := []string{"a", "b", "c"}
		d := findDeadlock(voters, voters, map[string]*peerv1.NodeStatus{"a": waiting, "b": waiting, "c": c})
		if d.resolvable() || !strings.HasSuffix(d.remedy(), "start c") {
			t.Errorf("with the status %v: resolvable: %t, remedy: %s", c, d.resolvable(), d.remedy())
		}
	}
}

// Invariant 6: a replica that has rejoined acts as if it had the newest log and the highest term, also after a restart.
func TestARejoinedReplicaKeepsItsFloor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitNever)
		r.leader, r.answer = "", restoredPeer(func(*peerv1.NodeStatus) {})
		r.start()
		time.Sleep(time.Minute)
		r.stop()
		var err error
		r.record, err = openRecord(r.store)
		must(err)
		newest := &storage.LogPoint{Term: term + 1, Index: 20}
		for name, c := range map[string]struct {
			term      uint64
			candidate *storage.LogPoint
			taken     bool
		}{
			"the newest log":            {term + 3, newest, true},
			"a shorter log":             {term + 3, &storage.LogPoint{Term: term + 1, Index: 19}, false},
			"a log of an earlier term":  {term + 3, &storage.LogPoint{Term: term, Index: 30}, false},
			"a term it may have voted":  {term + 2, newest, false},
			"a leader of that term":     {term + 2, nil, true},
			"a leader that was deposed": {term + 1, nil, false},
		} {
			if err = r.MayTake(c.term, c.candidate); (err == nil) != c.taken {
				t.Errorf("%s: %v", name, err)
			}
		}
		if r.MayConfirm() == nil {
			t.Error("it confirms a term below its floor")
		}
	})
}

// The holder of the newest log rejoins although the others are intact, if they demand entries that only it has.
func TestTheHolderRejoinsIfTheOthersRefuseEachOther(t *testing.T) {
	newest := storage.LogPoint{Term: term, Index: entries + 1}
	for name, c := range map[string]struct {
		prepare func(other *replica)
		rejoins bool
	}{
		"no demand":      {func(*replica) {}, false},
		"a recorded ack": {func(o *replica) { o.NoteLogEnd("a", term, newest.Index) }, false},
		"a floor":        {func(o *replica) { must(o.record.resetRuns(1, &peerv1.Floor{Log: protoOf(newest)})) }, true},
		"a damaged log":  {func(o *replica) { o.resync.Store(&storage.RefillRecord{Held: &newest}) }, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			other, status := newReplica(AwaitNever), &peerv1.NodeStatus{}
			other.leader = ""
			c.prepare(other)
			other.start()
			defer other.stop()
			synctest.Wait()
			other.Describe(status)
			r := newReplica(AwaitNever)
			r.commitUpTo(newest.Index)
			r.leader, r.answer = "", &peerv1.ExchangeResponse{Status: status, Remembered: &peerv1.Promise{Runs: 2}}
			r.start()
			defer r.stop()
			if time.Sleep(time.Minute); r.Excluded() == c.rejoins {
				t.Errorf("%s: excluded: %t, problem: %s", name, r.Excluded(), r.Problem())
			}
		})
	}
}

// A replica that lost its log to damage, and is an older copy too, still knows where that log ended.
func TestADamagedLogsEndPreventsARejoin(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newReplica(AwaitNever)
		r.resync.Store(&storage.RefillRecord{Held: &storage.LogPoint{Term: term + 1, Index: 21}})
		r.leader, r.answer = "", restoredPeer(func(*peerv1.NodeStatus) {})
		r.start()
		defer r.stop()
		if time.Sleep(time.Minute); !r.Excluded() || !strings.Contains(r.Problem(), "entry 21 of term 6 is in no log") {
			t.Errorf("excluded: %t, problem: %s", r.Excluded(), r.Problem())
		}
	})
}

// Replicas whose terms are below their floor elect a leader, and only in a term above it.
func TestAnElectionClimbsAboveTheFloor(t *testing.T) {
	const floor = term + 4
	for _, termOfB := range []uint64{term, term + 1, floor} {
		synctest.Test(t, func(t *testing.T) {
			_, wireA := raft.NewInmemTransport("a")
			_, wireB := raft.NewInmemTransport("b")
			wireA.Connect("b", wireB)
			wireB.Connect("a", wireA)
			run := func(wire *raft.InmemTransport, current, last uint64) *raft.Raft {
				r := newReplica(AwaitNever)
				must(r.record.resetRuns(1, &peerv1.Floor{Term: floor, Log: &peerv1.LogPoint{Term: term, Index: 2}}))
				r.unverified.Store(false)
				r.cfg.NoPeerService = true
				store, cfg := raft.NewInmemStore(), raft.DefaultConfig()
				cfg.LocalID, cfg.LogOutput = raft.ServerID(wire.LocalAddr()), io.Discard
				voters := storage.Voters([]peers.Peer{{ID: "a", Addr: "a"}, {ID: "b", Addr: "b"}})
				must(raft.BootstrapCluster(cfg, store, store, r.stores.Snapshots, wire, voters))
				for i := uint64(2); i <= last; i++ {
					must(store.StoreLog(&raft.Log{Index: i, Term: term, Type: raft.LogNoop}))
				}
				must(store.SetUint64([]byte("CurrentTerm"), current))
				guarded := transport.NewGuarded(wire, r.Gate, 1)
				node, err := raft.NewRaft(cfg, &raft.MockFSM{}, store, store, r.stores.Snapshots, guarded)
				must(err)
				t.Cleanup(func() { must(node.Shutdown().Error()) })
				return node
			}
			holder := run(wireA, term, 2)
			run(wireB, termOfB, 1)
			if time.Sleep(time.Minute); holder.State() != raft.Leader || holder.CurrentTerm() <= floor {
				t.Errorf("with b in term %d: a is %s in term %d", termOfB, holder.State(), holder.CurrentTerm())
			}
		})
	}
}
