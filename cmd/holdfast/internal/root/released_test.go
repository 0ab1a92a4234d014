package root

import (
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// Command lines of release 0.2.0 succeed on a cluster with today's defaults, and warn of what differs. Only an
// export needs more: its L1.
func TestReleasedLinesOnlyWarn(t *testing.T) {
	t.Parallel()
	x := initReplica(t, startChain(t, embedded.Config{Interval: 100 * time.Millisecond}))
	startNode(t, x.config)
	at := func(args ...string) []string { return append(args, "--endpoints", x.endpoint) }
	warns := func(want string, args ...string) {
		t.Helper()
		if _, code, said := runJSON(t, args...); code != exitcode.OK || !strings.Contains(said, want) {
			t.Errorf("%v: status %d, want %q in: %s", args, code, want, said)
		}
	}
	mustRun(t, at("market", "asset", "register", "--asset", "1", "--token", "eth", "--decimals", "9")...)
	warns("began with program 2", at("cluster", "upgrade", "activate", "--program", "1")...)

	mixed := x.contract[:22] + strings.ToUpper(x.contract[22:])
	warns("EIP-55", "contract", "inspect", "--l1", x.chain.URL(), "--contract", mixed)
	key := writeKey(t, embedded.DevKey(traderKey))
	mustRefuse(t, exitcode.NotFound, "no Holdfast contract", "deposit", "1", "--asset", "1", "--key-file", key,
		"--l1", x.chain.URL(), "--contract", mixed[:38]+"0000", "--endpoints", x.endpoint)

	mustRun(t, at("batch", "synchronize", "--until", "committed")...) // the cluster then knows its contract's version
	name := mustRun(t, at("backup", "checkpoint", "create")...)["checkpoint"].(map[string]any)["name"].(string)
	snapshot := filepath.Join(t.TempDir(), "snapshot")
	mustRun(t, "backup", "checkpoint", "export", name, "--config", x.config, "--out", snapshot)
	export := []string{"market", "book", "export", "--file", snapshot, "--out", snapshot + ".txt"}
	mustRefuse(t, exitcode.Failed, "the contract may be frozen", export...)
	mustRun(t, append(export, "--config", x.config)...)
}
