package root

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// Invariant 12: an empty replica refuses to begin a history beside one that L1 holds. With recovery.automatic it recovers that
// history instead, and logs what was lost.
func TestEmptyReplicasDoNotBeginAnew(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	endpoint, file := x.endpoint, x.config
	stop := runNode(t, file, filepath.Join(t.TempDir(), "first"))
	mustTrade(t, endpoint, true)
	before := reachFinalized(t, endpoint, 1)
	stop()

	cfg, err := config.Load(config.Sources{File: file, Set: []string{"node.data_dir=" + filepath.Join(t.TempDir(), "second")}})
	if err != nil {
		t.Fatal(err)
	}
	err = node.Run(context.WithoutCancel(t.Context()), node.Options{Config: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler)})
	if !errors.Is(err, cluster.ErrHistoryExists) {
		t.Fatalf("an empty replica: %v", err)
	}

	var log bytes.Buffer
	third := filepath.Join(t.TempDir(), "third")
	stop = runLoggingNode(t, slog.NewTextHandler(&log, nil), file, third, "recovery.automatic=true")
	if after := reachFinalized(t, endpoint, before.finalized); after.sealed < before.finalized {
		t.Errorf("recovered %+v, was %+v", after, before)
	}
	stop()
	if !regexp.MustCompile(`"the state is recovered".* lost="(all .* counts \d+ transitions|unknown)`).Match(log.Bytes()) {
		t.Errorf("the log does not state the loss:\n%s", &log)
	}
}
