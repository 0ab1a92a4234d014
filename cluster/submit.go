package cluster

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/holdfast-rollup/holdfast/cluster/internal/diskwatch"
	"github.com/holdfast-rollup/holdfast/cluster/internal/logclock"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// Group commit: one dispatcher (committer.run) takes the waiting calls, in order of arrival, and hands them to Raft as
// one entry. The entries that arrive during a sync share the next one, on the leader and on followers. Several entries
// are in flight at once; none is handed over out of order. A second goroutine (committer.settle) waits for the result
// of each entry, and gives its calls their receipts.
//
// However small it is, an entry costs every replica CPU time, and on an idle disk a sync. So a group waits until EntryGap has passed
// since the entry before. It goes earlier if it fills an entry. It also goes earlier if no entry is in flight and as
// many callers wait as were in the largest recent group: more callers are unlikely to come. Thus a single caller never
// waits, callers that wait for each other's answers go together as soon as they are complete, and calls that come at
// their own times share the cost of an entry. (PostgreSQL's commit_delay does this above a fixed number of
// commit_siblings.)
//
// A large group means that CPU time is the limit. So unless it fills an entry, it also waits until none is in flight: a
// follower would not get it before that anyway. Replicas that fall behind thus get fewer and larger entries, and catch
// up.
//
// Every admitted call gets exactly one outcome. A call that has not been handed
// to Raft can still be withdrawn, and then is definitely not applied.

// Outcome is the result of one call.
type Outcome struct {
	Receipts []session.Receipt // one per submission, in order
	Position fsm.Position
	Err      error // nil, or of the kinds in the package comment
}

// States of a call. The goroutine that moves a call away from queued owes it an outcome.
const (
	callQueued int32 = iota
	callTaken
)

type call struct {
	ctx   context.Context //nolint:containedctx // the caller's, looked at when the call is taken from the queue
	subs  []command.Submission
	acks  []command.Ack
	state atomic.Int32
	done  func(Outcome)
}

// callers returns for how many callers a call stands: one for each session in it.
func (c *call) callers() int {
	n := 1
	for i := 1; i < len(c.subs); i++ {
		if c.subs[i].Session != c.subs[i-1].Session {
			n++
		}
	}
	return n
}

// claim takes a call that is still queued. If it reports true, the caller must finish the call.
func (c *call) claim() bool { return c.state.CompareAndSwap(callQueued, callTaken) }

// committer is the group commit of one node.
type committer struct {
	cfg      *Config
	raft     *consensus
	machine  Machine
	writes   *writeGate
	proposer *proposer
	intake   *intake
	guard    atomic.Pointer[func() string] // see GuardIntake
	limit    backlogLimit
	clock    *logclock.Clock
	disk     *diskwatch.Watch
	tasks    *task.Group

	mu         sync.Mutex // guards the fields up to closed; nothing blocks under it
	queue      []*call
	spare      []*call // an empty queue's memory
	queued     int     // submissions and acks in queue
	callers    int     // of queue
	usual      float64 // callers of the largest recent group
	closed     bool    // nothing is queued any more
	wake       chan struct{}
	grown      chan struct{}      // the group in the queue may be ready
	admitted   atomic.Int64       // submissions without an outcome
	handedOver chan *pendingEntry // handed over, in order

	// Dispatcher only: working memory.
	entry   command.Entry
	encoder batch.Encoder
}

// pendingEntry is one entry on its way through Raft.
type pendingEntry struct {
	group  []*call
	future raft.ApplyFuture
	start  time.Time
}

// usualDecay is the factor by which a smaller group reduces the usual size. When calls come at their own times, groups
// differ by chance. If a smaller group replaced the usual size at once, the usual size would be that of the smallest
// groups.
const usualDecay = 63. / 64

// largeGroup is the number of submissions and acks from which a group waits for the entries in flight.
const largeGroup = 256

// maxPendingEntries bounds the entries in flight. Raft takes them from its channel one by one.
const maxPendingEntries = 256

// Submit hands transitions to the state machine, together in one entry and in
// order. It returns one receipt per submission.
func (n *Node) Submit(ctx context.Context, subs []command.Submission, acks []command.Ack) ([]session.Receipt, fsm.Position, error) {
	out := make(chan Outcome, 1)
	c := &call{ctx: ctx, subs: subs, acks: acks, done: func(o Outcome) { out <- o }}
	if err := n.commits.submit(c); err != nil {
		return nil, fsm.Position{}, err
	}
	var o Outcome
	select {
	case o = <-out: // exactly one comes, at the latest when the node closes
	case <-ctx.Done():
		err := context.Cause(ctx)
		if c.claim() {
			n.commits.finish(c, Outcome{})
			return nil, fsm.Position{}, fmt.Errorf("%w: %w", ErrNotApplied, err)
		}
		return nil, fsm.Position{}, &UnknownOutcomeError{Cause: err}
	}
	return o.Receipts, o.Position, o.Err
}

// SubmitAsync is Submit for callers with many transitions in flight. A returned error is a refusal: nothing is applied
// and done is not called. Otherwise done is called exactly once, at the latest when the node closes; it must not block.
// If ctx is cancelled first, a call that is still queued is not applied, and one that is in flight continues. So a
// caller that must not wait longer has to watch ctx as well. Calls of one goroutine are applied in the order in which
// they were made, unless one of them fails. The slices belong to the node until done is called.
func (n *Node) SubmitAsync(ctx context.Context, subs []command.Submission, acks []command.Ack, done func(Outcome)) error {
	return n.commits.submit(&call{ctx: ctx, subs: subs, acks: acks, done: done})
}

// guardRetry is when a caller that the intake's guard has refused may try again.
const guardRetry = 100 * time.Millisecond

// GuardIntake has the leader call refusal before it admits transitions, and refuse them as overload while that returns
// a reason. Call it before the first Submit.
func (n *Node) GuardIntake(refusal func() string) { n.commits.guard.Store(&refusal) }

// BeganOnCopy reports whether the node has started on a data directory whose files are visibly copies.
func (n *Node) BeganOnCopy() bool { return n.gate.BeganOnCopy() }

// submit admits a call and queues it.
func (cm *committer) submit(c *call) error {
	if c.ctx.Err() != nil {
		return fmt.Errorf("%w: %w", ErrNotApplied, context.Cause(c.ctx))
	}
	if err := cm.admit(len(c.subs), len(c.acks)); err != nil {
		return err
	}
	return cm.enqueue(c)
}

// admit counts the submissions as admitted, or says why it refuses them.
func (cm *committer) admit(subs, acks int) error {
	if cm.tasks.Closing() {
		return ErrClosed
	}
	if subs+acks > cm.cfg.MaxEntryCount {
		return &TooLargeError{What: "transitions", Size: subs + acks, Limit: cm.cfg.MaxEntryCount}
	}
	if !cm.writes.accepting() {
		return cm.writes.NotLeader()
	}
	if guard := cm.guard.Load(); guard != nil && subs > 0 {
		if why := (*guard)(); why != "" {
			return &OverloadError{RetryAfter: guardRetry, Reason: why}
		}
	}
	if why := cm.disk.Refusal(); why != "" {
		return newDiskError(cm.cfg.NodeID, why)
	}
	if err := cm.limit.admit(cm.machine, subs); err != nil {
		return err
	}
	if lag := cm.lag(); lag > maxLag {
		return &OverloadError{RetryAfter: cm.proposer.retryAfter(), Reason: "the state machine lags behind the log"}
	}
	if cm.admitted.Add(int64(subs)) > int64(cm.cfg.MaxInFlight) {
		cm.admitted.Add(-int64(subs))
		return &OverloadError{RetryAfter: cm.proposer.retryAfter(), Reason: "too many transitions in flight"}
	}
	if err := cm.intake.admit(backlogOf(cm.machine.Cursor()), subs, time.Now()); err != nil {
		cm.admitted.Add(-int64(subs))
		return err
	}
	return nil
}

// lag returns how many entries are committed and not applied here.
func (cm *committer) lag() uint64 {
	commit, applied := cm.raft.CommitIndex(), cm.machine.AppliedIndex()
	return commit - min(commit, applied)
}

func (cm *committer) enqueue(c *call) error {
	size, callers := len(c.subs)+len(c.acks), c.callers()
	cm.mu.Lock()
	if cm.closed {
		cm.mu.Unlock()
		cm.admitted.Add(-int64(len(c.subs)))
		return ErrClosed
	}
	first := len(cm.queue) == 0
	cm.queue = append(cm.queue, c)
	cm.queued, cm.callers = cm.queued+size, cm.callers+callers
	grown := cm.queued >= cm.cfg.MaxEntryCount || float64(cm.callers) >= cm.usual
	cm.mu.Unlock()
	if first {
		task.Signal(cm.wake)
	}
	if grown {
		task.Signal(cm.grown)
	}
	return nil
}

// finish gives a claimed call its outcome.
func (cm *committer) finish(c *call, o Outcome) {
	cm.admitted.Add(-int64(len(c.subs)))
	c.done(o)
}

// run dispatches calls until the node closes, then refuses those that are left.
func (cm *committer) run() {
	defer close(cm.handedOver)
	for {
		select {
		case <-cm.wake:
		case <-cm.tasks.Done():
			cm.refuse(ErrClosed)
			return
		}
		for cm.gather() {
			for _, group := range cm.take() {
				cm.dispatch(group)
			}
		}
	}
}

// gather waits for a group to grow, and reports whether there is a call to take.
func (cm *committer) gather() bool {
	cm.mu.Lock()
	calls := len(cm.queue)
	cm.mu.Unlock()
	if calls == 0 {
		return false
	}
	wait := cm.cfg.EntryGap - cm.proposer.records.sinceEntry()
	var gap <-chan time.Time
	for !cm.ready(wait <= 0) {
		if gap == nil && wait > 0 {
			gap = time.After(wait)
		}
		select {
		case <-gap:
			wait = 0
		case <-cm.grown:
		case <-cm.tasks.Done():
			return true
		}
	}
	return true
}

// ready reports whether the group in the queue has no reason to wait.
func (cm *committer) ready(gapOver bool) bool {
	cm.mu.Lock()
	defer cm.mu.Unlock()
	switch {
	case cm.queued >= cm.cfg.MaxEntryCount:
		return true
	case cm.writes.pending.Load() == 0:
		return gapOver || float64(cm.callers) >= cm.usual
	default:
		return gapOver && cm.queued < largeGroup
	}
}

// releaseLarge wakes the dispatcher if a large group has waited for the entries in flight.
func (cm *committer) releaseLarge() {
	cm.mu.Lock()
	large := cm.queued >= largeGroup
	cm.mu.Unlock()
	if large {
		task.Signal(cm.grown)
	}
}

// take empties the queue, in groups of at most one entry's count.
func (cm *committer) take() [][]*call {
	cm.mu.Lock()
	calls := cm.queue
	cm.usual = max(float64(cm.callers), cm.usual*usualDecay)
	cm.queue, cm.spare, cm.queued, cm.callers = cm.spare[:0], nil, 0, 0
	cm.mu.Unlock()
	var groups [][]*call
	var group []*call
	count := 0
	for _, c := range calls {
		if !c.claim() {
			continue // withdrawn
		}
		if c.ctx.Err() != nil {
			cm.finish(c, Outcome{Err: fmt.Errorf("%w: %w", ErrNotApplied, context.Cause(c.ctx))})
			continue
		}
		size := len(c.subs) + len(c.acks)
		if count+size > cm.cfg.MaxEntryCount && count > 0 {
			groups = append(groups, group)
			group, count = nil, 0
		}
		if group == nil {
			group = make([]*call, 0, len(calls))
		}
		group = append(group, c)
		count += size
	}
	if len(group) > 0 {
		groups = append(groups, group)
	}
	clear(calls)
	cm.mu.Lock()
	cm.spare = calls[:0]
	cm.mu.Unlock()
	return groups
}

// dispatch encodes one group, in halves if it is too large, and hands it over.
func (cm *committer) dispatch(group []*call) {
	frame := cm.encode(group)
	if len(frame) > cm.cfg.MaxEntryBytes {
		if len(group) == 1 {
			cm.finishAll(group, &TooLargeError{What: "bytes", Size: len(frame), Limit: cm.cfg.MaxEntryBytes})
			return
		}
		cm.dispatch(group[:len(group)/2])
		cm.dispatch(group[len(group)/2:])
		return
	}
	if err := cm.writes.enter(); err != nil {
		cm.finishAll(group, err)
		return
	}
	f := &pendingEntry{group: group, start: time.Now()}
	f.future = cm.proposer.records.applyEntry(frame)
	cm.handedOver <- f // settle takes it in any case
}

// encode makes the frame of a group. Its memory is not reused, because Raft and its log cache keep it.
func (cm *committer) encode(group []*call) []byte {
	e := &cm.entry
	e.Submissions, e.Acks = e.Submissions[:0], e.Acks[:0]
	for _, c := range group {
		e.Submissions = append(e.Submissions, c.subs...)
		e.Acks = append(e.Acks, c.acks...)
	}
	e.TimeMs = cm.clock.NowMs()
	claimed, keyed := false, false
	for i := range e.Submissions {
		claimed, keyed = claimed || e.Submissions[i].Claim.Stated(), keyed || e.Submissions[i].Key.Stated()
	}
	const head, row, claim, key = 128, 24, 18, 26 // bytes, about the size of an entry
	begin := func(t command.Type, extra int) []byte {
		return command.EncodeFrame(make([]byte, 0, head+(row+extra)*len(e.Submissions)), t, nil)
	}
	switch {
	case keyed:
		frame := command.AppendKeys(begin(command.TypeKeyedEntry, key), e.Submissions)
		return cm.encoder.Entry(command.AppendClaims(frame, e.Submissions), e)
	case claimed:
		return cm.encoder.Entry(command.AppendClaims(begin(command.TypeClaimedEntry, claim), e.Submissions), e)
	}
	return cm.encoder.Entry(begin(command.TypeEntry, 0), e)
}

// settle gives the entries in flight their outcomes, in order. Raft answers them in that order too.
func (cm *committer) settle() {
	for f := range cm.handedOver {
		result, err := cm.proposer.awaitResult(context.Background(), f.future)
		cm.writes.leave()
		cm.releaseLarge()
		cm.proposer.observe(time.Since(f.start))
		cm.distribute(f.group, result, err)
	}
}

// distribute gives each call of a group its part of the result.
func (cm *committer) distribute(group []*call, result *fsm.Result, err error) {
	total := 0
	for _, c := range group {
		total += len(c.subs)
	}
	if err == nil && result.Err != nil {
		err = &UnknownOutcomeError{Cause: result.Err}
	}
	if err == nil && len(result.Receipts) != total {
		err = &UnknownOutcomeError{Cause: fmt.Errorf("cluster: %d receipts for %d submissions", len(result.Receipts), total)}
	}
	if err != nil {
		cm.finishAll(group, err)
		return
	}
	rest := result.Receipts
	for _, c := range group {
		k := len(c.subs)
		cm.finish(c, Outcome{Receipts: rest[:k:k], Position: result.Position})
		rest = rest[k:]
	}
}

func (cm *committer) finishAll(group []*call, err error) {
	for _, c := range group {
		cm.finish(c, Outcome{Err: err})
	}
}

// refuse ends all calls that were not handed over, and takes no others.
func (cm *committer) refuse(err error) {
	cm.mu.Lock()
	rest := cm.queue
	cm.queue, cm.queued, cm.closed = nil, 0, true
	cm.mu.Unlock()
	for _, c := range rest {
		if c.claim() {
			cm.finish(c, Outcome{Err: err})
		}
	}
}
