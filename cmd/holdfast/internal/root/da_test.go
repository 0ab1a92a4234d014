package root

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// Batch show, da check and da fetch ask L1 and the DA providers themselves, and check the answers.
func TestDAAndBatchEvidence(t *testing.T) {
	t.Parallel()
	x := startAnchoring(t, func(c *config.Config) { c.DA.CensusInterval = 0 }) // a census would repair the archive
	doc := mustRun(t, "batch", "show", "1", "--config", x.config, "--endpoints", x.endpoint)
	found := doc["evidence"].(map[string]any)
	if found["committed"] != true || found["matches"] != true || found["provider_named_by_l1"] != "calldata" || len(found["holders"].([]any)) != 2 {
		t.Errorf("evidence %v", found)
	}
	if refs := doc["batch"].(map[string]any)["da"].([]any); len(refs) != 2 {
		t.Errorf("published %v", refs)
	}
	checked := mustRun(t, "batch", "da", "check", "--config", x.config, "--endpoints", x.endpoint)["batches"].([]any)
	for _, b := range checked {
		if holders := b.(map[string]any)["holders"].([]any); len(holders) != 2 {
			t.Errorf("%v", b)
		}
	}
	out := filepath.Join(t.TempDir(), "payload")
	doc = mustRun(t, "batch", "da", "fetch", "1", "--provider", "calldata", "--out", out, "--config", x.config,
		"--endpoints", x.endpoint)
	payload, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	if sum := sha256.Sum256(payload); doc["payload_hash"] != hex.EncodeToString(sum[:]) || doc["provider"] != "calldata" {
		t.Errorf("%v, SHA-256 %x", doc, sum)
	}
	mustRefuse(t, exitcode.Failed, "exists", "batch", "da", "fetch", "1", "--out", out, "--config", x.config)
	mustRefuse(t, exitcode.NotFound, "does not name blob", "batch", "da", "fetch", "1", "--provider",
		"blob", "--out", out+"2", "--config", x.config)
	mustRefuse(t, exitcode.NotFound, "no batch 999", "batch", "da", "fetch", "999", "--out", out+"2",
		"--config", x.config)
	mustRefuse(t, exitcode.NotFound, "asked for 998 to 999", "batch", "da", "check", "--first",
		"998", "--last", "999", "--config", x.config)

	// A provider with a damaged payload counts as failed, and the other provider still holds the batch.
	objects, err := filepath.Glob(filepath.Join(x.archive, "*", "*.batch"))
	if err != nil || len(objects) == 0 {
		t.Fatalf("%v %v", objects, err)
	}
	for _, o := range objects {
		if err = os.WriteFile(o, []byte("damaged"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	doc = mustRun(t, "batch", "da", "check", "--first", "1", "--last", "1", "--config", x.config,
		"--endpoints", x.endpoint)
	if b := doc["batches"].([]any)[0].(map[string]any); len(b["holders"].([]any)) != 1 || b["failed"].(map[string]any)["archive"] == nil {
		t.Errorf("%v", b)
	}
	mustRefuse(t, exitcode.NotFound, "archive", "batch", "da", "fetch", "1", "--provider", "archive",
		"--out", out+"2", "--config", x.config, "--endpoints", x.endpoint)

	x.chain.SetFault(embedded.FaultRefuse)
	for deadline := time.Now().Add(time.Minute); ; {
		if s := fmt.Sprint(mustRun(t, "status", "--endpoints", x.endpoint)["replicas"]); strings.Contains(s, "name:follow") {
			break
		} else if time.Now().After(deadline) {
			t.Fatalf("no duty fails without L1: %s", s)
		}
	}
	mustRefuse(t, exitcode.Unreachable, "L1", "batch", "da", "check", "--config", x.config)
	mustRefuse(t, exitcode.Unreachable, "L1", "contract", "inspect", "--config", x.config, "--wait", "3s")
	x.chain.SetFault(embedded.FaultNone)
}
