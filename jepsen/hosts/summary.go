//go:build linux

package main

import (
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"strings"
	"syscall"
	"time"
)

// summary has the figures of a run. Those of checks that a failed run did not reach are 0.
type summary struct {
	begun    map[string]int // faults, by name
	faulty   time.Duration  // from the first fault to the last recovery
	slowest  time.Duration  // recovery
	accepted int            // submissions
	batches  int            // final on L1
	roots    int            // compared
}

// summarize returns the text of summary.txt.
func (r *run) summarize(verdict error) string {
	var text strings.Builder
	row := func(name string, value any) { fmt.Fprintf(&text, "%-26s %v\n", name, value) }
	if verdict == nil {
		row("verdict", "passed")
	} else {
		row("verdict", "FAILED: "+strings.ReplaceAll(verdict.Error(), "\n", "; "))
	}
	row("command", r.o.rerunCommand())
	row("program", r.build)
	row("time under faults", r.faulty.Round(time.Second))
	row("slowest recovery", r.slowest.Round(time.Millisecond))
	row("accepted submissions", r.accepted)
	if r.load != nil {
		row("operations on registers", len(r.load.operations))
		row("epochs of the lease", len(r.load.epochs))
	}
	row("batches final on L1", r.batches)
	row("equal roots", r.roots)
	cpu := cpuTime()
	cores := cpu.Seconds() / time.Since(r.timeline.began).Seconds()
	row("CPU time", fmt.Sprintf("%v, %.2f cores", cpu.Round(time.Second), cores))
	var usage syscall.Rusage
	if syscall.Getrusage(syscall.RUSAGE_SELF, &usage) == nil {
		row("memory of clients and L1", fmt.Sprintf("%d MiB at most", usage.Maxrss>>10))
	}
	total := 0
	for _, n := range r.begun {
		total += n
	}
	row("faults", total)
	for _, f := range r.o.kinds {
		row("  "+f.name, r.begun[f.name])
	}
	return text.String()
}

// fingerprint identifies a build by the hash of its file.
func fingerprint(program string) (string, error) {
	f, err := os.Open(program)
	if err != nil {
		return "", err
	}
	defer f.Close() //nolint:errcheck // only read from
	hash := sha256.New()
	_, err = io.Copy(hash, f)
	return fmt.Sprintf("sha256:%x", hash.Sum(nil)), err
}
