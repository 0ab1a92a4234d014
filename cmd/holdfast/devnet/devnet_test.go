package devnet

// Some tests falsify one input of the audit after a good run, because an audit that cannot fail shows nothing.

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/server"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

func shortRun(t *testing.T) Options {
	t.Helper()
	return Options{
		Replicas: 3, LogStore: "boltdb", Version: "test", Dir: filepath.Join(t.TempDir(), "run"),
		BlockTime: 200 * time.Millisecond, DA: "archive", Flow: workload.FlowMarket, Seed: 1, Accounts: 100, Markets: 2, Speed: 1000,
		Duration: 3 * time.Second, Drain: 3 * time.Minute, Logger: slog.New(slog.DiscardHandler),
	}
}

// stableKeys are the keys of the summary that scripts may rely on.
func stableKeys() []string {
	return []string{
		"replicas", "transitions_acknowledged", "transitions_per_second", "batches_sealed", "batches_executed", "batches_published",
		"batches_committed", "batches_proven", "batches_finalized", "proof_policy", "executed_lag", "roots_equal", "divergences",
		"acknowledged_lost", "anchors_duplicated", "commit_latency_ms", "bytes_per_transition", "lineage", "da", "da_batches",
		"batches_attested",
	}
}

func checkSummary(t *testing.T, s *Summary) {
	t.Helper()
	b, err := json.Marshal(s)
	if err != nil {
		t.Fatal(err)
	}
	var doc map[string]any
	if err := json.Unmarshal(b, &doc); err != nil {
		t.Fatal(err)
	}
	for _, key := range stableKeys() {
		if _, ok := doc[key]; !ok {
			t.Errorf("the summary has no %s", key)
		}
	}
	if latency, ok := doc["commit_latency_ms"].(map[string]any); !ok || latency["p50"] == nil || latency["p99"] == nil {
		t.Errorf("commit_latency_ms is %v", doc["commit_latency_ms"])
	}
	if len(s.Broken) > 0 || !s.RootsEqual || s.Divergences != 0 || s.AcknowledgedLost != 0 || s.AnchorsDuplicated != 0 || !s.Drained {
		t.Errorf("does not hold: %s", b)
	}
	if s.Solvency != "solvent" {
		t.Errorf("the flow's balances are not funded: %s", b)
	}
	if s.TransitionsAcked == 0 || s.BatchesSealed == 0 || s.TransitionsAcked != s.TransitionsAccepted+s.TransitionsRejected {
		t.Errorf("did too little: %s", b)
	}
	for _, head := range []uint64{
		s.BatchesAttested, s.BatchesExecuted, s.BatchesPublished, s.BatchesCommitted, s.BatchesProven, s.BatchesFinalized,
	} {
		if head != s.BatchesSealed {
			t.Errorf("a head is not level after the drain: %s", b)
		}
	}
}

// Invariants 1, 5 and 6: an order flow ends in anchored roots, and nothing acknowledged is lost. Then the test falsifies
// each input of the audit once, and the audit must notice.
func TestRunHoldsAndItsAuditCanFail(t *testing.T) {
	t.Parallel()
	o := shortRun(t)
	r := newRun(o)
	defer func() {
		if err := r.close(); err != nil {
			t.Error(err)
		}
	}()
	dir, _, err := directory(o.Dir)
	if err != nil {
		t.Fatal(err)
	}
	ctx := context.Background()
	if err = r.start(ctx, dir); err != nil {
		t.Fatal(err)
	}
	if err = r.submit(ctx); err != nil {
		t.Fatal(err)
	}
	drained, err := r.drain(ctx)
	if err != nil {
		t.Fatal(err)
	}
	s, err := r.summarize(ctx, drained)
	if err != nil {
		t.Fatal(err)
	}
	checkSummary(t, s)
	// Only an asset with a daily limit has the metrics of its withdrawals.
	limit := &pb.ChangeSettingRequest{Name: server.WithdrawalLimitKey + "1", Value: "1000000"}
	if _, err = client.Ask(ctx, r.client, pb.NewAdminServiceClient, pb.AdminServiceClient.ChangeSetting, limit); err != nil {
		t.Fatal(err)
	}
	checkWatchedMetrics(t, r.replicas)
	checkCoreIsRequiredAndConsistent(t, r)

	summaryBreaks := func(why string) {
		t.Helper()
		again, failed := r.summarize(ctx, drained)
		if failed != nil {
			t.Fatal(failed)
		}
		if !slices.ContainsFunc(again.Broken, func(b string) bool { return strings.Contains(b, why) }) {
			t.Errorf("nothing says %q: %v", why, again.Broken)
		}
	}
	held := r.load.accepted
	r.load.accepted = append(slices.Clone(held), acknowledged{sequence: 1 << 40, fingerprint: held[0].fingerprint})
	summaryBreaks("acknowledged transitions are lost") // the archive has no transition with that number
	place := slices.IndexFunc(held, func(a acknowledged) bool { return a.fingerprint != held[0].fingerprint })
	r.load.accepted = slices.Clone(held)
	r.load.accepted[0].fingerprint = held[place].fingerprint
	summaryBreaks("acknowledged transitions are lost") // the archive has another transition with that number
	r.load.accepted = held
	r.load.refused = 1
	summaryBreaks("refused")
	r.load.refused = 0
	for account := range uint64(o.Accounts) { // the first order of each
		r.load.disputes = append(r.load.disputes, dispute{account: account + 1, clientID: 1, decided: math.MaxUint64})
	}
	summaryBreaks("has a disputed order")
	r.load.disputes = nil

	root, err := hex.DecodeString(s.Root)
	if err != nil {
		t.Fatal(err)
	}
	for _, equal := range []bool{true, false} {
		compare := func(ctx context.Context) (bool, error) {
			return r.rootsEqual(ctx, s.BatchesSealed, [32]byte(root))
		}
		if got, err := askUntilAnswered(ctx, compare); err != nil || got != equal {
			t.Errorf("roots equal %v, want %v: %v", got, equal, err)
		}
		root[7] ^= 1
	}
	emptyArchive(t, r.replicas.members[0])
	if _, err := r.summarize(ctx, drained); err == nil || !strings.Contains(err.Error(), "batch 1 of L1") {
		t.Errorf("a summary without the archive's payloads: %v", err)
	}
}

func checkCoreIsRequiredAndConsistent(t *testing.T, r *run) {
	t.Helper()
	cores, err := r.cores(t.Context())
	if err != nil || !cores.GetRequired() || cores.GetCounted() != coreName {
		t.Errorf("cores %v: %v", cores, err)
	}
	if err = until(t.Context(), time.Minute, func(ctx context.Context) error {
		found, failed := r.consistency(ctx)
		if slices.ContainsFunc(found.GetVerdicts(), func(v *pb.Verdict) bool {
			return v.GetLayers() == "local_core" && v.GetKind() == pb.VerdictKind_VERDICT_KIND_CONSISTENT
		}) {
			return nil
		}
		return errors.Join(failed, fmt.Errorf("verdicts %v", found.GetVerdicts()))
	}); err != nil {
		t.Error(err)
	}
}

// emptyArchive gives the audit an archive whose objects are all empty. The leader would repair those of the real one.
func emptyArchive(t *testing.T, m *member) {
	t.Helper()
	objects, err := filepath.Glob(filepath.Join(m.config.DA.Archive, "*", "*.batch"))
	if err != nil || len(objects) == 0 {
		t.Fatalf("the archive has %v: %v", objects, err)
	}
	taken := *m.config
	taken.DA.Archive = t.TempDir()
	for _, object := range objects {
		if err = os.WriteFile(filepath.Join(taken.DA.Archive, filepath.Base(object)), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	m.config = &taken
}

// Invariant 5: the audit counts every commit event that does not continue the sequence 1, 2, 3.
func TestDuplicatedAnchorsAreCounted(t *testing.T) {
	for _, c := range []struct {
		numbers []uint64
		want    uint64
	}{
		{nil, 0},
		{[]uint64{1, 2, 3}, 0},
		{[]uint64{1, 2, 2, 3}, 1},
		{[]uint64{1, 1, 1}, 2},
		{[]uint64{1, 3}, 1},
		{[]uint64{2}, 1},
		{[]uint64{1, 2, 1, 2, 3}, 2},
	} {
		var events []layer1.CommitEvent
		for _, n := range c.numbers {
			events = append(events, layer1.CommitEvent{Number: n})
		}
		if got := duplicated(events); got != c.want {
			t.Errorf("%v: %d, want %d", c.numbers, got, c.want)
		}
	}
}

// A summary names each broken invariant separately.
func TestBrokenNamesEveryInvariant(t *testing.T) {
	good := Summary{RootsEqual: true, Drained: true}
	if b := broken(&good, 0, nil); len(b) > 0 {
		t.Errorf("a good summary is broken: %v", b)
	}
	for name, spoil := range map[string]func(*Summary){
		"different roots":  func(s *Summary) { s.RootsEqual = false },
		"divergence":       func(s *Summary) { s.Divergences = 1 },
		"lost":             func(s *Summary) { s.AcknowledgedLost = 1 },
		"twice":            func(s *Summary) { s.AnchorsDuplicated = 1 },
		"anchoring halted": func(s *Summary) { s.Drained = false },
	} {
		s := good
		spoil(&s)
		if b := broken(&s, 0, []string{"anchoring halted"}); len(b) != 1 || !strings.Contains(b[0], name) {
			t.Errorf("%s: %v", name, b)
		}
	}
}

// A divergence that stood at any moment of the run counts, once; lag, silence and missing data do not.
func TestDivergencesOfTheWholeRunCount(t *testing.T) {
	r := newRun(Options{})
	foreign := &pb.Verdict{Layers: "local-L1", Batch: 3, Kind: pb.VerdictKind_VERDICT_KIND_FOREIGN}
	r.recordVerdicts([]*pb.Verdict{foreign, {Layers: "local-DA", Batch: 3, Kind: pb.VerdictKind_VERDICT_KIND_MISSING}})
	r.recordVerdicts([]*pb.Verdict{foreign, {Layers: "local-L1", Batch: 4, Kind: pb.VerdictKind_VERDICT_KIND_STALLED}})
	r.recordVerdicts(nil)
	if len(r.diverged) != 1 {
		t.Errorf("%d divergences counted, want 1", len(r.diverged))
	}
}

func TestAnAuditCountsWhileItDisagrees(t *testing.T) {
	r := newRun(Options{})
	for i, kind := range []pb.VerdictKind{pb.VerdictKind_VERDICT_KIND_DIVERGENT, pb.VerdictKind_VERDICT_KIND_CONSISTENT} {
		r.recordVerdicts([]*pb.Verdict{{Layers: "audit", Kind: kind}, {Layers: "local_l1", Kind: kind}})
		if len(r.diverged) != 2-i {
			t.Errorf("after %s: %v", kind, r.diverged)
		}
	}
}

// The audit excuses a repeated commit only where a drill's guardian has reverted, and only once.
func TestOnlyADrillsRevertExcusesACommit(t *testing.T) {
	var events []layer1.CommitEvent
	for _, n := range []uint64{1, 2, 3, 2, 3, 2} {
		events = append(events, layer1.CommitEvent{Number: n})
	}
	for _, c := range []struct {
		reverts []uint64
		want    uint64
	}{{[]uint64{2, 2}, 0}, {[]uint64{2}, 1}, {[]uint64{3}, 3}, {nil, 3}} {
		if got := duplicated(withoutReverted(events, c.reverts)); got != c.want {
			t.Errorf("with reverts from %v, %d commits are doubled, want %d", c.reverts, got, c.want)
		}
	}
}
