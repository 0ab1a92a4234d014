package server

import (
	"context"
	"net/http"
	"net/http/httptest"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
)

// watchFor adds a fill every 10 ms, which each caller watches with so many streams. It returns each caller's longest delay.
func watchFor(t *testing.T, streams map[string]int) map[string]time.Duration {
	t.Helper()
	const fills, every = 100, 10 * time.Millisecond
	latest := map[string]time.Duration{}
	synctest.Test(t, func(t *testing.T) {
		var mu sync.Mutex
		var missing atomic.Int64
		log, shared, start := newFillLog(fills), newPacer(1, 0.25), time.Now()
		for who, n := range streams {
			missing.Add(int64(n * fills))
			for range n {
				go func() {
					w := &watcher{pacer: shared, who: who}
					ctx := context.WithValue(t.Context(), watcherKey{}, w)
					_ = log.watch(ctx, nil, 0, mark{}, func(f *markedFill) error {
						err := w.send(ctx, 100)
						missing.Add(-1)
						mu.Lock()
						defer mu.Unlock()
						latest[who] = max(latest[who], time.Since(start)-time.Duration(f.index)*every)
						return err
					})
				}()
			}
		}
		for i := range uint64(fills) {
			time.Sleep(every)
			log.add(fsm.Fills{Index: i + 1, Fills: make([]state.Fill, 1)})
		}
		if time.Sleep(time.Minute); missing.Load() != 0 {
			t.Errorf("%d fills did not arrive", missing.Load())
		}
	})
	return latest
}

// A few watchers never wait. A caller with many watchers waits for its share, and delays no other caller.
func TestWatchersShareTheProcessor(t *testing.T) {
	if late := watchFor(t, map[string]int{"few": 8}); late["few"] != 0 {
		t.Errorf("eight watchers are %v late", late["few"])
	}
	late := watchFor(t, map[string]int{"crowd": 1000, "one": 1})
	if round := 4 * 1000 * writeCost; late["crowd"] < round || late["crowd"] > 16*round || late["one"] > late["crowd"]/3 {
		t.Errorf("late: %v; the crowd's writes take %v at its share", late, round)
	}
}

// Slow readers leave the state machine its part of the time.
func TestReadersLeaveTheLockFree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := &stateReader{machine: fsm.New(fsm.Config{NodeID: "n1"}), open: newPacer(2, readShare)}
		const reads, each = 200, time.Millisecond
		var wg sync.WaitGroup
		start := time.Now()
		for range reads {
			wg.Go(func() {
				if err := s.readLocked(t.Context(), func(*fsm.Reader) error { time.Sleep(each); return nil }); err != nil {
					t.Error(err)
				}
			})
		}
		wg.Wait()
		if part := float64(reads*each) / float64(time.Since(start)); part > 1.1*readShare || part < readShare/2 {
			t.Errorf("readers had the lock for %.2f of the time, want %.2f", part, readShare)
		}
	})
}

// tryScrapes reports whether n scrapes take a second or longer.
func tryScrapes(t *testing.T, n int) (answer string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		metrics, start := (&Server{scrapes: newPacer(1, 1)}).LimitScrapes(http.NotFoundHandler()), time.Now()
		for range n {
			metrics.ServeHTTP(httptest.NewRecorder(), httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/", http.NoBody))
		}
		answer = answerIf("waits", errorIf(time.Since(start) >= time.Second))
	})
	return answer
}

// Long requests wait for their share, even those that are refused. Usual ones never wait.
func TestLongRequestsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, start := &Server{longRequests: newPacer(1, bulkShare)}, time.Now()
		for _, size := range []int{1e6, 1e6, 1e6, receiveWindow} {
			if got := reason(s.decode(t.Context(), "", &pb.HaltRequest{}, receiverOf(t, &pb.HaltRequest{}, size))); got != "INVALID" {
				t.Errorf("%d bytes: %q", size, got)
			}
		}
		if took := time.Since(start); took != 64*time.Millisecond {
			t.Errorf("the requests took %v, want the share of the first two", took)
		}
	})
}
