package root

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// tradeWithoutL1 starts a replica whose L1 refuses every call, and trades.
func tradeWithoutL1(t *testing.T) (_ *embedded.Chain, endpoint string) {
	t.Helper()
	chain := startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	chain.SetFault(embedded.FaultRefuse)
	startNode(t, x.config)
	mustTrade(t, x.endpoint, true)
	return chain, x.endpoint
}

// L1 refuses every call here, so a halt that waited for a batch to reach it would fail.
func TestHaltSendsNothingToL1(t *testing.T) {
	t.Parallel()
	chain, endpoint := tradeWithoutL1(t)

	report := mustRun(t, "cluster", "halt", "--reason", "theft", "--endpoints", endpoint)
	if got := fmt.Sprint(report["halted"], report["heads"]); got != "[intake anchoring] <nil>" {
		t.Errorf("the halted scopes and the drained heads: %s", got)
	}
	chain.SetFault(embedded.FaultNone)
	mustRefuse(t, exitcode.Failed, "committed 0", "batch", "synchronize", "--endpoints", endpoint)
}

// A cluster that has never reached its L1 still has one, so its orders are not drained once they are executed.
func TestHaltDrainsToAnL1ThatWasNeverReached(t *testing.T) {
	t.Parallel()
	chain, endpoint := tradeWithoutL1(t)
	mustRun(t, "batch", "synchronize", "--until", "executed", "--endpoints", endpoint)

	_, code, text := runJSON(t, "cluster", "halt", "--reason", "test", "--drain", "auto", "--wait", "1s", "--timeout", "2s",
		"--endpoints", endpoint)
	if code == exitcode.OK {
		t.Fatalf("without L1: status %d: %s", code, text)
	}
	chain.SetFault(embedded.FaultNone)
	drained := mustRun(t, "cluster", "halt", "--reason", "test", "--drain", "auto", "--endpoints", endpoint)
	heads := drained["heads"].(map[string]any)
	if heads["finalized"] != heads["sealed"] {
		t.Errorf("with L1: %v", heads)
	}
}

func TestHaltReasonStaysOnItsLine(t *testing.T) {
	if text := remote.HaltedError("intake halted: one\ntwo").Error(); strings.Contains(text, "\n") {
		t.Errorf("%q has a line break", text)
	}
}
