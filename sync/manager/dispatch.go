package manager

// What must hold here: a batch counts as executed only by a statement that names its header's hash. If a replica states a result
// that differs, the batch is executed once more before anchoring halts, by another replica if there is one.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// dispatcher is the execute duty of one leadership: it has replicas execute the sealed batches.
type dispatcher struct {
	*replica
	own  *Executions
	late *sync.Map // when a replica was last silent or too slow, by its id; it outlasts the leadership

	// Of the duty's goroutine alone; a job only sends its end.
	running map[uint64]bool
	slow    map[uint64]int // how often no replica gave a statement because one took too long, in a row
	ended   chan executionEnd
	jobs    sync.WaitGroup
}

type executionEnd struct {
	batch uint64
	err   error
}

func newDispatcher(own *Executions, late *sync.Map) *dispatcher {
	return &dispatcher{
		replica: own.replica, own: own, late: late,
		running: map[uint64]bool{}, slow: map[uint64]int{}, ended: make(chan executionEnd, maxExecutions),
	}
}

// step begins the execution of the next batches, and takes note of those that have ended.
func (x *dispatcher) step(ctx context.Context) (progress bool, err error) {
	for len(x.ended) > 0 {
		end := <-x.ended
		delete(x.running, end.batch)
		progress = true
		if end.err == nil {
			delete(x.slow, end.batch)
			continue
		}
		if errors.Is(end.err, context.DeadlineExceeded) {
			x.slow[end.batch]++
		}
		err = errors.Join(err, fmt.Errorf("execute batch %d: %w", end.batch, end.err))
	}
	cur := x.parts.Machine.Cursor()
	heads := cur.Heads()
	for n := heads.Executed + 1; n <= min(heads.Sealed, heads.Executed+window) && len(x.running) < maxExecutions; n++ {
		record, ok := cur.Batch(n)
		if !ok || record.Execution != nil || x.running[n] || givenUp(cur, record) {
			continue
		}
		x.running[n] = true
		slow := x.slow[n]
		x.jobs.Go(func() { x.ended <- executionEnd{n, x.executeBatch(ctx, record, slow)} })
	}
	return progress && err == nil, err
}

// givenUp says whether a batch's second execution differed too. When an operator ends the halt, the batch is executed once more.
// A halt for a difference from L1 does not count, because its end may need that execution.
func givenUp(cur *cursor.Cursor, record cursor.Batch) bool {
	return len(record.Mismatches) > 1 && record.Execution == nil &&
		slices.ContainsFunc(cur.Halts(), func(h cursor.HaltRecord) bool {
			return h.Scope == command.ScopeAnchoring && h.Cause == cursor.NeedsOperator
		})
}

// wait returns when no job is left.
func (x *dispatcher) wait() { x.jobs.Wait() }

// executors returns the replicas that may execute batch n, in the order in which the leader asks them. The followers come first,
// in turn by the batch's number, because the leader has more to do. A replica that was late with an execution comes after those
// that were not. A replica that stated a different result for a nearby unfinalized batch comes last, so that batch is executed
// again elsewhere, if there is another replica.
func executors(self string, others []string, cur *cursor.Cursor, n uint64, late func(id string) bool) []string {
	others = slices.DeleteFunc(slices.Clone(others), func(id string) bool { return id == self || cur.Quarantined(id) })
	var order []string
	if len(others) > 0 {
		first := int(n % uint64(len(others)))
		order = append(slices.Clone(others[first:]), others[:first]...)
	}
	order = append(order, self)
	suspects := map[string]int{}
	for i := max(cur.Heads().Finalized, n-min(n, window)) + 1; i <= min(cur.Heads().Sealed, n+window); i++ {
		record, _ := cur.Batch(i)
		for _, wrong := range record.Mismatches {
			suspects[wrong.Node] = max(suspects[wrong.Node], 1)
			if i == n {
				suspects[wrong.Node] = 2
			}
		}
	}
	rank := func(id string) int {
		if late(id) {
			return 2*suspects[id] + 1
		}
		return 2 * suspects[id]
	}
	slices.SortStableFunc(order, func(a, b string) int { return cmp.Compare(rank(a), rank(b)) })
	return order
}

// executeBatch has a batch executed and records the statement. slow is how often that took too long before.
func (x *dispatcher) executeBatch(ctx context.Context, record cursor.Batch, slow int) error {
	stated, err := x.askExecution(ctx, record.Number, record.HeaderHash, slow)
	if errors.Is(err, errNotNeeded) {
		return nil
	}
	if err != nil {
		return err
	}
	differs := stated.Detail != "" || stated.Root != record.Root || stated.HeaderHash != record.HeaderHash
	if differs {
		x.log.ErrorContext(ctx, "the zkVM result of a replica differs from the sealed batch", slog.Uint64("batch", record.Number),
			slog.String("replica", stated.Node), slog.String("detail", stated.Detail))
	}
	h := halting(command.ScopeAnchoring, cursor.HaltExecution,
		fmt.Sprintf("batch %d: the zkVM on %q states another result again: %s", record.Number, stated.Node, stated.Detail))
	h.Batch = record.Number
	if differs && len(record.Mismatches) > 0 { // the cursor itself halts for this statement
		if err = x.proposeHalts(ctx, x.parts.Machine.Cursor().SharedCauses(h)); err != nil {
			return err
		}
	}
	err = x.record(ctx, cursor.Executed{
		Batch: stated.Batch, Sealed: stated.Sealed, Root: stated.Root, HeaderHash: stated.HeaderHash,
		JournalHash: stated.JournalHash, Node: stated.Node, Detail: stated.Detail,
	})
	if err != nil || !differs || len(record.Mismatches) < 2 {
		return err
	}
	return x.halt(ctx, h) // the cursor ignores a repeated statement while anchoring is halted for any cause
}
