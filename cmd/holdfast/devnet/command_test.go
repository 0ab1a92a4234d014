package devnet

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/jepsen/dataset"
	"github.com/holdfast-rollup/holdfast/jepsen/models"
	"github.com/holdfast-rollup/holdfast/jepsen/workload"
)

// The main job, with the program as users run it: an order flow ends in final batches, and the audit holds.
func TestDevnetCommand(t *testing.T) {
	if testing.Short() {
		t.Skip("builds the program, and runs six devnets")
	}
	program := filepath.Join(t.TempDir(), "holdfast")
	build := exec.CommandContext(t.Context(), "go", "build", "-ldflags", "-s -w", "-o", program, "..")
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build holdfast: %v\n%s", err, out)
	}
	t.Run("defaults", func(t *testing.T) { runCommand(t, program, "--duration", "20s") })
	t.Run("killed leaders, and proofs", func(t *testing.T) {
		s := runCommand(t, program, "--processes", "--kill-leader-every", "5s", "--proofs", "development",
			"--duration", "20s")
		if s.LeaderKills == 0 {
			t.Error("no leader was killed")
		}
	})
	for _, primary := range []string{"blob", "calldata", "altda"} {
		t.Run(primary, func(t *testing.T) { // the audit reads every payload from the provider that L1 names
			s := runCommand(t, program, "--da", primary, "--duration", "8s")
			if s.DABatches[primary] != s.BatchesSealed || len(s.DABatches) != 1 {
				t.Errorf("%d batches, audited: %v", s.BatchesSealed, s.DABatches)
			}
		})
	}
	t.Run("recorded flow", func(t *testing.T) { checkRecordedFlow(t, program) })
}

// runCommand runs `holdfast devnet`, and checks what must hold in every summary.
func runCommand(t *testing.T, program string, flags ...string) (s *Summary) {
	t.Helper()
	args := append([]string{"devnet", "--base-port", "0", "--drain", "3m", "-o", "json"}, flags...)
	devnet := exec.CommandContext(t.Context(), program, args...)
	devnet.Stderr = t.Output()
	out, err := devnet.Output()
	out = bytes.TrimSpace(out)
	last := out[bytes.LastIndexByte(out, '\n')+1:]
	t.Logf("%s", last)
	if err == nil {
		err = json.Unmarshal(last, &s)
	}
	if err != nil {
		t.Fatal(err)
	}
	checkSummary(t, s)
	for _, want := range []string{`"broken":[]`, `"replicas_down":[]`} {
		if !bytes.Contains(last, []byte(want)) {
			t.Errorf("the summary does not have %s", want)
		}
	}
	return s
}

// checkRecordedFlow checks that the cluster consumes every message of the recorded flow, and that the book under L1's
// root equals that of an independent replay.
func checkRecordedFlow(t *testing.T, program string) {
	t.Helper()
	flow, book := workload.FlowBitstamp+dataset.OrderFlow.Require(t), filepath.Join(t.TempDir(), "book.csv")
	s := runCommand(t, program, "--flow", flow, "--speed", "max", "--book-out", book)
	m := s.Recording
	if m == nil || m.Messages != 50_414 || m.Created+m.Changed+m.Deleted+m.NotSubmitted != m.Messages {
		t.Errorf("the recording has 50,414 messages: %+v", m)
	}
	if m != nil && s.TransitionsRejected != m.Rejected {
		t.Errorf("%d were rejected; the recording has %d that must be", s.TransitionsRejected, m.Rejected)
	}
	got, err := os.ReadFile(book)
	if err != nil {
		t.Fatal(err)
	}
	if want := replay(t, flow); want != string(got) {
		t.Errorf("the cluster's final book (%d lines) is not the replay's (%d lines)",
			strings.Count(string(got), "\n"), strings.Count(want, "\n"))
	}
}

// replay returns the model's final book.
func replay(t *testing.T, flow string) string {
	t.Helper()
	f, done, err := workload.Open(flow, 0, workload.Options{})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := done(); err != nil {
			t.Error(err)
		}
	}()
	recorded := f.(*workload.Recorded)
	var transition command.Transition
	for recorded.Next(&transition) {
	}
	rows := recorded.Replay()
	if err := recorded.Err(); err != nil || len(rows) < 100 {
		t.Fatalf("%d orders rest: %v", len(rows), err)
	}
	var b strings.Builder
	if err := models.WriteCSV(&b, rows); err != nil {
		t.Fatal(err)
	}
	return b.String()
}
