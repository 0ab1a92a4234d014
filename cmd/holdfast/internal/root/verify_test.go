package root

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil/promlint"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// checkMetrics checks that a replica exports the documented metrics, with names that follow Prometheus' conventions.
func checkMetrics(t *testing.T, addr string) {
	t.Helper()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+addr+"/metrics", http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(resp.Body)
	if err != nil {
		t.Fatal(err)
	}
	problems, err := promlint.New(bytes.NewReader(text)).Lint()
	if err != nil || len(problems) > 0 {
		t.Errorf("%v, %v", problems, err)
	}
	for _, want := range []string{
		`holdfast_head_batch{head="finalized"} `, `holdfast_head_lag_seconds{head="proven"} `, `holdfast_head_lag_batches{head="executed"} `,
		`holdfast_submit_duration_seconds_count{outcome="receipt"} `, `holdfast_rpc_duration_seconds_bucket{`, `holdfast_raft_state{state="Leader"} 1`,
		"holdfast_raft_term ", "holdfast_raft_voters 1", "holdfast_raft_voters_reachable 1", "holdfast_sessions 1", "holdfast_divergences 0",
		`holdfast_verdict{finding="consistent",layers="local_l1"} `, `holdfast_anchors{kind="commit",status="pending"} `, `holdfast_da_bytes{provider="1"} `, `holdfast_da_row_bytes{provider="1"} `,
		`holdfast_l1_block{level="finalized"} `, `holdfast_transitions_total{result="accepted"} `, `holdfast_duty_failures{duty="seal"} 0`,
	} {
		if !strings.Contains(string(text), "\n"+want) {
			t.Errorf("no metric %s", want)
		}
	}
}

// refusesOtherProofs checks that a replica with development proofs does not start on a contract that takes executions.
func refusesOtherProofs(t *testing.T, file string) {
	t.Helper()
	cfg, err := config.Load(config.Sources{File: file, Set: []string{
		"zkvm.proofs=development", "node.data_dir=" + t.TempDir(), "l1.request_timeout=1m", // after a timeout of L1 the replica would start
	}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), scriptTimeout)
	defer cancel()
	err = node.Run(ctx, node.Options{Config: cfg, Version: "test", Logger: slog.New(slog.DiscardHandler)})
	if _, mismatch := errors.AsType[*manager.ProgramMismatchError](err); !mismatch || !strings.Contains(err.Error(), "zkvm.program") {
		t.Errorf("a replica with other proofs than the contract takes: %v", err)
	}
}

// Init deploys the contract, a replica anchors submitted transitions, and the command line verifies a balance against L1
// without trusting the replica.
func TestFromInitToAVerifiedBalance(t *testing.T) {
	t.Parallel()
	chain := startChain(t, embedded.Config{Interval: 200 * time.Millisecond, SafeDepth: 2, FinalizedDepth: 4})
	x := initReplica(t, chain)
	contract, endpoint, file := x.contract, x.endpoint, x.config
	refusesOtherProofs(t, file)
	metrics := startNode(t, file)
	mustTrade(t, endpoint, true)
	reachFinalized(t, endpoint, 1)

	l1 := []string{"--l1", chain.URL(), "--contract", contract, "--endpoints", endpoint}
	for _, level := range []string{"latest", "finalized"} {
		v := mustRun(t, append([]string{"verify", "record", "balance/1/1", "account/12345", "--at", "finalized", "--level", level}, l1...)...)
		records := v["records"].([]any)
		if v["verified"] != true || records[0].(map[string]any)["present"] != true || records[1].(map[string]any)["present"] != false {
			t.Errorf("%s: %v", level, v)
		}
	}
	if v := mustRun(t, append([]string{"verify", "batch", "1"}, l1...)...); v["replicas"].([]any)[0].(map[string]any)["matches"] != true {
		t.Errorf("batch 1: %v", v)
	}
	if _, code, text := runJSON(t, append([]string{"verify", "batch", "1", "--timeout", "2s"},
		append(l1[:4:4], "--endpoints", freeAddress(t))...)...); code != exitcode.Unreachable {
		t.Errorf("nobody to compare with: status %d: %s", code, text)
	}
	if v := mustRun(t, "verify", "batch", "1", "--endpoints", endpoint); v["matches"] != true || v["finalized"] != true {
		t.Errorf("batch 1 as the replica says: %v", v)
	}

	// A saved proof is checked without a replica. A changed one gives status 5.
	file = filepath.Join(t.TempDir(), "proof.json")
	mustRun(t, "verify", "fetch", "balance/1/1", "--batch", "1", "--proof-out", file, "--endpoints", endpoint)
	offline := append([]string{"verify", "file", file}, l1[:4]...)
	mustRun(t, offline...)
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var proof map[string]any
	if err = json.Unmarshal(b, &proof); err != nil {
		t.Fatal(err)
	}
	proof["keys"] = []any{base64.StdEncoding.EncodeToString([]byte("another"))}
	if b, err = json.Marshal(proof); err != nil {
		t.Fatal(err)
	}
	if err = os.WriteFile(file, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, code, text := runJSON(t, offline...); code != exitcode.Inconsistent {
		t.Errorf("a changed proof: status %d: %s", code, text)
	}
	mustRun(t, "verify", "consistency", "--endpoints", endpoint)
	checkMetrics(t, metrics)
}
