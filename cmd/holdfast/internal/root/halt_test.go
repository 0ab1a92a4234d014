package root

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/remote"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// A cluster that has never reached its L1 still has one, so its orders are not drained once they are executed.
func TestHaltDrainsToAnL1ThatWasNeverReached(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	chain.SetFault(embedded.FaultRefuse)
	startNode(t, x.config)
	mustTrade(t, x.endpoint, true)
	mustRun(t, "synchronize", "--until", "executed", "--endpoints", x.endpoint)

	_, code, text := runJSON(t, "halt", "--reason", "test", "--wait", "1s", "--timeout", "2s", "--endpoints", x.endpoint)
	if code == exitcode.OK {
		t.Fatalf("without L1: status %d: %s", code, text)
	}
	chain.SetFault(embedded.FaultNone)
	heads := mustRun(t, "halt", "--reason", "test", "--endpoints", x.endpoint)["heads"].(map[string]any)
	if heads["finalized"] != heads["sealed"] {
		t.Errorf("with L1: %v", heads)
	}
}

func TestHaltReasonStaysOnItsLine(t *testing.T) {
	if text := remote.HaltedError([]string{"intake halted: one\ntwo"}).Error(); strings.Contains(text, "\n") {
		t.Errorf("%q has a line break", text)
	}
}
