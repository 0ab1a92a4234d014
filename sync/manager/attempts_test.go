package manager

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

func batchKey(n byte) inputs.Key { return inputs.Key{Batch: uint64(n), HeaderHash: [32]byte{n}} }

// After a failed execution the replica backs off, longer each time, and then executes the batch alone. Errors that are not the
// batch's fault do not count.
func TestAFailedExecutionIsTriedLaterAndAlone(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := openAttempts("", slog.New(slog.DiscardHandler))
		fail := func(reason error) {
			t.Helper()
			end, err := a.begin(t.Context(), batchKey(1))
			if err != nil {
				t.Fatal(err)
			}
			end(reason)
		}
		fail(fmt.Errorf("stopped: %w", context.Canceled))
		for n := range 12 {
			fail(fmt.Errorf("executor: %w", zkvm.ErrMemory))
			pause := min(maxAttemptPause, firstAttemptPause<<n)
			time.Sleep(pause - time.Millisecond)
			if _, err := a.begin(t.Context(), batchKey(1)); !errors.Is(err, errBackingOff) {
				t.Fatalf("failure %d: %v", n+1, err)
			}
			time.Sleep(time.Millisecond)
		}
		endOther, err := a.begin(t.Context(), batchKey(2))
		if err != nil {
			t.Fatal(err)
		}
		began := make(chan time.Time)
		go func() {
			end, failed := a.begin(t.Context(), batchKey(1))
			if failed == nil {
				began <- time.Now()
				end(nil)
			}
		}()
		time.Sleep(time.Minute)
		ended := time.Now()
		endOther(nil)
		if at := <-began; at.Before(ended) {
			t.Error("the batch was not executed alone")
		}
		synctest.Wait()
		if len(a.list) > 0 {
			t.Errorf("left: %+v", a.list)
		}
	})
}

// A replica that ended during an execution knows it after the restart, until the batch is executed or gone.
func TestAReplicaRemembersTheExecutionThatEndedIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "executions.json")
	log := slog.New(slog.DiscardHandler)
	for restart := range 3 {
		a := openAttempts(path, log)
		if restart > 0 {
			if _, err := a.begin(t.Context(), batchKey(1)); !errors.Is(err, errBackingOff) {
				t.Fatalf("restart %d: %v", restart, err)
			}
			a.list[0].LastMs = 0 // the pause has passed
		}
		if _, err := a.begin(t.Context(), batchKey(1)); err != nil { // and the process ends here
			t.Fatal(err)
		}
	}
	o, m := newFakeReplica(t)
	o.sealedTo(1)
	m.Executions.attempts = openAttempts(path, log)
	if n, failures := m.Executions.Failing(); n != 1 || failures != 3 {
		t.Errorf("batch %d failed %d times", n, failures)
	}
	if err := o.cursor.Apply(cursor.Executed{Batch: 1, Sealed: [32]byte{1}, Root: [32]byte{1}, HeaderHash: [32]byte{1}, Node: "b"}, cursor.Context{}); err != nil {
		t.Fatal(err)
	}
	if n, failures := m.Executions.Failing(); n != 0 || failures != 0 {
		t.Errorf("batch %d, which is executed, failed %d times", n, failures)
	}
}
