package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// expectReport runs a command line, and looks for each pattern in its report and its progress.
func expectReport(t *testing.T, line string, patterns ...string) {
	t.Helper()
	var out, progress strings.Builder
	if err := run(t.Context(), strings.Fields(line), &out, &progress); err != nil {
		t.Fatalf("%s: %v\n%s", line, err, &progress)
	}
	for _, p := range patterns {
		if !regexp.MustCompile("(?m)" + p).MatchString(out.String() + progress.String()) {
			t.Errorf("%s: no %q in\n%s%s", line, p, &out, &progress)
		}
	}
}

// inEmptyTemp makes a new directory the one for temporary files, and checks that the test leaves it empty.
func inEmptyTemp(t *testing.T) {
	t.Helper()
	dir := t.TempDir()
	t.Setenv("TMPDIR", dir)
	t.Cleanup(func() {
		if left, err := os.ReadDir(dir); err != nil || len(left) > 0 {
			t.Errorf("left behind: %v, %v", left, err)
		}
	})
}

func TestPartsPrintTheirReports(t *testing.T) {
	tape := filepath.Join(t.TempDir(), "tape.csv")
	const events = "id,timestamp,exchange.timestamp,price,volume,action,direction\n" +
		"7,1,1,236.47,500,created,bid\n8,2,2,236.48,400,created,ask\n"
	if err := os.WriteFile(tape, []byte(events), 0o600); err != nil {
		t.Fatal(err)
	}
	inEmptyTemp(t)
	expectReport(t, "state --rounds 2 --transitions 500 --batch-size 200 --accounts 20 --markets 2",
		`^native +[0-9]+ +[0-9]`, `^tree +[0-9]+`, "round 2 of 2")
	expectReport(t, "state --rounds 1 --transitions 500 --accounts 20 -o json",
		`\A\{`, `"store": "native"`, `"ns_per_transition": [0-9.]+`, `"tree_by_native": [0-9.]+`)
	expectReport(t, "tree --rounds 2 --leaves 2000 --changes 100 --versions 3",
		`^root updates +[1-9][0-9]*/s`, `^undo `, `^GC pause `)
	expectReport(t, "tree --rounds 1 --leaves 500 --changes 50 -o json",
		`"changes_per_second": [1-9]`, `"bytes_per_leaf": [1-9]`, `"proof_bytes": [1-9]`)
	expectReport(t, "codec --rounds 1 --batch-size 300 --accounts 20", `^columns, zstd `, `^columns, range `)
	expectReport(t, "codec --rounds 1 -o json --flow bitstamp:"+tape, `"transitions": 2,`, `"codec": "range"`)
	expectReport(t, "replicate --rounds 1 --duration 200ms --callers 1,4 -o json",
		`"log_store": "boltdb"`, `"log_store": "wal"`, `"callers": 4,`, `"transitions_per_second": [0-9.]*[1-9]`,
		`"fdatasync_ms": [0-9.]+`, "round 1 of 1")
}

// A cluster with all duties and one that only seals take turns.
func TestDutiesAreCompared(t *testing.T) {
	holdfast := filepath.Join(t.TempDir(), "holdfast")
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", holdfast, "../../cmd/holdfast")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	inEmptyTemp(t)
	expectReport(t, "duties --replicas 1 --slices 2 --slice 3s --warmup 0s --rate 500 --clients 8 --connections 2 "+
		"--accounts 50 --markets 1 --block-time 100ms -o json --holdfast "+holdfast,
		`\A\{`, `"duties": "on"`, `"duties": "off"`, `"p99_on_by_off": [0-9.]*[1-9]`, `"batches_executed": 0,`,
		`"batches_finalized": [1-9]`, "slice 2 of 2: duties off")
}

func TestAWrongFlagIsRefusedWithItsValues(t *testing.T) {
	for line, want := range map[string]string{
		"state --rounds 0":                  "--rounds is 0; must be 1 to 1000",
		"tree --leaves 10":                  "--changes is 10000; must be 1 to 10",
		"codec --flow tape":                 "--flow is tape; must be market or bitstamp:FILE",
		"codec --flow bitstamp:missing.csv": "missing.csv: no such file",
		"replicate --log-store sqlite":      "--log-store is sqlite; must be boltdb or wal",
		"replicate --callers 0":             "--callers is 0",
		"replicate --duration 0s":           "--duration is 0s; must be positive",
		"duties --slices 3":                 "--slices is 3; must be even, and at least 2",
		"duties --rate 0":                   "--rate is 0; must be at least 1",
		"duties --slice 0s":                 "--slice is 0s; must be positive",
		"duties --replicas 2":               "--replicas is 2; must be 1, 3 or 5",
		"tree -o yaml":                      "must be table or json",
	} {
		var out strings.Builder
		if err := run(t.Context(), strings.Fields(line), &out, &out); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}
