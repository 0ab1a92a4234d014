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
	heads, said := do("batch synchronize --until finalized")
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
	versions, _ := do("cluster upgrade status")
	if versions["version"] != newest || versions["minimum_version"] != newest || len(versions["programs"].([]any)) != 2 {
		t.Errorf("versions %v", versions)
	}
	if doc, _ := do("cluster upgrade activate"); doc["activation"].(map[string]any)["minimum_version"] != newest {
		t.Errorf("activation %v", doc)
	}
	if doc, _ := do("cluster upgrade status"); doc["minimum_version"] != newest ||
		len(doc["activations"].([]any)) != 1 {
		t.Errorf("after the activation: %v", doc)
	}
	for _, lower := range []string{"--minimum 3", "--program 1"} {
		line := strings.Fields("cluster upgrade activate " + lower)
		mustRefuse(t, exitcode.Usage, "versions never fall", append(line, at...)...)
	}
	do("cluster upgrade activate --program 2 --at-batch 5000")
	doc, _ := do("cluster upgrade activate")
	if doc["activation"].(map[string]any)["at_batch"] != 5000.0 { // the scheduled activation stays
		t.Errorf("%v", doc)
	}
	mustRefuse(t, exitcode.Failed, "no guest of this program version",
		append(strings.Fields("cluster upgrade activate --program 3"), at...)...)
	mustRefuse(t, exitcode.Failed, "older or not heard of",
		append(strings.Fields("cluster upgrade activate --minimum 99"), at...)...)
	for _, args := range []string{"recover reconcile --dry-run", "recover reconcile"} {
		if doc, _ := do(args); doc["verb"] != "nothing" || doc["action"] != "" {
			t.Errorf("%s: %v", args, doc)
		}
	}
	// An endpoint that refuses the connection cannot have begun it.
	mustRun(t, "recover", "reconcile", "--endpoints", freeAddress(t)+","+x.endpoint)
	mustRefuse(t, exitcode.Inconsistent, "revert", append([]string{"recover", "reconcile", "--batch", "0", "--dry-run"},
		at...)...)
	for args, says := range map[string]string{
		"recover reconcile --re-anchor --accept-foreign": "one of them",
		"recover reconcile --re-anchor":                  "--reason",
		"recover reconcile --batch x --dry-run":          "not a batch",
		"recover reconcile --batch latest --dry-run":     "not a batch",
		"batch synchronize --until moon":                 "--until",
	} {
		mustRefuse(t, exitcode.Usage, says, append(strings.Fields(args), at...)...)
	}
}
