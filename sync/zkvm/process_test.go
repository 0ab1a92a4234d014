package zkvm_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/sys/unix"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/guest"
)

// childEnv makes this test program an executor's process, of the kind that it names.
const (
	childEnv = "ZKVM_TEST_CHILD"
	cacheEnv = "ZKVM_TEST_CACHE"
	notesEnv = "ZKVM_TEST_NOTES" // a file
)

// child is the executor's process; its kinds but "serve" are broken ones.
func child(kind string) int {
	switch kind {
	case "serve":
		config := zkvm.Config{CacheDir: os.Getenv(cacheEnv)}
		if err := zkvm.Serve(context.Background(), config, func() {}, os.Stdin, os.Stdout); err != nil {
			return 1
		}
	case "capped": // takes the parent's memory cap; fails if two large processes run at a time
		memory := memoryFlag()
		if memory == zkvm.LargeMemoryBytes && !tryLock(os.Getenv(notesEnv)) {
			return 1
		}
		if err := zkvm.Serve(context.Background(), zkvm.Config{CacheDir: os.Getenv(cacheEnv), MemoryBytes: memory}, func() {}, os.Stdin, os.Stdout); err != nil {
			return 1
		}
	case "hungry":
		config := zkvm.Config{CacheDir: os.Getenv(cacheEnv), MemoryBytes: memoryFlag()}
		if config.MemoryBytes == zkvm.LargeMemoryBytes {
			return 1
		}
		_ = zkvm.Serve(context.Background(), config, allocateUntilRefused, os.Stdin, os.Stdout)
	case "starved": // in the background alone
		if slices.Contains(os.Args, "--back") {
			return child("mute")
		}
		return child("serve")
	case "mute": // never answers
		hello(os.Stdout)
		_, _ = io.Copy(io.Discard, os.Stdin)
	case "never ready":
		_, _ = io.Copy(io.Discard, os.Stdin)
	case "dies": // after the first bytes of a request
		hello(os.Stdout)
		_, _ = io.ReadFull(os.Stdin, make([]byte, 8))
		return 3
	case "babbles":
		hello(os.Stdout)
		_, _ = io.ReadFull(os.Stdin, make([]byte, 8))
		_, _ = os.Stdout.Write(append(binary.BigEndian.AppendUint32(nil, 3), 9, 9, 9))
		_, _ = io.Copy(io.Discard, os.Stdin)
	case "stranger":
		_, _ = os.Stdout.Write(bytes.Repeat([]byte("x"), 100))
	case "other guest":
		_, _ = os.Stdout.Write(append([]byte("HFEX\x01"), make([]byte, 32)...))
		_, _ = io.Copy(io.Discard, os.Stdin)
	}
	return 0
}

// memoryFlag returns the memory cap that the parent gives this process.
func memoryFlag() int { return must(strconv.Atoi(os.Args[slices.Index(os.Args, "--memory")+1])) }

// allocateUntilRefused notes the process's oom_score_adj, and then how many MiB it has got, until it gets no more.
func allocateUntilRefused() {
	notes := must(os.Create(os.Getenv(notesEnv)))
	_, _ = notes.Write(must(os.ReadFile("/proc/self/oom_score_adj")))
	for got := 64; ; got += 64 {
		b := must(unix.Mmap(-1, 0, 64<<20, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_PRIVATE|unix.MAP_ANON))
		b[0] = 1
		_, _ = fmt.Fprintln(notes, got)
	}
}

// tryLock locks a file until the process ends; false if another process has the lock.
func tryLock(path string) bool {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	return err == nil && unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil
}

func hello(w io.Writer) {
	id, err := zkvm.IDs()
	check(err)
	_, _ = w.Write(append([]byte("HFEX\x01"), id[:]...))
}

func processes(t *testing.T, kind string, config zkvm.Config) (*zkvm.Processes, error) {
	t.Helper()
	t.Setenv(childEnv, kind)
	t.Setenv(cacheEnv, cacheDir)
	config.CacheDir = cacheDir
	p, err := zkvm.OpenProcesses([]string{os.Args[0]}, config, slog.New(slog.DiscardHandler))
	if err == nil {
		t.Cleanup(func() {
			if cerr := p.Close(context.Background()); cerr != nil && kind == "serve" {
				t.Error(cerr)
			}
		})
	}
	return p, err
}

// A process gives the executor's results, also concurrently, and its errors: refusal, divergence, version and input cap.
func TestProcessesAnswerAsTheExecutor(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	want, err := executor(t, zkvm.Config{}).Execute(t.Context(), in.Append(nil))
	if err != nil {
		t.Fatal(err)
	}
	p, err := processes(t, "serve", zkvm.Config{Concurrency: 2})
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for range 4 {
		group.Go(func() {
			got, failed := p.Execute(t.Context(), in.Append(nil))
			if d := cmp.Diff(want, got); failed != nil || d != "" {
				t.Errorf("%v %s", failed, d)
			}
		})
	}
	group.Wait()

	refused := in
	refused.Witness = nil
	refusal := (*zkvm.RefusalError)(nil)
	if _, err = p.Execute(t.Context(), refused.Append(nil)); !errors.As(err, &refusal) || refusal.Code != guest.CodePreRoot || refusal.Message == "" {
		t.Errorf("refusal: %v", err)
	}
	wrong := in
	header := l.batches[n].Header
	header.PostRoot[0] ^= 1
	wrong.Header = header.Append(nil)
	divergence := (*zkvm.DivergenceError)(nil)
	if result, derr := p.Execute(t.Context(), wrong.Append(nil)); !errors.As(derr, &divergence) || result == nil {
		t.Errorf("divergence: %v", derr)
	}
	header.ProgramVersion = zkvm.NewestVersion + 1
	wrong.Header = header.Append(nil)
	if _, err = p.Execute(t.Context(), wrong.Append(nil)); !errors.Is(err, zkvm.ErrProgramVersion) {
		t.Errorf("version: %v", err)
	}
	if _, err = p.Execute(t.Context(), make([]byte, zkvm.DefaultInputBytes+1)); !errors.Is(err, zkvm.ErrInputTooLarge) {
		t.Errorf("cap: %v", err)
	}
}

// A process that dies, breaks the protocol or is cancelled is killed, and says nothing about the batch. OpenProcesses refuses a
// process that runs another guest.
func TestBrokenProcesses(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	input := in.Append(nil)
	for _, kind := range []string{"dies", "babbles"} {
		p, err := processes(t, kind, zkvm.Config{Concurrency: 1})
		if err != nil {
			t.Fatal(err)
		}
		for range 2 {
			if _, err := p.Execute(t.Context(), input); !errors.Is(err, zkvm.ErrCrashed) {
				t.Errorf("%s: %v", kind, err)
			}
		}
	}
	p, err := processes(t, "mute", zkvm.Config{Concurrency: 1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, failed := p.Execute(ctx, input)
		ended <- failed
	}()
	cancel()
	if err = <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("mute: %v", err)
	}
	for _, kind := range []string{"stranger", "other guest", "ends at once"} {
		if _, err := processes(t, kind, zkvm.Config{}); err == nil || !strings.Contains(err.Error(), "executor's process") && !strings.Contains(err.Error(), "protocol") {
			t.Errorf("%s: %v", kind, err)
		}
	}
}

// An execution that gets no processor time in the background is begun again with normal priority.
func TestStarvedExecutionIsBegunAgain(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	p, err := processes(t, "starved", zkvm.Config{Concurrency: 1})
	if err != nil {
		t.Fatal(err)
	}
	p.SetPatience(time.Millisecond) // the process in the background never answers
	result, err := p.Execute(t.Context(), in.Append(nil))
	if err != nil || result.Journal.HeaderHash != l.batches[n].Hash {
		t.Fatalf("%v %+v", err, result)
	}
	p.RenewBusySpell() // however long that took
	t.Setenv(childEnv, "ends at once")
	if _, err = p.Execute(t.Context(), in.Append(nil)); err != nil {
		t.Errorf("the next batch did not go to the same process: %v", err)
	}
}

// An execution ends with its context, also while its process is still starting.
func TestStartEndsWithTheContext(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	p, err := processes(t, "dies", zkvm.Config{Concurrency: 1})
	check(err)
	t.Setenv(childEnv, "never ready")
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	if _, err = p.Execute(ctx, in.Append(nil)); !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("the execution ended with %v", err)
	}
}

// A batch whose guest needs more memory than others have is executed all the same, by itself.
func TestLargeBatchIsExecutedByItself(t *testing.T) {
	x := newExchange(t, 20_000, fsm.Version)
	x.submit(costliestGroups()["cancel"](x, 10_000))
	task, err := zkvm.Prepare(x.m, x.seal(), deployment)
	check(err)
	t.Setenv(notesEnv, filepath.Join(t.TempDir(), "alone"))
	p, err := processes(t, "capped", zkvm.Config{Concurrency: 2, MemoryBytes: 12 << 20})
	if err != nil {
		t.Fatal(err)
	}
	var group sync.WaitGroup
	for range 3 {
		group.Go(func() {
			result, failed := p.Execute(t.Context(), task.Input)
			if failed = task.Judge(result, failed); failed != nil || result.Stats.MemoryBytes <= 12<<20 {
				t.Errorf("%v", failed)
			}
		})
	}
	group.Wait()
}

// The kernel refuses an executor's process more than its memory, and would end it before any other.
func TestProcessStaysWithinItsMemory(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	notes := filepath.Join(t.TempDir(), "notes")
	t.Setenv(notesEnv, notes)
	p, err := processes(t, "hungry", zkvm.Config{Concurrency: 1, MemoryBytes: 64 << 20})
	if err != nil {
		t.Fatal(err)
	}
	if _, err = p.Execute(t.Context(), in.Append(nil)); !errors.Is(err, zkvm.ErrCrashed) {
		t.Errorf("it ended with %v", err)
	}
	lines := strings.Fields(string(must(os.ReadFile(notes))))
	if got := must(strconv.Atoi(lines[len(lines)-1])); lines[0] != "1000" || got > 64+256 {
		t.Errorf("oom_score_adj %s, %d MiB", lines[0], got)
	}
}

// A crash of one process is not the end: the next execution has a new one.
func TestProcessThatWasKilledIsReplaced(t *testing.T) {
	l, n := sample(t)
	in := inputOf(t, l, n)
	p, err := processes(t, "serve", zkvm.Config{Concurrency: 1})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	for range 3 { // the slot is not taken, or the process is ended in the middle
		if _, err = p.Execute(ctx, in.Append(nil)); !errors.Is(err, context.Canceled) {
			t.Fatal(err)
		}
	}
	if _, err = p.Execute(t.Context(), in.Append(nil)); err != nil {
		t.Fatalf("afterwards: %v", err)
	}
}
