package root

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// countedCore starts a replica that has sealed a batch after the core "engine" took the lease.
func countedCore(t *testing.T, waived bool) (core *attester, at func(args ...string) []string, web string) {
	t.Helper()
	x := initReplica(t, startChain(t, embedded.Config{Interval: 100 * time.Millisecond}))
	if waived {
		x.editConfig(t, func(c *config.Config) { c.Core.Required = false })
	}
	web = "http://" + startNode(t, x.config)
	at = func(args ...string) []string { return append(args, "--endpoints", x.endpoint) }
	core = newAttester(t, client.Config{Endpoints: []string{x.endpoint}})
	mustTrade(t, x.endpoint, true)
	x.awaitHead(t, "committed") // nothing waits before a core is counted
	_, err := core.c.Lead(t.Context(), &pb.LeadRequest{
		Holder: "engine", Mode: pb.CoreMode_CORE_MODE_ATTESTED, DurationMs: 600_000, Protocol: 2,
	})
	if err != nil {
		t.Fatal(err)
	}
	mustRun(t, at("account", "open", "77", "0x"+strings.Repeat("77", 20))...)
	x.awaitHead(t, "executed")
	x.awaitHead(t, "published")
	return core, at, web
}

func TestByDefaultADisputedBatchStaysOffL1(t *testing.T) {
	t.Parallel()
	core, at, web := countedCore(t, false)
	mustRefuse(t, exitcode.Failed, "anchoring waits for the trading core",
		at("batch", "synchronize", "--until", "committed", "--wait", "1s")...)
	if metrics := httpText(t, web+"/metrics", ""); !strings.Contains(metrics, "holdfast_core_required 1\n") ||
		!strings.Contains(metrics, `holdfast_head_lag_seconds{head="attested"}`) {
		t.Error("the metrics do not show what HoldfastCoreMissing needs")
	}

	disputed := core.attest(1)
	core.attest(0) // it has reloaded
	mustRun(t, at("cluster", "core", "release", "--reason", "gone")...)
	mustRefuse(t, exitcode.Failed, "local_core divergent", at("batch", "synchronize", "--until", "committed")...)
	if l := core.layers(); l.GetHeads().GetCommitted() >= disputed {
		t.Fatalf("batch %d is committed: %v", disputed, l)
	}

	mustRun(t, at("cluster", "resume", "--scope", "all", "--cause", "core_dispute", "--reason", "checked")...)
	mustRun(t, at("config", "unset", "core.required")...)
	mustRun(t, at("batch", "synchronize", "--until", "committed")...)
}

func TestAReleasedCoreIsNotAwaited(t *testing.T) {
	t.Parallel()
	_, at, _ := countedCore(t, false)
	mustRun(t, at("cluster", "core", "release", "--reason", "gone")...)
	mustRun(t, at("batch", "synchronize", "--until", "committed")...)
}

func TestAConfigurationWaivesTheCore(t *testing.T) {
	t.Parallel()
	core, at, _ := countedCore(t, true)
	mustRun(t, at("batch", "synchronize", "--until", "committed")...)
	core.attest(1)
	mustRun(t, at("account", "open", "78", "0x"+strings.Repeat("78", 20))...)
	mustRun(t, at("batch", "synchronize", "--until", "committed")...)
}
