package root

import (
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

func TestNoCheckPassesWhileL1IsDown(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 100 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	startNode(t, x.config)
	at := func(line string) []string { return append(strings.Fields(line), "--endpoints", x.endpoint) }
	mustTrade(t, x.endpoint, true)
	mustRun(t, at("batch synchronize")...)
	mustRun(t, at("backup checkpoint create")...)
	mustRun(t, at("verify layers")...)

	chain.SetFault(embedded.FaultRefuse)
	mustRefuse(t, exitcode.Failed, "it is unknown whether the layers agree", at("verify layers")...)
	mustRefuse(t, exitcode.Failed, "it is unknown whether the layers agree", at("verify consistency")...)
	mustRefuse(t, exitcode.Failed, "ask L1 which batches", "backup", "checkpoint", "list", "--config", x.config)
}
