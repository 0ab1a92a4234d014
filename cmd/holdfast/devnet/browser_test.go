package devnet

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/layer1/embedded"
)

// One slow devnet serves the tests of the console in Chromium, and those of the examples. They are written in
// TypeScript, and cause their faults through a server of this test.
func TestConsoleAndExamples(t *testing.T) {
	output := os.Getenv("HOLDFAST_WEB")
	if output == "" {
		t.Skip("needs Node, Python and Chromium: `make test-web` runs it")
	}
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	mux := http.NewServeMux()
	control := httptest.NewServer(mux)
	defer control.Close()
	flowing, stop := context.WithCancel(t.Context())
	defer stop()
	o := shortRun(t)
	o.Processes, o.Executable, o.Origins, o.LogStore = true, program, []string{control.URL}, "wal"
	o.Speed, o.Duration, o.BlockTime = 40, 0, 500*time.Millisecond
	o.View = func(Sample) { stop() }
	r := newRun(o)
	defer func() { _ = r.close() }()
	dir := t.TempDir()
	defer showLogsIfFailed(t, dir)
	if err = r.start(t.Context(), dir); err != nil {
		t.Fatal(err)
	}
	flow, end := context.WithCancel(t.Context())
	var wg sync.WaitGroup
	defer wg.Wait()
	defer end()
	wg.Go(func() {
		defer stop()
		if failed := r.submit(flow); failed != nil {
			t.Error(failed)
		}
	})
	<-flowing.Done()
	opening, err := r.opening(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	serveFaults(mux, r)
	mux.Handle("GET /", http.FileServer(http.Dir(filepath.Join(output, "example"))))
	var printed strings.Builder
	_ = opening.Write(&printed) // into memory
	facts, _ := json.Marshal(map[string]any{
		"http": opening.HTTP, "rpc": opening.RPC, "l1": opening.L1, "contract": fmt.Sprintf("0x%x", opening.Contract),
		"control": control.URL, "opening": printed.String(),
	})
	tests := exec.CommandContext(t.Context(), "npm", "test")
	tests.Dir, tests.Env = filepath.Join("..", "..", "..", "rpc"), append(os.Environ(), "DEVNET="+string(facts))
	tests.Stdout, tests.Stderr = t.Output(), t.Output()
	if err = tests.Run(); err != nil {
		t.Errorf("npm test: %v", err)
	}
}

// showLogsIfFailed prints the end of each replica's log, which is removed with the test's directory.
func showLogsIfFailed(t *testing.T, dir string) {
	t.Helper()
	if !t.Failed() {
		return
	}
	logs, _ := filepath.Glob(filepath.Join(dir, "node*", logFile))
	for _, path := range logs {
		text, err := os.ReadFile(path)
		t.Logf("%s (%v) ends with:\n%s", path, err, text[max(0, len(text)-2000):])
	}
}

func serveFaults(mux *http.ServeMux, r *run) {
	chain := r.chain.embedded
	for path, cause := range map[string]func(*member) error{
		"/kill/{replica}":   r.replicas.kill,
		"/start/{replica}":  r.replicas.start,
		"/freeze/{replica}": func(m *member) error { return freeze(m.process.Process, true) },
		"/thaw/{replica}":   func(m *member) error { return freeze(m.process.Process, false) },
		"/l1/down":          func(*member) error { chain.SetFault(embedded.FaultUnavailable); return nil },
		"/l1/up":            func(*member) error { chain.SetFault(embedded.FaultNone); return nil },
		"/l1/reorg":         func(*member) error { _, err := chain.Reorg(reorgDepth, reorgDepth+1); return err },
	} {
		mux.HandleFunc("POST "+path, func(w http.ResponseWriter, req *http.Request) {
			if err := cause(r.replicas.byID(req.PathValue("replica"))); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		})
	}
}
