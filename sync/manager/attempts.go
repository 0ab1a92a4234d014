package manager

// What must hold here: a batch that this replica could not execute is executed here again only after a pause that
// doubles, and then alone. The record outlives the process, so a replica does not repeat an execution that ended its
// process right after the restart.

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/zkvm"
	"github.com/holdfast-rollup/holdfast/sync/zkvm/inputs"
)

const (
	firstAttemptPause = 5 * time.Second
	maxAttemptPause   = 10 * time.Minute
)

var errBackingOff = errors.New("manager: this replica could not execute the batch and tries it again later")

// attempt is a batch that is being executed here, or could not be.
type attempt struct {
	Batch    uint64 `json:"batch"`
	Header   string `json:"header"`
	Running  bool   `json:"running,omitempty"`
	Failures int    `json:"failures,omitempty"` // in a row
	LastMs   int64  `json:"last_ms"`
	Reason   string `json:"reason,omitempty"`
}

func (a *attempt) is(k inputs.Key) bool {
	return a.Batch == k.Batch && a.Header == hex.EncodeToString(k.HeaderHash[:])
}

// next is when the batch may be executed again.
func (a *attempt) next() time.Time {
	if a.Failures == 0 {
		return time.Time{}
	}
	return time.UnixMilli(a.LastMs).Add(min(maxAttemptPause, firstAttemptPause<<min(a.Failures-1, 16)))
}

// attempts records the executions that run or failed on this replica.
type attempts struct {
	path string // "": they are not written down
	log  *slog.Logger
	room *semaphore.Weighted // an execution takes one of maxExecutions, one that failed before takes all

	mu   sync.Mutex // guards list and the file
	list []attempt
}

// openAttempts reads the record that the previous process left. An execution that was running then ended with that
// process, and counts as failed.
func openAttempts(path string, log *slog.Logger) *attempts {
	a := &attempts{path: path, log: log, room: semaphore.NewWeighted(maxExecutions)}
	if path == "" {
		return a
	}
	b, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(b, &a.list)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log.Warn("record of executions cannot be read and begins anew", slog.String("path", path), slog.Any("error", err))
		a.list = nil
	}
	for i := range a.list {
		if t := &a.list[i]; t.Running {
			t.Running, t.Failures, t.Reason = false, t.Failures+1, "the replica ended during the execution"
		}
	}
	return a
}

// begin waits for room to execute a batch and notes that it is being executed. end must be called with the outcome.
func (a *attempts) begin(ctx context.Context, k inputs.Key) (end func(err error), err error) {
	a.mu.Lock()
	failed := a.find(k)
	a.mu.Unlock()
	// A failure that lies in the future shows that the clock was set back.
	if next, now := failed.next(), time.Now(); now.Before(next) && now.UnixMilli() >= failed.LastMs {
		return nil, fmt.Errorf("%w: batch %d, %d failures, the last: %s; next attempt at %s",
			errBackingOff, k.Batch, failed.Failures, failed.Reason, next.UTC().Format(time.RFC3339))
	}
	weight := int64(1)
	if failed.Failures > 0 {
		weight = maxExecutions
	}
	if err := a.room.Acquire(ctx, weight); err != nil {
		return nil, fmt.Errorf("wait to execute batch %d: %w", k.Batch, err)
	}
	failed.Running, failed.LastMs = true, time.Now().UnixMilli()
	a.put(k, &failed)
	return func(err error) {
		defer a.room.Release(weight)
		if err == nil {
			a.put(k, nil)
			return
		}
		failed.Running, failed.LastMs = false, time.Now().UnixMilli()
		if errors.Is(err, zkvm.ErrMemory) || errors.Is(err, zkvm.ErrCrashed) || errors.Is(err, zkvm.ErrInputTooLarge) {
			failed.Failures++
			failed.Reason = clip(err.Error(), cursor.MaxText)
		}
		a.put(k, &failed)
	}, nil
}

// find returns the record of a batch; mu is held.
func (a *attempts) find(k inputs.Key) attempt {
	if i := slices.IndexFunc(a.list, func(t attempt) bool { return t.is(k) }); i >= 0 {
		return a.list[i]
	}
	return attempt{Batch: k.Batch, Header: hex.EncodeToString(k.HeaderHash[:])}
}

// put replaces the record of a batch. It removes the record if t is nil, or neither runs nor has failed.
func (a *attempts) put(k inputs.Key, t *attempt) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.list = slices.DeleteFunc(a.list, func(t attempt) bool { return t.is(k) })
	if t != nil && (t.Running || t.Failures > 0) {
		a.list = append(a.list, *t)
	}
	if a.path == "" {
		return
	}
	b, err := json.Marshal(a.list)
	if err == nil {
		err = os.WriteFile(a.path, b, 0o600) // it has to outlive the process, not the machine
	}
	if err != nil {
		a.log.Warn("record of executions is not written", slog.String("path", a.path), slog.Any("error", err))
	}
}

// failing returns the batch that has failed most often here, of those that still wait for their execution.
func (a *attempts) failing(cur *cursor.Cursor) (worst attempt) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, t := range a.list {
		record, ok := cur.Batch(t.Batch)
		if waits := ok && record.Execution == nil && t.is(inputs.Key{Batch: t.Batch, HeaderHash: record.HeaderHash}); waits && t.Failures > worst.Failures {
			worst = t
		}
	}
	return worst
}

// Failing returns the batch whose execution has failed on this replica most often in a row, and how often; zero if
// none of the waiting batches has failed here.
func (e *Executions) Failing() (batch uint64, failures int) {
	worst := e.attempts.failing(e.parts.Machine.Cursor())
	return worst.Batch, worst.Failures
}
