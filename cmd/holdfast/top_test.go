package main

import (
	"bytes"
	"errors"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// healthySample returns a sample of a healthy cluster of three.
func healthySample() *topSample {
	s := &topSample{
		statusReport: &statusReport{layers: &pb.LayersResponse{
			Heads: &pb.Heads{Applied: 100, Sealed: 9, Executed: 8}, L1Latest: &pb.BlockRef{Number: 7}, ProofPolicy: "execution",
			Lags: []*pb.Lag{{Head: pb.Head_HEAD_EXECUTED, Batches: 1, AgeMs: 500}, {Head: pb.Head_HEAD_FINALIZED, Batches: 9, AgeMs: 600_000}},
		}},
		members:  &pb.ListMembersResponse{Leader: "node1", Voters: 3, HealthyVoters: 3, FailureTolerance: 1},
		verdicts: &pb.ConsistencyResponse{Verdicts: []*pb.Verdict{{Layers: "local-l1", Kind: pb.VerdictKind_VERDICT_KIND_LAGGING}}},
	}
	for _, id := range []string{"node1", "node2", "node3"} {
		s.Replicas = append(s.Replicas, &replicaStatus{Endpoint: id + ":1", reply: &pb.StatusResponse{Id: id, Leader: "node1"}})
		s.members.Members = append(s.members.Members, &pb.Member{Id: id, Voter: true, Healthy: true})
	}
	return s
}

// Each fault gives exactly one alert, which has the name of a Prometheus rule. A healthy cluster and a passing delay give
// none.
func TestTopAlerts(t *testing.T) {
	if got := healthySample().alerts(); len(got) > 0 {
		t.Errorf("of a cluster that is well: %v", got)
	}
	verdict := func(k pb.VerdictKind) func(*topSample) {
		return func(s *topSample) { s.verdicts.Verdicts[0].Kind = k }
	}
	lag := func(h pb.Head, age time.Duration) func(*topSample) {
		return func(s *topSample) { s.layers.Lags[0] = &pb.Lag{Head: h, Batches: 1, AgeMs: age.Milliseconds()} }
	}
	requiredCore := func(k pb.VerdictKind, age time.Duration) func(*topSample) {
		return func(s *topSample) {
			s.layers.Cores = &pb.Cores{Required: true}
			s.verdicts.Verdicts[0] = &pb.Verdict{Layers: "local_core", Kind: k}
			lag(pb.Head_HEAD_ATTESTED, age)(s)
		}
	}
	cases := []struct {
		want    string // of the rule; empty for none
		corrupt func(*topSample)
	}{
		{"HoldfastNoLeader", func(s *topSample) {
			for _, r := range s.Replicas {
				r.reply.Leader = ""
			}
		}},
		{"HoldfastReplicaDown", func(s *topSample) { s.Replicas[2].Error, s.Replicas[2].reply = "refused", nil }},
		{"HoldfastIntakeHalted", func(s *topSample) { s.Replicas[0].reply.Halts = []string{"intake halted: x"} }},
		{"HoldfastLeaseEnded", func(s *topSample) {
			for _, r := range s.Replicas {
				r.reply.Lease = &pb.Lease{State: pb.LeaseState_LEASE_STATE_ENDED}
			}
		}},
		{"HoldfastAnchoringHalted", func(s *topSample) { // all replicas report it, and top shows it once
			for _, r := range s.Replicas {
				r.reply.Halts = []string{"anchoring halted: x"}
			}
		}},
		{"HoldfastDiskFull", func(s *topSample) { s.Replicas[1].reply.Disk = &pb.Disk{Refuses: "1 GB is left"} }},
		{"HoldfastQuorumAtRisk", func(s *topSample) { s.members.HealthyVoters = 2 }},
		{"", func(s *topSample) { s.members.HealthyVoters, s.members.Voters = 1, 1 }},
		{"", func(s *topSample) { s.members.HealthyVoters, s.members.Leader = 2, "" }},
		{"HoldfastDutyFailing", func(s *topSample) { s.Replicas[0].reply.Failing = []*pb.FailingDuty{{Name: "publish", Failures: 5}} }},
		{"", func(s *topSample) { s.Replicas[0].reply.Failing = []*pb.FailingDuty{{Name: "publish", Failures: 4}} }},
		{"HoldfastAuditDisagreement", func(s *topSample) {
			s.verdicts.Verdicts[0] = &pb.Verdict{Layers: "audit", Kind: pb.VerdictKind_VERDICT_KIND_DIVERGENT}
		}},
		{"HoldfastReplicaBehind", func(s *topSample) { s.members.Members[1].Lag = 5001 }},
		{"HoldfastReplicaBehind", func(s *topSample) { s.members.Members[0].AppliedIndex, s.members.Members[1].LastContactMs = 5001, 3000 }},
		{"", func(s *topSample) { s.members.Members[0].AppliedIndex, s.members.Members[1].LastContactMs = 5001, 200 }},
		{"HoldfastDivergence", verdict(pb.VerdictKind_VERDICT_KIND_DIVERGENT)},
		{"HoldfastDivergence", verdict(pb.VerdictKind_VERDICT_KIND_FOREIGN)},
		{"HoldfastDivergence", verdict(pb.VerdictKind_VERDICT_KIND_REVERTED)},
		{"HoldfastDataMissing", verdict(pb.VerdictKind_VERDICT_KIND_MISSING)},
		{"HoldfastLayerUnreadable", verdict(pb.VerdictKind_VERDICT_KIND_UNKNOWN)},
		{"", verdict(pb.VerdictKind_VERDICT_KIND_STALLED)},
		{"HoldfastHeadLagging", lag(pb.Head_HEAD_ATTESTED, 31*time.Second)},
		{"HoldfastCoreMissing", requiredCore(pb.VerdictKind_VERDICT_KIND_UNKNOWN, 61*time.Second)},
		{"", requiredCore(pb.VerdictKind_VERDICT_KIND_UNKNOWN, 59*time.Second)},
		{"HoldfastDivergence", requiredCore(pb.VerdictKind_VERDICT_KIND_DIVERGENT, time.Hour)},
		{"HoldfastHeadLagging", lag(pb.Head_HEAD_EXECUTED, 31*time.Second)},
		{"HoldfastHeadLagging", lag(pb.Head_HEAD_COMMITTED, 181*time.Second)},
		{"HoldfastHeadLagging", lag(pb.Head_HEAD_FINALIZED, 3601*time.Second)},
		{"", lag(pb.Head_HEAD_PROVEN, 179*time.Second)},
		{"HoldfastHeadLagging", lag(pb.Head_HEAD_PROVEN, 181*time.Second)},
		{"", func(s *topSample) { // provers are at work
			s.layers.ProofPolicy = "sp1"
			lag(pb.Head_HEAD_PROVEN, time.Hour)(s)
		}},
		{"", func(s *topSample) { // nothing is anchored
			s.layers.L1Latest = nil
			lag(pb.Head_HEAD_COMMITTED, time.Hour)(s)
		}},
	}
	rules := alerts(t)
	for _, c := range cases {
		s := healthySample()
		c.corrupt(s)
		got := s.alerts()
		if c.want == "" && len(got) > 0 || c.want != "" && (len(got) != 1 || got[0].Name != c.want) {
			t.Errorf("%v, want %q", got, c.want)
		}
		if c.want != "" && !slices.ContainsFunc(rules, func(r alertRule) bool { return r.Alert == c.want }) {
			t.Errorf("no rule is called %s", c.want)
		}
	}
}

// The console and top know the same alerts.
func TestConsoleHasTheAlertsOfTop(t *testing.T) {
	names := func(path string) []string {
		text, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		found := regexp.MustCompile(`["']Holdfast\w+`).FindAllString(strings.ReplaceAll(string(text), `'`, `"`), -1)
		slices.Sort(found)
		return slices.Compact(found)
	}
	if top, console := names("alerts.go"), names(root+"/rpc/console/src/alerts.ts"); len(top) == 0 || !slices.Equal(top, console) {
		t.Errorf("top has %v, the console %v", top, console)
	}
}

// Top asks the leader first, because a follower that is cut off has an old view of the members.
func TestTopAsksTheLeaderFirst(t *testing.T) {
	s := healthySample()
	s.Replicas[2].reply.State = "leader"
	if all := s.leaderFirst(); len(all) != 3 || all[0] != s.Replicas[2] {
		t.Errorf("%s is first of %d", all[0].Endpoint, len(all))
	}
}

// A cluster that does not answer is shown as unreachable, not as healthy.
func TestTopWithoutAnAnswer(t *testing.T) {
	s := &topSample{statusReport: &statusReport{Replicas: []*replicaStatus{{Endpoint: "a:1", Error: "refused"}}}}
	s.Alerts = s.alerts()
	text := strings.Join(s.picture(), "\n")
	for _, want := range []string{"unreachable", "no verdict yet", "ALERT HoldfastNoLeader: no replica answered", "leader -"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if exitCode(s.checkLeader()) != exitUnreachable {
		t.Error(errors.Unwrap(s.checkLeader()))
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
	before.layers = nil
	if after.since(before) != 0 || after.since(nil) != 0 {
		t.Error("there is no time since a look that saw nothing")
	}
}

// A picture replaces the previous one: the painter moves up by its lines, cuts long lines, and clears the rest of the screen.
func TestPainter(t *testing.T) {
	var out bytes.Buffer
	p := painter{w: &out}
	p.paint([]string{"one", strings.Repeat("é", 100)})
	if got := out.String(); strings.Contains(got, "A\x1b") || strings.Count(got, "é") != 80 {
		t.Errorf("first picture %q", got)
	}
	out.Reset()
	p.paint(slices.Repeat([]string{"x"}, 50))
	if got := out.String(); !strings.HasPrefix(got, "\x1b[2A") || strings.Count(got, "\n") != 23 || !strings.HasSuffix(got, "\x1b[J") {
		t.Errorf("second picture %q", got)
	}
	out.Reset()
	if p.paint(nil); out.String() != "\x1b[23A\x1b[J" {
		t.Errorf("an empty picture %q", out.String())
	}
}
