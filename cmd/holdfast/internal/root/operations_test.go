package root

import (
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// Synchronize, verify layers, verify recoverable, upgrade and reconcile work on a consistent replica, and refuse wrong flags.
func TestOperationsByCommand(t *testing.T) {
	t.Parallel()
	x := startAnchoring(t)
	at := []string{"--endpoints", x.endpoint}
	do := func(args string) (map[string]any, string) {
		t.Helper()
		doc, code, said := runJSON(t, append(strings.Fields(args), at...)...)
		if code != exitcode.OK {
			t.Fatalf("%s: status %d: %s", args, code, said)
		}
		return doc, said
	}
	heads, said := do("synchronize --until finalized")
	if heads["finalized"] != heads["sealed"] || heads["finalized"].(float64) == 0 || !strings.Contains(said, "finalized") {
		t.Errorf("synchronized to %v, saying %s", heads, said)
	}
	if doc, _ := do("verify layers"); doc["consistent"] != true || len(doc["verdicts"].([]any)) < 4 {
		t.Errorf("%v", doc)
	}
	if doc, _ := do("verify recoverable"); len(doc["missing"].([]any)) != 0 || doc["start"] == "" {
		t.Errorf("%v", doc)
	}
	const newest = float64(fsm.Version)
	versions, _ := do("upgrade status")
	if versions["version"] != newest || versions["minimum_version"] != newest || len(versions["programs"].([]any)) != 2 {
		t.Errorf("versions %v", versions)
	}
	if doc, _ := do("upgrade activate"); doc["activation"].(map[string]any)["minimum_version"] != newest {
		t.Errorf("activation %v", doc)
	}
	if doc, _ := do("upgrade status"); doc["minimum_version"] != newest || len(doc["activations"].([]any)) != 1 {
		t.Errorf("after the activation: %v", doc)
	}
	// A script of 0.3.0 names the versions with which that release began a cluster.
	if doc, _ := do("upgrade activate --minimum 3"); doc["activation"].(map[string]any)["minimum_version"] != newest {
		t.Errorf("activation of an earlier minimum: %v", doc)
	}
	do("upgrade activate --program 2 --at-batch 5000")
	if doc, _ := do("upgrade activate"); doc["activation"].(map[string]any)["at_batch"] != 5000.0 { // the scheduled activation stays
		t.Errorf("%v", doc)
	}
	mustRefuse(t, exitcode.Failed, "no guest of this program version",
		append(strings.Fields("upgrade activate --program 3"), at...)...)
	mustRefuse(t, exitcode.Failed, "older or not heard of",
		append(strings.Fields("upgrade activate --minimum 99"), at...)...)
	for _, args := range []string{"reconcile --dry-run", "reconcile"} {
		if doc, _ := do(args); doc["verb"] != "nothing" || doc["action"] != "" {
			t.Errorf("%s: %v", args, doc)
		}
	}
	mustRun(t, "reconcile", "--endpoints", freeAddress(t)+","+x.endpoint) // an endpoint that refuses the connection cannot have begun it
	mustRefuse(t, exitcode.Inconsistent, "revert", append([]string{"reconcile", "--to", "0", "--dry-run"}, at...)...)
	for args, says := range map[string]string{
		"reconcile --re-anchor --accept-foreign": "one of them",
		"reconcile --re-anchor":                  "--reason",
		"reconcile --to x --dry-run":             "not a batch",
		"reconcile --to latest --dry-run":        "not a batch",
		"synchronize --until moon":               "--until",
	} {
		mustRefuse(t, exitcode.Usage, says, append(strings.Fields(args), at...)...)
	}
}
