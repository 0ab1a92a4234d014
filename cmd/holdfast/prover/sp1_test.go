package prover_test

import (
	"bytes"
	"context"
	"encoding/hex"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
)

// SP1 hands prover-sp1 the program of the job's version, and refuses a job for another program or system before it starts
// anything. A script stands in for prover-sp1; the tests in cmd/prover-sp1 run the real one.
func TestSP1(t *testing.T) {
	dir := t.TempDir()
	standIn := "#!/bin/sh\n" + `cp "$3" "$0.elf"; echo "$1 $2 $4 $(cat)"; echo "$3" >"$0.path"`
	if err := os.WriteFile(filepath.Join(dir, "prover-sp1"), []byte(standIn), 0o700); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", dir+string(os.PathListSeparator)+os.Getenv("PATH"))
	path, err := prover.FindSP1()
	if err != nil {
		t.Fatal(err)
	}
	key, _ := zkvm.SP1Key(zkvm.ProgramVersion)
	job := prover.Job{System: "sp1", ProgramVersion: zkvm.ProgramVersion, MaxProofBytes: 356, Input: []byte("input")}
	if n, _ := hex.Decode(job.Program[:], []byte(strings.TrimPrefix(key, "0x"))); n != len(job.Program) {
		t.Fatalf("the program's key is %q: run `make prover`, then `go generate ./sync/zkvm`", key)
	}
	for executeOnly, mode := range map[bool]string{false: "groth16", true: "execute"} {
		out, failed := prover.SP1{Path: path, Flags: []string{"--memory=8"}, ExecuteOnly: executeOnly}.Prove(t.Context(), job)
		if want := mode + " --elf --memory=8 input\n"; failed != nil || string(out) != want {
			t.Errorf("%q, %v; want %q", out, failed, want)
		}
	}
	program, _, _ := zkvm.SP1Program(zkvm.ProgramVersion)
	if got, _ := os.ReadFile(path + ".elf"); len(got) == 0 || !bytes.Equal(got, program) {
		t.Errorf("prover-sp1 got %d bytes that are not the program", len(got))
	}
	named, _ := os.ReadFile(path + ".path")
	if _, err = os.Stat(strings.TrimSpace(string(named))); err == nil {
		t.Errorf("%s is left behind", named)
	}

	for name, c := range map[string]struct {
		change func(*prover.Job)
		want   error
	}{
		"system":  {func(j *prover.Job) { j.System = "risc0" }, prover.ErrWrongSystem},
		"key":     {func(j *prover.Job) { j.Program[31] ^= 1 }, prover.ErrWrongProgram},
		"version": {func(j *prover.Job) { j.ProgramVersion++ }, prover.ErrWrongProgram},
	} {
		other := job
		c.change(&other)
		if _, err = (prover.SP1{Path: path}).Prove(t.Context(), other); !errors.Is(err, c.want) {
			t.Errorf("another %s: %v", name, err)
		}
	}
}

// A dry run does one job, submits nothing, gives the job back, and ends with the prover's error. So does a worker that lacks
// the cluster's program.
func TestWorkerEndsAfterOneJob(t *testing.T) {
	for _, run := range []struct {
		dry   bool
		fails error
	}{{true, nil}, {true, errors.New("out of memory")}, {false, prover.ErrWrongProgram}} {
		synctest.Test(t, func(t *testing.T) {
			c, started := newCluster(t, 2), 0
			p := script(func(context.Context, prover.Job) ([]byte, error) {
				if started++; started > 1 {
					return nil, prover.ErrWrongSystem // ends the worker
				}
				return []byte("good 1"), run.fails
			})
			n, err := prover.Run(t.Context(), c, prover.Config{Name: "w", Prover: p, DryRun: run.dry})
			if n != 0 || !errors.Is(err, run.fails) || started != 1 || len(c.proofs()) != 0 || c.q.State().Totals.Released != 1 {
				t.Errorf("%+v: %d jobs, %v, submitted %q, queue %+v", run, started, err, c.proofs(), c.q.State().Totals)
			}
		})
	}
}
