package root

import (
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/contextfile"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// The command line lists, shows, retries and cancels anchors. Every refusal names its reason and the next step.
func TestAnchorsByCommand(t *testing.T) {
	t.Parallel()
	x := startAnchoring(t, func(c *config.Config) { c.Versions.Recent = 1 })
	x.awaitHead(t, "finalized")
	x.chain.Stall(true)
	mustTrade(t, x.endpoint, false)
	var pending map[string]any
	for deadline := time.Now().Add(time.Minute); pending == nil && time.Now().Before(deadline); {
		for _, a := range mustRun(t, "batch", "anchor", "list", "--endpoints", x.endpoint)["anchors"].([]any) {
			if m := a.(map[string]any); m["kind"] == "commit" && m["status"] == "pending" {
				pending = m
			}
		}
		time.Sleep(50 * time.Millisecond) // the replica's duties run on the real clock
	}
	if pending == nil {
		t.Fatal("no pending commit")
	}
	nonce := strconv.FormatFloat(pending["nonce"].(float64), 'f', -1, 64)
	order := func(what string) []string {
		return []string{
			"batch", "anchor", what, "commit", nonce, "--reason", "test",
			"--endpoints", freeAddress(t) + "," + x.endpoint,
		}
	}
	shown := mustRun(t, "batch", "anchor", "show", "commit", nonce, "--endpoints", x.endpoint)
	if shown["estimated_gas"].(float64) == 0 {
		t.Errorf("%v", shown)
	}
	if a := mustRun(t, order("retry")...); len(a["attempts"].([]any)) != 2 {
		t.Errorf("retried: %v", a)
	}
	if a := mustRun(t, order("cancel")...); len(a["attempts"].([]any)) != 3 {
		t.Errorf("cancelled: %v", a)
	}
	mustRefuse(t, exitcode.Failed, "being cancelled already", order("cancel")...)
	mustRefuse(t, exitcode.Failed, "never goes out again", order("retry")...)
	mustRefuse(t, exitcode.NotFound, "anchor list", "batch", "anchor", "retry", "commit",
		"9999", "--reason", "test", "--endpoints", x.endpoint)
	mustRefuse(t, exitcode.NotFound, "anchor list", "batch", "anchor", "show", "commit", "9999",
		"--endpoints", x.endpoint)
	x.chain.Stall(false)
	x.awaitHead(t, "finalized")
	x.checkReleasedBatch(t, 1)
}

// keeps reports whether a replica still has a batch in memory. The newest page of the list has only those.
func keeps(t *testing.T, endpoint string, n float64) bool {
	t.Helper()
	kept := mustRun(t, "batch", "list", "--limit", "1000", "--endpoints", endpoint)["batches"].([]any)
	return kept[len(kept)-1].(map[string]any)["number"].(float64) <= n
}

// checkReleasedBatch trades until no replica keeps batch n. Then it must be found on L1 and in the archive.
func (x *anchoredReplica) checkReleasedBatch(t *testing.T, n int) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); keeps(t, x.endpoint, float64(n)); {
		if time.Now().After(deadline) {
			t.Fatalf("batch %d is still kept", n)
		}
		mustTrade(t, x.endpoint, false)
		x.awaitHead(t, "finalized")
	}
	show := []string{"batch", "show", strconv.Itoa(n), "--endpoints", x.endpoint}
	mustRun(t, show...)
	mustRun(t, "verify", "batch", strconv.Itoa(n), "--endpoints", x.endpoint)
	context, err := contextfile.Write(t.TempDir(),
		&contextfile.Context{Endpoints: []string{x.endpoint}, Config: x.config})
	if err != nil {
		t.Fatal(err)
	}
	mustRun(t, append(show, "--context", context)...)
	doc := mustRun(t, append(show, "--config", x.config)...)
	b, found := doc["batch"].(map[string]any), doc["evidence"].(map[string]any)
	if b["number"].(float64) != float64(n) || b["header_hash"] != found["header_hash"] || found["finalized"] != true || len(found["holders"].([]any)) != 2 {
		t.Errorf("%v", doc)
	}
	checked := mustRun(t, "batch", "da", "check", "--first", "1", "--last", "1",
		"--config", x.config)["batches"].([]any)
	if checked[0].(map[string]any)["finalized"] != true {
		t.Errorf("%v", checked)
	}
}
