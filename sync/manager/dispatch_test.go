package manager

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// fakePeers are the other replicas of a leader that executes nothing itself.
type fakePeers struct {
	*fakeReplica
	began     time.Time
	reachable func(after time.Duration) []string
	answers   map[string]func(ctx context.Context) error // nil: a statement

	mu    sync.Mutex // guards asked
	asked []string
}

func (o *fakePeers) Reachable() []string { return o.reachable(time.Since(o.began)) }

func (o *fakePeers) Execute(ctx context.Context, node string, n uint64, sealed [32]byte) (cluster.Execution, error) {
	o.mu.Lock()
	o.asked = append(o.asked, node)
	o.mu.Unlock()
	return cluster.Execution{Node: node, Batch: n, Sealed: sealed}, o.answers[node](ctx)
}

func newFakePeers(t *testing.T, answers map[string]func(ctx context.Context) error) (*fakePeers, *dispatcher) {
	t.Helper()
	a, m := newFakeReplica(t)
	a.sealedTo(1)
	o := &fakePeers{fakeReplica: a, began: time.Now(), answers: answers}
	m.parts.Cluster, m.parts.Machine = o, o
	m.config.NodeID, m.config.ExecutorPaused = "self", true
	return o, newDispatcher(m.Executions, &m.late)
}

func neverAnswers(ctx context.Context) error {
	<-ctx.Done()
	return ctx.Err()
}

// The leader waits for an unreachable replica until executionPatience has passed, and for a slow one until the time limit. It
// ends the execution before it asks the next replica. When no replica was fast enough, all get twice the time.
func TestOneReplicaAtATimeExecutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		executing := 0
		takes := func(long time.Duration) func(context.Context) error {
			return func(ctx context.Context) error {
				if executing++; executing > 1 {
					t.Errorf("%d replicas execute the batch", executing)
				}
				defer func() { executing-- }()
				select {
				case <-ctx.Done():
					return ctx.Err()
				case <-time.After(long):
					return nil
				}
			}
		}
		const long = 9 * executionPatience
		o, m := newFakePeers(t, map[string]func(context.Context) error{"a": takes(long), "b": neverAnswers, "c": takes(long)})
		o.reachable = func(after time.Duration) []string {
			if after > 0 {
				return []string{"a", "c"}
			}
			return []string{"a", "b", "c"}
		}
		_, err := m.askExecution(t.Context(), 1, [32]byte{1}, 0)
		if took := time.Since(o.began); !errors.Is(err, context.DeadlineExceeded) || took != (1+2*firstLimitFactor)*executionPatience {
			t.Errorf("after %v: %v", took, err)
		}
		o.began = time.Now()
		stated, err := m.askExecution(t.Context(), 1, [32]byte{1}, 1)
		if took := time.Since(o.began); err != nil || stated.Node == "b" || took != executionPatience+long {
			t.Errorf("%+v after %v: %v", stated, took, err)
		}
	})
}

// If no replica gives a statement, the leader asks each once, and the step fails with all their errors.
func TestAnExecutionThatNobodyGivesFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		refused := errors.New("refused")
		o, m := newFakePeers(t, map[string]func(context.Context) error{
			"a": neverAnswers, "b": func(context.Context) error { return refused },
		})
		o.reachable = func(time.Duration) []string { return []string{"a", "b"} }
		_, err := m.askExecution(t.Context(), 1, [32]byte{1}, 0)
		if !errors.Is(err, refused) || !errors.Is(err, errPaused) || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("failed with %v", err)
		}
		if took := time.Since(o.began); len(o.asked) != 2 || took != firstLimitFactor*executionPatience {
			t.Errorf("asked %v in %v", o.asked, took)
		}
	})
}

// If a rollback removes a batch while a silent replica executes it, the batch that takes its number does not wait.
func TestNobodyWaitsForARemovedBatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		o, m := newFakePeers(t, map[string]func(context.Context) error{"a": neverAnswers})
		o.reachable = func(after time.Duration) []string {
			if after > 0 {
				o.cursor = cursor.New()
			}
			return []string{"a"}
		}
		record, _ := o.Cursor().Batch(1)
		if err := m.executeBatch(t.Context(), record, 0); err != nil {
			t.Error(err)
		}
		if took := time.Since(o.began); o.events != 0 || took > 2*executionPatience {
			t.Errorf("%d events after %v", o.events, took)
		}
	})
}
