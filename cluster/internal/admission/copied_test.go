package admission

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

func TestMissingVoters(t *testing.T) {
	for want, leads := range map[string]map[string]bool{
		"":    {"b": true, "c": false, "d": false},
		"e":   {"b": false, "c": false, "d": false},
		"d e": {"b": true, "c": false, "nonvoter": false},
	} {
		if got := strings.Join(missingVoters("a", strings.Fields("a b c d e"), leads), " "); got != want {
			t.Errorf("after %v: %q, want %q", leads, got, want)
		}
	}
}

// Files of different ages can have a log of a later term than the stable store's.
func TestTheTermIsRaisedToTheLog(t *testing.T) {
	if got, _ := newReplica(AwaitIfCopied).store.GetUint64([]byte("CurrentTerm")); got != term {
		t.Errorf("Raft starts in term %d, on a log of term %d", got, term)
	}
}

// removeC appends the configurations a b c and a b to the log, and commits the first, or both.
func (r *replica) removeC(committed bool) {
	all := []peers.Peer{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	for _, voters := range [][]peers.Peer{all, all[:2]} {
		data, index := raft.EncodeConfiguration(storage.Voters(voters)), r.LastIndex()+1
		must(r.stores.Log.StoreLog(&raft.Log{Index: index, Term: term, Type: raft.LogConfiguration, Data: data}))
	}
	r.cfg.Peers.Configure(map[string]raft.Server{"a": {ID: "a"}, "b": {ID: "b"}})
	if r.commitUpTo(r.LastIndex() - 1); committed {
		r.commitUpTo(r.LastIndex())
	}
}

// Invariant 11: a voter whose removal may be uncommitted may have led since. A copy neither starts nor rejoins without
// it, whether the removal is in its own log or in a newer one.
func TestOnlyACommittedRemovalEndsTheWaitForAVoter(t *testing.T) {
	for await, remembered := range map[string]*peerv1.Promise{AwaitAlways: nil, AwaitNever: {Runs: 2}} {
		for _, c := range []struct{ own, committed bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
			synctest.Test(t, func(t *testing.T) {
				r, b := newReplica(await), newReplica(AwaitNever)
				r.leader, r.down, b.leader = "", "c", ""
				b.removeC(c.committed)
				b.start()
				defer b.stop()
				synctest.Wait()
				status := &peerv1.NodeStatus{LastIndex: b.LastIndex(), LastTerm: term}
				b.Describe(status)
				b.cfg.Peers.Describe(status)
				if c.own {
					r.removeC(c.committed)
				}
				r.cfg.Peers.Learn(status, r.stores.End(), func() {})
				r.answer = &peerv1.ExchangeResponse{Status: status, Remembered: remembered}
				r.start()
				defer r.stop()
				if time.Sleep(time.Minute); r.Excluded() == c.committed {
					t.Errorf("%s, %+v: excluded: %t, problem: %s", await, c, r.Excluded(), r.Problem())
				}
			})
		}
	}
}
