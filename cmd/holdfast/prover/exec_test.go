package prover_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/prover"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/proof/develop"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func shell(script string) prover.Exec { return prover.Exec{Command: []string{"sh", "-c", script}} }

// In each script the proof is the input.
func TestExecKeepsAProof(t *testing.T) {
	want, err := develop.Prove(proof.Statement{Public: []byte("public")})
	must(t, err)
	job := prover.Job{System: "development", MaxProofBytes: 4096, Input: want}
	keeps := func(does, script string, delay time.Duration) {
		if got, failed := shell(script).ProveWithDelay(t.Context(), job, delay); failed != nil || !bytes.Equal(got, want) {
			t.Errorf("a program that %s gives %x, %v", does, got, failed)
		}
	}
	keeps("fails afterwards", "cat; exit 3", time.Minute)
	keeps("crashes afterwards", "cat; kill -KILL $$", time.Minute)
	keeps("logs around it", "yes starting | head -c 100000; cat; echo done", time.Minute)
	keeps("writes it in pieces", "dd bs=1", time.Minute)
	keeps("hangs afterwards", "cat; trap '' TERM; sleep 600", 20*time.Millisecond)
	// The zeros overfill the pipe, so the proof has been read before the program exits, however short the delay is.
	keeps("leaves a child behind", "cat; head -c 200000 /dev/zero; sleep 600 &", 50*time.Millisecond)
	for name, script := range map[string]string{
		"crashes in the middle": "head -c 200; exit 3",
		"writes a broken proof": "head -c 200; head -c 60 /dev/zero; exit 3",
		"logs without end":      "yes",
	} {
		if got, failed := shell(script).ProveWithDelay(t.Context(), job, 10*time.Millisecond); failed == nil {
			t.Errorf("a program that %s gives the proof %x", name, got)
		}
	}
}

// holder returns a script that starts a child, which ignores SIGTERM and holds a named pipe open. started returns once
// the child runs. The pipe then reads EOF when the child is dead.
func holder(t *testing.T, launcher string) (script string, started func() *os.File) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(path, 0o600))
	must(t, syscall.Mkfifo(path+"-idle", 0o600)) // the child blocks on it, so it is not in an exec when it is looked for
	script = launcher + ` sh -c "trap '' TERM; exec >'` + path + `'; read line <>'` + path + `-idle'" >/dev/null 2>&1 & `
	return script, func() *os.File {
		pipe, err := os.Open(path)
		must(t, err)
		t.Cleanup(func() { must(t, pipe.Close()) })
		return pipe
	}
}

func awaitDeath(t *testing.T, pipe *os.File) {
	t.Helper()
	dead := make(chan struct{})
	go func() {
		_, _ = io.Copy(io.Discard, pipe)
		close(dead)
	}()
	select {
	case <-dead:
	case <-time.After(time.Minute):
		t.Error("the prover's child is still alive")
	}
}

func TestExecEndsTheWholeTree(t *testing.T) {
	launchers := []string{"", "env -i PATH=$PATH"}
	if _, err := exec.LookPath("setsid"); err == nil && runtime.GOOS == "linux" {
		launchers = append(launchers, "setsid")
	}
	for _, launcher := range launchers {
		for _, lost := range []bool{true, false} {
			script, started := holder(t, launcher)
			ctx, cancel := context.WithCancel(t.Context())
			input, finish := io.Pipe()
			job := prover.Job{MaxProofBytes: 9, Range: io.NewSectionReader(stream{input}, 0, 1)}
			ended := make(chan error)
			go func() {
				_, err := shell(script+"cat; echo proof").ProveWithDelay(ctx, job, time.Minute)
				ended <- err
			}()
			pipe := started()
			if lost {
				cancel()
			}
			must(t, finish.Close())
			if err := <-ended; lost != errors.Is(err, context.Canceled) || !lost && err != nil {
				t.Errorf("%q, job lost %t: %v", launcher, lost, err)
			}
			awaitDeath(t, pipe)
			cancel()
		}
	}
}

// stream is an input that ends when the test says so.
type stream struct{ io.Reader }

func (s stream) ReadAt(b []byte, _ int64) (int, error) { return s.Read(b) }

// The test runs itself as the worker.
func TestProverDiesWithAKilledWorker(t *testing.T) {
	const variable = "PROVER_TEST_SCRIPT"
	if script := os.Getenv(variable); strings.HasSuffix(script, "wait") {
		_, err := shell(script).Prove(t.Context(), prover.Job{})
		t.Fatalf("the prover ended: %v", err)
	}
	script, started := holder(t, "")
	worker := exec.CommandContext(t.Context(), os.Args[0], "-test.run", t.Name())
	worker.Env = append(os.Environ(), variable+"="+script+"wait")
	must(t, worker.Start())
	pipe := started()
	must(t, worker.Process.Kill())
	_ = worker.Wait() // it was killed
	awaitDeath(t, pipe)
}
