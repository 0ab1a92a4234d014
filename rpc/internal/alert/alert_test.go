package alert

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// healthy returns the facts of a follower in a healthy cluster of three.
func healthy() *Facts {
	return &Facts{
		Status: &pb.StatusResponse{Id: "node2", Leader: "node1"},
		Members: &pb.ListMembersResponse{
			Leader: "node1", Voters: 3, HealthyVoters: 3, Members: []*pb.Member{{Id: "node1"}, {Id: "node2"}, {Id: "node3"}},
		},
		Layers: &pb.LayersResponse{L1Configured: true, ProofPolicy: "execution"},
		Consistency: &pb.ConsistencyResponse{
			Verdicts: []*pb.Verdict{{Layers: "local_l1", Kind: pb.VerdictKind_VERDICT_KIND_LAGGING}},
		},
	}
}

type fault func(*Facts)

func all(faults ...fault) fault {
	return func(f *Facts) {
		for _, cause := range faults {
			cause(f)
		}
	}
}

func verdict(layers string, kind pb.VerdictKind) fault {
	return func(f *Facts) { f.Consistency.Verdicts[0] = &pb.Verdict{Layers: layers, Kind: kind} }
}

func lagging(head pb.Head, by time.Duration) fault {
	return func(f *Facts) { f.Layers.Lags = []*pb.Lag{{Head: head, Batches: 1, AgeMs: by.Milliseconds()}} }
}

func failing(times uint64) fault {
	return func(f *Facts) { f.Status.Failing = []*pb.FailingDuty{{Name: "publish", Failures: times}} }
}

func outflow(daily, withdrawn, forced uint64) fault {
	return func(f *Facts) {
		f.Outflows = []cursor.Outflow{{Asset: 1, Daily: daily, Withdrawn: withdrawn, Forced: forced}}
	}
}

func contract(percent int64, frozen bool) fault {
	return func(f *Facts) {
		f.Status.Contract = &pb.ContractStatus{UrgentExitElapsedPercent: percent, Frozen: frozen}
	}
}

func unheard(ms int64) fault { return func(f *Facts) { f.Members.Members[2].LastContactMs = ms } }

func asset(kind pb.SolvencyKind) fault {
	return func(f *Facts) {
		f.Consistency.Solvency = &pb.Solvency{Kind: kind, Assets: []*pb.AssetSolvency{{Asset: 7, Kind: kind}}}
	}
}

func uncompared(block uint64, age time.Duration) fault {
	return func(f *Facts) {
		f.Consistency.Solvency = &pb.Solvency{
			Kind: pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN, L1Block: block, AgeMs: age.Milliseconds(), Error: "L1 is down",
		}
	}
}

func changes(c *pb.ContractChanges) fault {
	return func(f *Facts) { f.Consistency.ContractChanges = c }
}

func differed(ago time.Duration) fault {
	return func(f *Facts) {
		f.NowMs, f.Layers.Cores = 5+ago.Milliseconds(), &pb.Cores{LastDifference: &pb.CoreDifference{Core: "a", TimeMs: 5}}
	}
}

func leaderless(f *Facts)   { f.Status.Leader, f.Members.Leader = "", "" }
func coreRequired(f *Facts) { f.Layers.Cores = &pb.Cores{Required: true} }
func leaseOver(f *Facts)    { f.Status.Lease = &pb.Lease{State: pb.LeaseState_LEASE_STATE_ENDED} }
func withoutL1(f *Facts)    { f.Layers.L1Configured = false }
func farAhead(f *Facts)     { f.Members.Members[0].AppliedIndex = 5001 }

// Each fault fires exactly its alerts, and each alert has a fault.
func TestEvaluate(t *testing.T) {
	const divergent, unknown = pb.VerdictKind_VERDICT_KIND_DIVERGENT, pb.VerdictKind_VERDICT_KIND_UNKNOWN
	fired := map[string]bool{}
	for i, c := range []struct {
		want  string // name/subject of each alert, without "Holdfast"
		cause fault
	}{
		{"", all()},
		{"", func(f *Facts) { *f = Facts{} }},
		{"NoLeader/", leaderless},
		{"NothingCommitted/", func(f *Facts) { f.Status.CommitsNothing = true }},
		{"", all(leaderless, func(f *Facts) { f.Members = nil })}, // a server without Raft
		{"IntakeHalted/intake halted: x; exit: y", func(f *Facts) {
			f.Status.ActiveHalts = []*pb.ActiveHalt{{Scope: pb.HaltScope_HALT_SCOPE_INTAKE, Reason: "x", Exit: "y"}}
		}},
		{"AnchoringHalted/anchoring halted: x; exit: y", func(f *Facts) {
			f.Status.ActiveHalts = []*pb.ActiveHalt{{Scope: pb.HaltScope_HALT_SCOPE_ANCHORING, Reason: "x", Exit: "y"}}
		}},
		{"ExitRequestLate/", contract(10, false)},
		{"", contract(9, false)},
		{"ContractFrozen/", contract(101, true)},
		{"LeaseEnded/", leaseOver},
		{"CoreDiffers/a", differed(899 * time.Second)},
		{"", differed(900 * time.Second)},
		{"NoLeader/", all(leaseOver, leaderless)},
		{"DiskFull/node2", func(f *Facts) { f.Status.Disk = &pb.Disk{Refuses: "1 GB is left"} }},
		{"", func(f *Facts) { f.Status.BacklogPercent = 49 }},
		{"BacklogFilling/", func(f *Facts) { f.Status.BacklogPercent = 50 }},
		{"BacklogFull/", func(f *Facts) { f.Status.BacklogPercent = 100 }},
		{"DutyFailing/publish", failing(5)},
		{"", failing(4)},
		{"WithdrawalsHigh/asset 1", outflow(1000, 500, 301)},
		{"", outflow(1000, 500, 300)},
		{"WithdrawalsHigh/asset 1", outflow(0, 0, 1)},
		{"", outflow(0, 0, 0)},

		{"", asset(pb.SolvencyKind_SOLVENCY_KIND_SOLVENT)},
		{"Shortfall/asset 7", asset(pb.SolvencyKind_SOLVENCY_KIND_SHORTFALL)},
		{"AssetMismatch/asset 7", asset(pb.SolvencyKind_SOLVENCY_KIND_MISMATCH)},
		{"AssetMismatch/asset 7", asset(pb.SolvencyKind_SOLVENCY_KIND_UNMATCHED)},
		{"AssetUnlisted/asset 7", func(f *Facts) {
			asset(pb.SolvencyKind_SOLVENCY_KIND_UNMATCHED)(f)
			f.Consistency.Solvency.Assets[0].Missing = 1
		}},
		{"SolvencyUnknown/money", uncompared(9, 0)},
		{"SolvencyUnknown/money", uncompared(0, time.Minute)},
		{"", uncompared(0, time.Second)},
		{"SolvencyUnknown/asset 7", asset(pb.SolvencyKind_SOLVENCY_KIND_UNKNOWN)},
		{"SolvencyUnknown/changes", changes(&pb.ContractChanges{Error: "pruned"})},
		{"ContractChanged/9 x", changes(&pb.ContractChanges{Changes: []*pb.ContractChange{{Block: 9, Text: "x"}}})},
		{"ContractPaused/", changes(&pb.ContractChanges{PausedSinceMs: 1000})},

		{"QuorumAtRisk/", func(f *Facts) { f.Members.HealthyVoters = 2 }},
		{"", func(f *Facts) { f.Members.HealthyVoters, f.Members.Voters = 1, 1 }},
		{"NoLeader/", all(leaderless, func(f *Facts) { f.Members.HealthyVoters = 2 })},
		{"VoterMissing/", func(f *Facts) { f.Members.HealthyVoters, f.Members.Voters = 4, 4 }},
		{"ReplicaDown/node3", unheard(2001)},
		{"ReplicaDown/node3", unheard(-1)},
		{"ReplicaBehind/node2", func(f *Facts) { f.Members.Members[1].Lag = 5001 }},
		{"", func(f *Facts) { f.Members.Members[1].Lag = 5000 }},
		{"ReplicaDown/node3 ReplicaBehind/node3", all(farAhead, unheard(3000))},
		{"", all(farAhead, unheard(2000))},

		{"Divergence/local_l1", verdict("local_l1", divergent)},
		{"Divergence/local_l1", verdict("local_l1", pb.VerdictKind_VERDICT_KIND_FOREIGN)},
		{"Divergence/local_l1", verdict("local_l1", pb.VerdictKind_VERDICT_KIND_REVERTED)},
		{"AuditDisagreement/audit", verdict("audit", divergent)},
		{"DataMissing/local_da", verdict("local_da", pb.VerdictKind_VERDICT_KIND_MISSING)},
		{"LayerUnreadable/local_l1", verdict("local_l1", unknown)},
		{"", verdict("local_l1", pb.VerdictKind_VERDICT_KIND_STALLED)},

		{"CoreMissing/", all(coreRequired, verdict("local_core", unknown), lagging(pb.Head_HEAD_ATTESTED, 61*time.Second))},
		{"", all(coreRequired, verdict("local_core", unknown), lagging(pb.Head_HEAD_ATTESTED, time.Minute))},
		{"Divergence/local_core", all(coreRequired, verdict("local_core", divergent), lagging(pb.Head_HEAD_ATTESTED, time.Hour))},
		{"HeadLagging/attested", lagging(pb.Head_HEAD_ATTESTED, time.Hour)},
		{"HeadLagging/executed", all(withoutL1, lagging(pb.Head_HEAD_EXECUTED, 31*time.Second))},
		{"", lagging(pb.Head_HEAD_PUBLISHED, 30*time.Second)},
		{"HeadLagging/committed", lagging(pb.Head_HEAD_COMMITTED, 181*time.Second)},
		{"", lagging(pb.Head_HEAD_COMMITTED, 180*time.Second)},
		{"", all(withoutL1, lagging(pb.Head_HEAD_COMMITTED, time.Hour))},
		{"HeadLagging/proven", lagging(pb.Head_HEAD_PROVEN, 181*time.Second)},
		{"", lagging(pb.Head_HEAD_PROVEN, 180*time.Second)},
		{"", all(lagging(pb.Head_HEAD_PROVEN, time.Hour), withProofs)},
		{"", all(lagging(pb.Head_HEAD_COMMITTED, 600*time.Second), withProofs)},
		{"HeadLagging/committed", all(lagging(pb.Head_HEAD_COMMITTED, 601*time.Second), withProofs)},
		{"", all(lagging(pb.Head_HEAD_FINALIZED, 9000*time.Second), withProofs)},
		{"HeadLagging/finalized", all(lagging(pb.Head_HEAD_FINALIZED, 9001*time.Second), withProofs)},
		{"HeadLagging/finalized", lagging(pb.Head_HEAD_FINALIZED, 3601*time.Second)},
		{"", lagging(pb.Head_HEAD_FINALIZED, time.Hour)},
	} {
		f := healthy()
		c.cause(f)
		var got []string
		for _, a := range Evaluate(f) {
			fired[a.GetName()] = true
			got = append(got, strings.TrimPrefix(a.GetName(), "Holdfast")+"/"+a.GetSubject())
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("case %d fires %q, want %q", i, got, c.want)
		}
	}
	for _, r := range rules {
		if !fired[r.name] {
			t.Errorf("no case fires %s", r.name)
		}
	}
}

func TestThresholdComparesAsPrometheusDoes(t *testing.T) {
	for op, want := range map[string][3]bool{
		">": {false, false, true}, ">=": {false, true, true}, "<": {true, false, false}, "<=": {true, true, false},
	} {
		at := threshold{op: op, limit: 2}
		if got := [3]bool{at.crossedBy(1), at.crossedBy(2), at.crossedBy(3)}; got != want {
			t.Errorf("1, 2 and 3 %s 2: %v", op, got)
		}
	}
}

func withProofs(f *Facts) { f.Layers.ProofPolicy = "sp1" }

func TestNoLeaderNamesAReplicaThatWaits(t *testing.T) {
	const waits = "takes no part: its directory may be an older copy, and it waits for node1"
	members := &pb.ListMembersResponse{Members: []*pb.Member{{Id: "node2"}, {Id: "node3", Problem: waits}}}
	firing := Evaluate(&Facts{Status: &pb.StatusResponse{Id: "node2"}, Members: members})
	if len(firing) != 1 || firing[0].GetText() != "node2 reaches no leader: node3 "+waits {
		t.Errorf("%v", firing)
	}
}
