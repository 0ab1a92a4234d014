package admission

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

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
			"`holdfast recover quorum` on the directory of b, which ends at entry 20",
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

func TestASilentVoterPreventsARejoin(t *testing.T) {
	waiting := restoredPeer(func(*peerv1.NodeStatus) {}).GetStatus()
	for _, c := range []*peerv1.NodeStatus{nil, {Unproven: true, LogEnd: waiting.GetLogEnd()}} {
		d := findDeadlock([]string{"a", "b", "c"}, map[string]*peerv1.NodeStatus{"a": waiting, "b": waiting, "c": c})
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
