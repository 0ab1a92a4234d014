package journal

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// scene is node1 of a healthy cluster that node2 leads. Its clock starts at 0.
type scene struct {
	Observation
	journal *Journal
	down    map[string]bool
}

func peer(id string) cluster.PeerStatus { return cluster.PeerStatus{ID: id} }

func newScene() *scene {
	s := &scene{journal: New("node1", time.UnixMilli(0)), down: map[string]bool{}}
	s.Time, s.Current = time.UnixMilli(0), true
	s.Cluster = cluster.Status{LeaderID: "node2", Term: 1, Peers: []cluster.PeerStatus{peer("node2"), peer("node3")}}
	return s
}

// pass lets seconds pass, with one observation after each.
func (s *scene) pass(seconds int) {
	for range seconds {
		s.Time = s.Time.Add(time.Second)
		for i := range s.Cluster.Peers {
			if p := &s.Cluster.Peers[i]; s.down[p.ID] {
				p.SinceContact += time.Second
			} else {
				p.Heard, p.SinceContact = true, 0
			}
		}
		s.journal.Observe(&s.Observation)
	}
}

func (s *scene) verdict(pair cursor.Pair, finding cursor.Finding, cause cursor.Cause) {
	v := cursor.Verdict{Pair: pair, Finding: finding, Cause: cause, Detail: "refused"}
	s.Verdicts = []cursor.VerdictRecord{{Verdict: v, FirstMs: s.Time.UnixMilli()}}
	s.pass(5)
}

// expect compares the events after the start: second, kind, subject, previous leader, error and seconds of outage.
func (s *scene) expect(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for _, e := range s.journal.Read().GetEvents()[1:] {
		kind := strings.TrimPrefix(e.GetKind().String(), "JOURNAL_EVENT_KIND_")
		line := fmt.Sprintln(e.GetTimeMs()/1000, kind, e.GetSubject(), e.GetPrevious(), e.GetError(), e.GetOutageMs()/1000)
		got = append(got, strings.Join(strings.Fields(line), " "))
	}
	if !slices.Equal(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

const firstLeader = "1 LEADER_ELECTED node2 0"

func TestFailoverNamesBothLeadersAndTheOutage(t *testing.T) {
	s := newScene()
	s.pass(10)
	s.down["node2"], s.Cluster.LeaderID = true, ""
	s.pass(1) // an election is no outage
	s.Cluster.LeaderID, s.Cluster.Term = "node3", 2
	s.pass(20)
	s.down["node2"] = false
	s.pass(5)
	s.expect(t, firstLeader, "12 LEADER_ELECTED node3 node2 0", "10 REPLICA_LOST node2 0", "32 REPLICA_BACK node2 22")
}

func TestTimeWithoutALeaderIsNotedOnce(t *testing.T) {
	s := newScene()
	s.pass(10)
	s.Cluster.LeaderID, s.Current = "", false
	s.pass(30)
	s.Cluster.LeaderID = "node2"
	s.pass(5)
	s.expect(t, firstLeader, "10 LEADER_LOST node1 node2 0", "41 LEADER_ELECTED node2 node2 31")
}

func TestReplicasMayStartSlowly(t *testing.T) {
	s := newScene()
	s.down["node2"], s.down["node3"], s.Cluster.LeaderID = true, true, ""
	s.pass(10)
	s.down["node2"], s.Cluster.LeaderID = false, "node2"
	s.pass(10)
	s.expect(t, "11 LEADER_ELECTED node2 0", "1 REPLICA_LOST node3 0")
}

func TestMembersThatAReplayedLogNamesAreNoNews(t *testing.T) {
	s := newScene()
	s.Current = false
	s.pass(1)
	s.Current, s.Cluster.Peers[1] = true, peer("node4")
	s.pass(1)
	s.Cluster.Peers[1] = peer("node5")
	s.pass(1)
	s.expect(t, firstLeader, "3 REPLICA_ADDED node5 0", "3 REPLICA_REMOVED node4 0")
}

func TestOutageOfALayerLastsUntilItIsCompared(t *testing.T) {
	s := newScene()
	s.Cluster = cluster.Status{State: wire.StateWatcher, LeaderID: "l1"} // which has no elections
	s.verdict(cursor.Audit, cursor.Unknown, cursor.CauseUnreachable)
	s.verdict(cursor.LocalL1, cursor.Unknown, cursor.CauseMoving)
	s.verdict(cursor.LocalL1, cursor.Unknown, cursor.CauseUnreachable)
	s.verdict(cursor.LocalL1, cursor.Unknown, cursor.CauseMoving)
	s.verdict(cursor.LocalL1, cursor.Lagging, cursor.CauseLag)
	s.expect(t, "10 LAYER_LOST l1 refused 0", "20 LAYER_BACK l1 10")
}

func TestJournalKeepsOnlyTheNewest(t *testing.T) {
	s := newScene()
	s.Heads = cursor.Heads{Applied: 70, Sealed: 9, Finalized: 5}
	for range 7200 {
		s.Cluster.Term++
		s.pass(1)
	}
	got := s.journal.Read()
	events, samples := got.GetEvents(), got.GetSamples()
	if len(events) != maxEvents || events[maxEvents-1].GetTimeMs() != s.Time.UnixMilli() {
		t.Errorf("%d events, the last %v", len(events), events[len(events)-1])
	}
	last := samples[len(samples)-1]
	if span := last.GetTimeMs() - samples[0].GetTimeMs(); span != time.Hour.Milliseconds() {
		t.Errorf("the samples span %d ms; want an hour", span)
	}
	if last.GetApplied() != 70 || last.GetNotFinal() != 4 {
		t.Errorf("the last sample is %v", last)
	}
}
