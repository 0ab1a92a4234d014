package root

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
	"github.com/holdfast-rollup/holdfast/rpc/client"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// runNode runs a replica of a configuration in this process until stop is called, or the test ends.
func runNode(t *testing.T, file, dataDir string, set ...string) (stop func()) {
	t.Helper()
	return runLoggingNode(t, slog.DiscardHandler, file, dataDir, set...)
}

// startAlone makes a cluster of one replica without L1, and waits until it serves.
func startAlone(t *testing.T) (endpoint string) {
	t.Helper()
	dir := t.TempDir()
	made := mustRun(t, "init", "--dir", filepath.Join(dir, "c"), "--replicas", "1", "--base-port",
		strconv.Itoa(basePort(t)))
	endpoint = made["endpoints"].([]any)[0].(string)
	runNode(t, made["configs"].([]any)[0].(string), filepath.Join(dir, "data"))
	mustRun(t, "cluster", "members", "list", "--wait", "1m", "--endpoints", endpoint)
	return endpoint
}

func runLoggingNode(t *testing.T, log slog.Handler, file, dataDir string, set ...string) (stop func()) {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: file, Set: append([]string{
		"batches.max_age=300ms", "l1.poll_interval=100ms", "node.data_dir=" + dataDir, "zkvm.cache_dir=" + zkvm.SharedCache(t.Context()),
		"disk.hang_limit=1m", // a busy machine's disk is slow
	}, set...)})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ready, done := make(chan struct{}), make(chan error, 1)
	go func() {
		done <- node.Run(ctx, node.Options{
			Config: cfg, Version: "test", Logger: slog.New(log), Ready: func(*node.Replica) { close(ready) },
		})
	}()
	select {
	case <-ready:
	case err := <-done:
		t.Fatal(err)
	}
	stopped := false
	stop = func() {
		if stopped {
			return
		}
		stopped = true
		cancel()
		if err := <-done; err != nil {
			t.Errorf("replica: %v", err)
		}
	}
	t.Cleanup(stop)
	return stop
}

// replicaState is a replica's heads and the root of its newest sealed batch, at one moment.
type replicaState struct {
	sealed, finalized float64
	root              string
}

// reachFinalized waits for a finalized head. It reads only the replica's part of the report: "layers" is a second answer,
// from a later moment.
func reachFinalized(t *testing.T, endpoint string, atLeast float64) replicaState {
	t.Helper()
	var report map[string]any
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) { // real blocks
		var code int
		if report, code, _ = runJSON(t, "status", "--endpoints", endpoint); code != exitcode.OK {
			continue
		}
		status := report["replicas"].([]any)[0].(map[string]any)["status"].(map[string]any)
		heads, position := status["heads"].(map[string]any), status["position"].(map[string]any)
		now := replicaState{sealed: heads["sealed"].(float64), finalized: heads["finalized"].(float64), root: position["root"].(string)}
		if now.finalized >= atLeast {
			return now
		}
	}
	t.Fatalf("batch %v does not become final: %v", atLeast, report)
	return replicaState{}
}

// openSession opens a session for a test.
func openSession(t *testing.T, endpoint string) *client.Session {
	t.Helper()
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	s, err := c.OpenSession(t.Context(), "test")
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// submitFlow submits the beginning of a seeded order flow, and with setup first its markets and accounts. Each of the two is
// sealed in a batch of its own. Unlike bench submit, it does the same work however slow the machine is.
func submitFlow(ctx context.Context, endpoint string, setup bool) error {
	ctx, cancel := context.WithTimeout(ctx, scriptTimeout)
	defer cancel()
	imports, flows, err := workload.Split(1, workload.Options{Accounts: 20, Markets: 1}, 1)
	if err != nil {
		return err
	}
	orders := make([]command.Transition, 256)
	for i := range orders {
		flows[0].Next(&orders[i])
	}
	c, err := client.New(client.Config{Endpoints: []string{endpoint}})
	if err != nil {
		return err
	}
	defer func() { _ = c.Close() }()
	s, err := c.OpenSession(ctx, "test")
	if err != nil {
		return err
	}
	submit := func(ts []command.Transition) error {
		accepted := false
		st := s.Stream(ctx, client.StreamConfig{}, func(r client.Result) {
			accepted = slices.ContainsFunc(r.Receipts, client.Accepted)
		})
		if failed := errors.Join(st.Send(ctx, ts), st.Close(ctx)); failed != nil {
			return failed
		}
		if !accepted {
			return errors.New("the cluster accepted no transition")
		}
		sealed := &pb.SynchronizeRequest{Until: pb.Head_HEAD_SEALED}
		return c.Synchronize(ctx, sealed, func(*pb.SynchronizeResponse) error { return nil })
	}
	if setup {
		if err = submit(imports); err != nil {
			return err
		}
	}
	return submit(orders)
}

// mustTrade is submitFlow for a test.
func mustTrade(t *testing.T, endpoint string, setup bool) {
	t.Helper()
	if err := submitFlow(t.Context(), endpoint, setup); err != nil {
		t.Fatal(err)
	}
}

// startNode runs a replica in the data directory of its configuration until the test ends, and returns its HTTP address.
func startNode(t *testing.T, file string) (httpAddr string) {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: file})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.MkdirAll(cfg.Node.DataDir, 0o750); err != nil {
		t.Fatal(err)
	}
	runNode(t, file, cfg.Node.DataDir)
	return cfg.HTTP.Bind
}

// anchoredReplica is a single replica with its L1 and its contract.
type anchoredReplica struct {
	chain    *embedded.Chain
	config   string // file
	contract string
	endpoint string
	archive  string    // directory
	keys     [2]string // files of the submitter and the prover
}

// initReplica runs init for a single replica on a chain, with these further flags. It does not start the replica.
func initReplica(t *testing.T, chain *embedded.Chain, flags ...string) *anchoredReplica {
	t.Helper()
	dir := filepath.Join(t.TempDir(), "c")
	keys := [2]string{writeKey(t, embedded.DevKey(0)), writeKey(t, embedded.DevKey(1))}
	report := mustRun(t, append([]string{
		"init", "--dir", dir, "--replicas", "1", "--base-port", strconv.Itoa(basePort(t)), "--l1", chain.URL(),
		"--submitter-key", keys[0], "--prover-key", keys[1],
	}, flags...)...)
	return &anchoredReplica{
		chain: chain, keys: keys, archive: filepath.Join(dir, "archive"), contract: report["contract"].(string),
		config: report["configs"].([]any)[0].(string), endpoint: report["endpoints"].([]any)[0].(string),
	}
}

// editConfig changes the replica's configuration file.
func (x *anchoredReplica) editConfig(t *testing.T, edits ...func(*config.Config)) {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: x.config})
	if err != nil {
		t.Fatal(err)
	}
	for _, edit := range edits {
		edit(cfg)
	}
	text, err := cfg.FileYAML()
	if err != nil {
		t.Fatal(err)
	}
	if err = os.WriteFile(x.config, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

// startAnchoring starts a replica that publishes by call data. It returns once the replica's first batches are committed.
func startAnchoring(t *testing.T, edits ...func(*config.Config)) *anchoredReplica {
	t.Helper()
	x := initReplica(t, startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4}))
	x.editConfig(t, append(edits, func(c *config.Config) {
		c.DA.Primary, c.ZKVM.GenesisVersion = "calldata", 0 // the replica must take the version from the contract
	})...)
	startNode(t, x.config)
	mustTrade(t, x.endpoint, true)
	x.awaitHead(t, "committed")
	return x
}

// remote.AwaitHead waits until all accepted transitions have reached a head.
func (x *anchoredReplica) awaitHead(t *testing.T, head string) {
	t.Helper()
	mustRun(t, "batch", "synchronize", "--until", head, "--endpoints", x.endpoint)
}

// awaitWithdrawal waits until the list shows the first withdrawal at one of these heads.
func (x *anchoredReplica) awaitWithdrawal(t *testing.T, heads ...string) {
	t.Helper()
	var doc map[string]any
	for deadline := time.Now().Add(2 * time.Minute); time.Now().Before(deadline); {
		doc, _, _ = runJSON(t, "claim", "list", "--endpoints", x.endpoint)
		if listed, _ := doc["withdrawals"].([]any); len(listed) > 0 && slices.Contains(heads, listed[0].(map[string]any)["head"].(string)) {
			return
		}
		time.Sleep(50 * time.Millisecond) // the chain's blocks come on the real clock
	}
	t.Fatalf("the withdrawal is not %v: %v", heads, doc)
}
