package root

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/config"
	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
)

// The secrets are in endpoints that fail, so errors could quote them too.
func TestSupportBundleHasNoSecrets(t *testing.T) {
	t.Parallel()
	const dead = "http://user:hunter2@127.0.0.1:1/v3/hunter2?key=hunter2"
	x := startAnchoring(t, func(c *config.Config) {
		c.L1.Endpoints, c.DA.Beacon = append(c.L1.Endpoints, dead), []config.Endpoint{dead}
		c.L1.Quorum = 1
	})
	path := filepath.Join(t.TempDir(), "support.json")
	line := []string{"doctor", "--config", x.config, "--bundle", path, "--endpoints", x.endpoint, "--timeout", "3s"}
	line = append(line, "--set", "traces.endpoint=http://127.0.0.1:1/hunter2",
		"--set", "da.archive=s3://book?misspelt=hunter2&endpoint="+dead) // the driver's refusal quotes the URL
	mustRefuse(t, exitcode.Failed, "checks found a fault", line...)
	text, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	for part, want := range map[string]bool{
		`"findings"`: true, `"submitter_key"`: true, `"status"`: true, "127.0.0.1:1": true, "hunter2": false,
	} {
		if strings.Contains(string(text), part) != want {
			t.Errorf("has %s: %t, in %s", part, !want, text)
		}
	}
	mustRefuse(t, exitcode.Failed, "file exists", line...)
}
