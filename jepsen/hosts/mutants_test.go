//go:build linux

package main

import (
	"bytes"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/jepsen/internal/mutation"
)

var mutantsFlag = flag.Bool("mutants", false, "build each mutant, and run faults against it")

// mutants are builds that break a promise of the receipts, with faults that expose them and the finding that must
// follow.
var mutants = []struct {
	name, file string
	edits      map[string]string
	faults     string
	finding    string
}{
	{
		name: "a copy votes at once", file: "../../cluster/internal/admission/copied.go",
		edits:  map[string]string{"mayBeCopy() bool {": "mayBeCopy() bool { return false"},
		faults: "copied-over", finding: "an acknowledged transition is lost",
	},
	{
		name: "a repeated submission is executed again", file: "../../fsm/commands.go",
		edits: map[string]string{"a.stats.Duplicates.Add(1)": "r.open.transitions = r.openRules().Apply(" +
			"&r.recorder, r.withKeptValues(&s.Transition), new(state.Receipt), r.open.transitions)"},
		faults: "loss,delay,pause,partition-leader,kill-all", finding: "of what clients know: another one is missing",
	},
}

// Every mutant still fits the source.
func TestEditsMatchTheSource(t *testing.T) {
	for _, m := range mutants {
		mutation.Overlay(t, m.file, m.edits)
	}
}

// The check of receipts finds each mutant.
func TestMutants(t *testing.T) {
	if !*mutantsFlag {
		t.Skip("`make jepsen-mutants` runs it")
	}
	if missing := missingPrerequisites(); missing != "" {
		t.Skip("faults on hosts need " + missing)
	}
	hosts := build(t, ".")
	for _, m := range mutants {
		t.Run(m.name, func(t *testing.T) {
			program, dir := build(t, "-overlay", mutation.Overlay(t, m.file, m.edits), "../../cmd/holdfast"), t.TempDir()
			out, failed := exec.CommandContext(t.Context(), hosts,
				"-program", program, "-dir", dir, "-seed", "2", "-faults", m.faults, "-duration", "45s").CombinedOutput()
			summary, err := os.ReadFile(filepath.Join(dir, "summary.txt"))
			line, _, _ := bytes.Cut(summary, []byte("\n"))
			verdict := string(line)
			if failed == nil || !strings.Contains(verdict, errReceipts.Error()) || !strings.Contains(verdict, m.finding) {
				t.Fatalf("the run ends with %v, and its check of receipts does not say %q (%v):\n%s", failed, m.finding, err, out)
			}
			t.Log(verdict)
		})
	}
}

// build returns the path of a program that `go build` makes with these arguments.
func build(t *testing.T, args ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "program")
	args = append([]string{"build", "-ldflags=-s", "-o", program}, args...)
	if out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput(); err != nil {
		t.Fatalf("go %q: %v\n%s", args, err, out)
	}
	return program
}
