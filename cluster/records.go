package cluster

import (
	"context"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// A follower syncs one request at a time. If a record of the leader's duties went to Raft on its own, an order that
// came right after it would wait for two syncs. So while orders flow, a record waits for the next entry of the group
// commit, and the dispatcher hands both over back to back. Raft appends the entries that it finds waiting together, so
// they share the sync on every replica. Raft's main goroutine may run between the two; that costs a sync, and no more.
//
// An entry takes one record with it, because Raft would find no third one waiting.

// maxRecordWait bounds how long a record waits for an entry.
const maxRecordWait = 50 * time.Millisecond

// isRecord reports whether a command is routine work of the duties: a cut, a seal, a root or evidence. The others are
// urgent, like a halt, or a client waits for them.
func isRecord(t command.Type, body []byte) bool {
	return t == command.TypeCut || t == command.TypeSeal || t == command.TypeCursor && !cursor.IsHalting(body)
}

// record is a frame that waits for an entry.
type record struct {
	frame  []byte
	future chan raft.ApplyFuture // the dispatcher that takes the record sends exactly one
}

// recordQueue passes records to the dispatcher, in order of arrival.
type recordQueue struct {
	raft    *consensus
	gap     time.Duration // Config.EntryGap
	waiting chan record   // unbuffered, so a record that stops waiting was not taken
	last    atomic.Pointer[time.Time]
}

// join waits for the next entry, and returns the record's future. latency is that of recent entries. The future is nil
// if the record must go on its own, because no entry came within a few commits.
func (q *recordQueue) join(ctx context.Context, frame []byte, latency time.Duration) (raft.ApplyFuture, error) {
	patience := min(4*(latency+q.gap), maxRecordWait)
	if q.sinceEntry() > patience {
		return nil, nil
	}
	r := record{frame: frame, future: make(chan raft.ApplyFuture, 1)}
	select {
	case q.waiting <- r:
	case <-time.After(patience):
		return nil, nil
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: %w", ErrNotApplied, context.Cause(ctx))
	}
	select {
	case future := <-r.future:
		return future, nil
	case <-ctx.Done():
		return nil, &UnknownOutcomeError{Cause: context.Cause(ctx)}
	}
}

// applyEntry hands an entry of the group commit to Raft, with the record that has waited longest.
func (q *recordQueue) applyEntry(frame []byte) raft.ApplyFuture {
	q.last.Store(new(time.Now()))
	select {
	case r := <-q.waiting:
		entry := q.raft.Apply(frame, enqueueTimeout)
		r.future <- q.raft.Apply(r.frame, enqueueTimeout)
		return entry
	default:
		return q.raft.Apply(frame, enqueueTimeout)
	}
}

// sinceEntry returns the time since the last entry was handed over.
func (q *recordQueue) sinceEntry() time.Duration {
	if last := q.last.Load(); last != nil {
		return time.Since(*last)
	}
	return math.MaxInt64
}
