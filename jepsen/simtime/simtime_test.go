package simtime

import (
	"context"
	crypto "crypto/rand"
	"crypto/tls"
	"fmt"
	"hash/fnv"
	"io"
	"iter"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"regexp"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestMain(m *testing.M) { Main(m, "TestAScheduleReplays", "TestOutcomesAreAdopted") }

// childVariable is set for the tests that other tests run as a process.
const childVariable = "SIMTIME_TEST_CHILD"

func needOverlay(t *testing.T) {
	t.Helper()
	if !Replays() {
		t.Skip("it needs the overlay, which `make test` uses where it applies")
	}
}

// Each source of nondeterminism has one result under one schedule, and another under the next.
func TestAScheduleReplays(t *testing.T) {
	needOverlay(t)
	t.Setenv(scheduleVariable, "")
	hashes := func(schedule uint64, env ...string) []string {
		out, err := Rerun(t, schedule, append(env, childVariable+"=1"), "-test.run=^TestSources$")
		found := regexp.MustCompile(`(?m)^source .*`).FindAllString(out, -1)
		if err != nil || len(found) != 10 {
			t.Fatalf("%d sources, %v:\n%s", len(found), err, out)
		}
		return found
	}
	first, again, other := hashes(1, "GOGC=400", "GOMAXPROCS=1"), hashes(1, "GOGC=50", "GOMAXPROCS=8"), hashes(2)
	for i := range first {
		if first[i] != again[i] || first[i] == other[i] {
			t.Errorf("%s; under the same schedule %s; under another %s", first[i], again[i], other[i])
		}
	}
}

var garbage []byte

// provoke runs step in many goroutines, and prints the hash of what they note, with its order and times.
func provoke(name string, goroutines int, step func(note func(...any))) {
	var mu sync.Mutex
	var all sync.WaitGroup
	sum := fnv.New64()
	for id := range goroutines {
		note := func(what ...any) {
			mu.Lock()
			defer mu.Unlock()
			_, _ = fmt.Fprint(sum, id, time.Now().UnixNano(), what)
		}
		all.Go(func() {
			for range 10 {
				step(note)
			}
		})
	}
	all.Wait()
	fmt.Printf("source %s=%x\n", name, sum.Sum64())
}

func TestSources(t *testing.T) {
	if os.Getenv(childVariable) == "" {
		t.Skip("TestAScheduleReplays runs it")
	}
	provoke("random", 2, func(note func(...any)) { note(rand.Int(), crypto.Text(), os.Getpid()) })
	provoke("timers", 400, func(note func(...any)) { time.Sleep(time.Second); note() })
	provoke("select", 40, func(note func(...any)) {
		first := time.After(time.Second)
		garbage = make([]byte, 100_000)
		runtime.Gosched()
		select {
		case <-first:
			note()
		case <-time.After(time.Second):
		}
	})
	var contended sync.Mutex
	pool := sync.Pool{New: func() any { return new(int) }}
	provoke("collector", 8, func(note func(...any)) {
		contended.Lock()
		defer contended.Unlock()
		for range 1000 {
			garbage = make([]byte, 1000)
		}
		runtime.Gosched()
		switch rand.N(8) {
		case 0:
			runtime.GC()
		case 1:
			uses := pool.Get().(*int)
			*uses++
			note(*uses)
			pool.Put(uses)
		}
	})
	dir := t.TempDir()
	provoke("threads", 4, func(note func(...any)) {
		done := make(chan error)
		go func() { runtime.LockOSThread(); done <- os.WriteFile(dir+"/file", nil, 0o600) }()
		note(<-done)
	})
	provoke("maps", 4, func(note func(...any)) {
		m := map[*int]int{}
		for i := range 50 {
			m[new(int)] = i
		}
		next, stop := iter.Pull(maps.Values(m))
		defer stop()
		note(next())
	})
	provoke("contexts", 4, func(note func(...any)) {
		ctx, cancel := context.WithCancel(t.Context())
		for i := range 30 {
			context.AfterFunc(ctx, func() { note(i) })
		}
		cancel()
		time.Sleep(time.Second)
	})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		_, _ = io.WriteString(w, q.RemoteAddr)
	}))
	defer server.Close()
	provoke("network", 4, func(note func(...any)) {
		answer, err := http.Get(server.URL)
		if err != nil {
			t.Error(err)
			return
		}
		note(io.ReadAll(answer.Body))
		_ = answer.Body.Close()
	})
	secure := httptest.NewTLSServer(http.NotFoundHandler())
	defer secure.Close()
	trusting, collects := secure.Client().Transport.(*http.Transport).TLSClientConfig, os.Getenv("GOGC") == "50"
	provoke("certificates", 1, func(note func(...any)) {
		conn, err := (&tls.Dialer{Config: trusting}).DialContext(t.Context(), "tcp", secure.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		note(conn.Close(), rand.Int())
		if time.Sleep(time.Second); collects {
			runtime.GC()
		}
	})
	synctest.Test(t, func(*testing.T) {
		provoke("nested", 8, func(note func(...any)) { time.Sleep(time.Second); note() })
	})
}

// The clock advances while a goroutine waits for a lock, and a sync takes time.
func TestClock(t *testing.T) {
	needOverlay(t)
	var mu sync.Mutex
	began := time.Now()
	mu.Lock()
	time.AfterFunc(time.Minute, mu.Unlock)
	mu.Lock()
	defer mu.Unlock()
	dir, err := os.Open(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = dir.Close() }()
	if err = dir.Sync(); err != nil || time.Since(began) != time.Minute+time.Millisecond {
		t.Errorf("it took %v, with the error %v", time.Since(began), err)
	}
}

// However a test's process ends, the test passes only if it passed there.
func TestOutcomesAreAdopted(t *testing.T) {
	needOverlay(t)
	for outcome, want := range map[string]string{
		"pass": "PASS", "skip": "SKIP", "fail": "FAIL", "panic": "FAIL", "exit": "FAIL", "hang": "FAIL", "leak": "FAIL",
	} {
		parent := exec.CommandContext(t.Context(), os.Args[0], "-test.v", "-test.run=^TestOutcome$")
		parent.Env = append(os.Environ(), childVariable+"="+outcome)
		out, err := parent.CombinedOutput()
		if !strings.Contains(string(out), "\n--- "+want+": TestOutcome ") || (err != nil) != (want == "FAIL") {
			t.Errorf("%s: want %s, got %v:\n%s", outcome, want, err, out)
		}
	}
}

func TestOutcome(t *testing.T) {
	switch os.Getenv(childVariable) {
	case "pass":
	case "fail":
		t.Run("subtest", func(t *testing.T) { t.Parallel(); t.Fail() })
	case "panic":
		panic("on purpose")
	case "exit":
		os.Exit(0)
	case "hang":
		select {}
	case "leak":
		synctest.Test(t, func(*testing.T) { go func() { select {} }() })
	default:
		t.Skip("TestOutcomesAreAdopted runs it")
	}
}
