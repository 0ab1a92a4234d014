package root

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/internal/exitcode"
	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// A replica logs SIGHUP, continues, and still stops cleanly.
func TestReplicaSurvivesHangup(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	report := mustRun(t, "init", "--dir", filepath.Join(dir, "c"), "--replicas", "1",
		"--base-port", strconv.Itoa(basePort(t)))
	cmd := exec.CommandContext(t.Context(), "holdfast", "node", "--config", report["configs"].([]any)[0].(string),
		"--set", "zkvm.executor=none", "--set", "disk.hang_limit=1m")
	log := filepath.Join(dir, "log")
	p, err := harness.Start(cmd, log, nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		after  string
		signal os.Signal
	}{{"replica serves", syscall.SIGHUP}, {"SIGHUP is ignored", syscall.SIGTERM}} {
		eventuallyHolds(t, "the log says "+step.after, func() bool {
			text, _ := os.ReadFile(log)
			return strings.Contains(string(text), step.after) || !p.Running()
		})
		if err = p.Signal(step.signal); err != nil {
			t.Fatal(err)
		}
	}
	if status := p.Wait(); status != exitcode.OK {
		t.Errorf("exit status %d", status)
	}
}
