package clustercmd

import (
	"errors"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/health"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// healthySample returns a sample of a healthy cluster of three.
func healthySample() *topSample {
	s := &topSample{
		Report: &health.Report{LayersReply: &pb.LayersResponse{
			Heads: &pb.Heads{Applied: 100, Sealed: 9, Executed: 8}, L1Latest: &pb.BlockRef{Number: 7}, ProofPolicy: "execution",
			Lags: []*pb.Lag{{Head: pb.Head_HEAD_EXECUTED, Batches: 1, AgeMs: 500}, {Head: pb.Head_HEAD_FINALIZED, Batches: 9, AgeMs: 600_000}},
		}},
		members:  &pb.ListMembersResponse{Leader: "node1", Voters: 3, HealthyVoters: 3, FailureTolerance: 1},
		verdicts: &pb.ConsistencyResponse{Verdicts: []*pb.Verdict{{Layers: "local-l1", Kind: pb.VerdictKind_VERDICT_KIND_LAGGING}}},
	}
	for _, id := range []string{"node1", "node2", "node3"} {
		s.Replicas = append(s.Replicas,
			&health.Replica{Endpoint: id + ":1", Reply: &pb.StatusResponse{Id: id, Leader: "node1"}})
		s.members.Members = append(s.members.Members, &pb.Member{Id: id, Voter: true, Healthy: true})
	}
	return s
}

// Top shows each alert once, ignores old news, and reports a replica whose alerts it does not know.
func TestTopMergesAlerts(t *testing.T) {
	halt := &pb.Alert{Name: "Halted", Text: "run:", Command: "holdfast cluster resume"}
	lag := func(text string) *pb.Alert { return &pb.Alert{Name: "Lagging", Subject: "executed", Text: text} }
	disk := func(id string) *pb.Alert { return &pb.Alert{Name: "Disk", Subject: id, Text: id, Local: true} }
	down := func(id string) *pb.Alert { return &pb.Alert{Name: replicaDown, Subject: id, Text: id} }
	for name, c := range map[string]struct {
		alerts  [3][]*pb.Alert // of the leader, a ready follower, and a replica that is not ready
		failure [3]string
		want    []alert
	}{
		"none":     {want: []alert{}},
		"the same": {alerts: [3][]*pb.Alert{{lag("31s")}, {lag("32s")}}, want: []alert{{"Lagging", "31s"}}},
		"a newer release": {
			alerts: [3][]*pb.Alert{1: {halt}}, want: []alert{{"Halted", "run: `holdfast cluster resume`"}},
		},
		"old news": {
			alerts: [3][]*pb.Alert{{disk("node1")}, 2: {halt, disk("node3")}},
			want:   []alert{{"Disk", "node1"}, {"Disk", "node3"}},
		},
		"down": {
			alerts: [3][]*pb.Alert{{down("node3"), down("node4"), down("node5")}},
			want:   []alert{{replicaDown, "node5"}},
		},
		"the only answer": {
			alerts: [3][]*pb.Alert{2: {lag("1h")}}, failure: [3]string{"x", "y"},
			want: []alert{
				{replicaDown, "node1:1 does not answer: x"},
				{replicaDown, "node2:1 does not answer: y"},
				{"Lagging", "1h"},
			},
		},
	} {
		s := healthySample()
		s.Replicas[0].Reply.Peers = []*pb.Peer{{Id: "node4", RpcAddress: "node4:1"}, {Id: "node5"}}
		s.Replicas[1].Reply.Ready = true
		var reports []alertReport
		for i, r := range s.Replicas {
			reports = append(reports, alertReport{r, c.alerts[i], c.failure[i]})
		}
		if got := s.mergeAlerts(reports); got == nil || !slices.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", name, got, c.want)
		}
	}
}

// Top asks the leader first, because a follower that is cut off has an old view of the members.
func TestTopAsksTheLeaderFirst(t *testing.T) {
	s := healthySample()
	s.Replicas[2].Reply.State = "leader"
	s.Replicas[0].Reply.Leader, s.Replicas[0].Reply.AppliedIndex = "", 9
	if all := s.leaderFirst(); len(all) != 3 || all[0] != s.Replicas[2] || all[1] != s.Replicas[1] {
		t.Errorf("%s is first of %d", all[0].Endpoint, len(all))
	}
}

// A cluster that does not answer is shown as unreachable, not as healthy.
func TestTopWithoutAnAnswer(t *testing.T) {
	s := &topSample{Report: &health.Report{Replicas: []*health.Replica{{Endpoint: "a:1", Error: "refused"}}}}
	s.Alerts = s.mergeAlerts(askAlerts(t.Context(), nil, s.Replicas))
	text := strings.Join(s.picture(), "\n")
	for _, want := range []string{"unreachable", "no verdict yet", "ALERT HoldfastNoLeader: no replica answered", "leader -"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if exitcode.Of(s.CheckLeader()) != exitcode.Unreachable {
		t.Error(errors.Unwrap(s.CheckLeader()))
	}
}

// Throughput is the rate of accepted transitions between two samples. After a rollback it is 0, not negative.
func TestTopThroughput(t *testing.T) {
	before, after := healthySample(), healthySample()
	before.TimeMs, after.TimeMs = 1000, 3000
	if got := perSecond(300, 100, after.since(before)); got != 100 {
		t.Errorf("%v a second", got)
	}
	if got := perSecond(50, 100, 2); got != 0 {
		t.Errorf("%v a second after a rollback", got)
	}
	before.LayersReply = nil
	if after.since(before) != 0 || after.since(nil) != 0 {
		t.Error("there is no time since a look that saw nothing")
	}
}
