package harness_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/holdfast-rollup/holdfast/jepsen/harness"
)

// A program writes to its log file, and the caller polls until it has ended.
func Example() {
	dir, err := os.MkdirTemp("", "holdfast-example-")
	if err != nil {
		panic(err)
	}
	defer os.RemoveAll(dir) //nolint:errcheck // a temporary directory
	logPath := filepath.Join(dir, "log.txt")
	p, err := harness.Start(exec.Command("echo", "ready"), logPath, nil)
	if err != nil {
		panic(err)
	}
	err = harness.Await(context.Background(), time.Minute, 10*time.Millisecond, func(context.Context) error {
		if p.Running() {
			return errors.New("it still runs")
		}
		return nil
	})
	log, _ := os.ReadFile(logPath)
	fmt.Printf("status %d, log %q, error %v\n", p.Wait(), log, err)
	// Output: status 0, log "ready\n", error <nil>
}
