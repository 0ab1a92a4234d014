package manager

// What must hold here: a process takes no order as leader before it has looked for a later part of its history, or
// has tried to for a few seconds. One that is known to run on a copy waits until the archive answers. If it finds a
// later part, it takes none until an operator has decided.
//
// Replicas that all come back from backups agree with each other, so Raft cannot tell that they are behind. The
// archive can: the last high-water mark is ahead of the state, which a mark of this history never is, unless the state
// was rolled back since. L1 can too, if it holds a batch above the newest one. Each replica looks once, when it starts,
// so a failover waits for nothing. After an operator's resume, the next mark supersedes the one that was ahead.
//
// While the archive is away, an unrecognized copy takes orders and may pass the mark. Its batches then contradict the
// mark, which a later leader can see unless they were rolled back (oldercopy). Until the marks are read it puts nothing into
// the archive, and so nothing on L1.

import (
	"context"
	"fmt"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/oldercopy"
)

const (
	// firstMarkTimeout and firstL1Timeout bound how long a cluster that starts waits for its archive and for L1.
	firstMarkTimeout = 3 * time.Second
	firstL1Timeout   = time.Second

	olderCopy = "the replicas run on older copies of their data"
)

// traces are the signs of how far the history had come.
type traces struct {
	mark    archive.Mark // the last one that a leader wrote
	markErr error
	l1Batch uint64 // the newest that L1 holds; 0 if it did not answer
}

// continuity checks that the state is the end of its history.
type continuity struct {
	*replica
	first    sync.Once
	patience time.Duration // of the first look
	found    atomic.Pointer[traces]
	stage    atomic.Uint32 // an oldercopy.Stage
	began    fsm.Status    // of the duties alone: the state when the leadership began
	askL1    func(context.Context) uint64
}

// newContinuity returns a check that has passed if this replica writes no marks.
func newContinuity(r *replica) *continuity {
	c := &continuity{replica: r, patience: firstMarkTimeout, askL1: r.newestOnL1}
	if !r.writesMarks() {
		c.enter(oldercopy.Confirmed)
	}
	return c
}

func (r *replica) writesMarks() bool {
	return r.config.L1 != nil && r.parts.Snapshots != nil && !r.config.SealOnly
}

func (c *continuity) enter(stage oldercopy.Stage) { c.stage.Store(uint32(stage)) }

func (c *continuity) confirmed() bool { return oldercopy.Stage(c.stage.Load()) == oldercopy.Confirmed }

// IntakeRefusal says why this leader must not take orders; empty if it may. It has the form that
// cluster.Node.GuardIntake wants. In the first seconds of a process it may wait for the archive and for L1.
func (m *Manager) IntakeRefusal() string {
	if m.successor != nil {
		if why := m.successor.refusal(); why != "" {
			return why
		}
	}
	c := m.continuity
	if c.confirmed() {
		return ""
	}
	return oldercopy.Refusal(c.gather(c.firstLook(context.Background())))
}

// prepare looks as soon as the lineage is known.
func (c *continuity) prepare(ctx context.Context) {
	for ; ctx.Err() == nil && !c.confirmed(); duty.Pause(ctx, watchInterval, nil) {
		if c.parts.Machine.Status().Lineage != ([16]byte{}) {
			c.firstLook(ctx)
			return
		}
	}
}

// firstLook returns the newest traces, after it has waited for the first ones.
func (c *continuity) firstLook(ctx context.Context) *traces {
	c.first.Do(func() {
		detached, found := context.WithoutCancel(ctx), &traces{}
		var l1 sync.WaitGroup
		l1.Go(func() { found.l1Batch = c.askL1(detached) })
		found.mark, found.markErr = c.lastMark(detached, c.patience)
		l1.Wait()
		c.found.Store(found)
	})
	return c.found.Load()
}

// lookAgain returns fresh traces, for a leader. L1's answer says something only about the state of its own time,
// because a reorg or a revert can take batches from both. So L1 is asked after the archive, which may take long, and
// its answer counts only if it is ahead of the state from before the question.
func (c *continuity) lookAgain(ctx context.Context) (*traces, error) {
	known := *c.found.Load()
	known.l1Batch = 0 // the stage or a halt keeps what it has shown
	c.found.Store(&known)
	found := &traces{}
	if found.mark, found.markErr = c.lastMark(ctx, markTimeout); found.markErr != nil {
		found.mark = known.mark
	}
	sealed := c.parts.Machine.Status().Batch
	if n := c.askL1(ctx); n > sealed {
		found.l1Batch = n
	}
	if err := ctx.Err(); err != nil { // L1 may not have been heard, so the next leadership must look again
		return nil, err
	}
	c.found.Store(found)
	return found, nil
}

func (c *continuity) lastMark(ctx context.Context, timeout time.Duration) (archive.Mark, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	by := archive.Authority{ChainID: c.l1.config.Client.ChainID(), Contract: c.l1.config.Contract}
	lineage := c.parts.Machine.Status().Lineage
	marks, err := archive.ReadMarks(ctx, c.parts.DA.Archive(), lineage, by, c.l1.config.Submitter.Address())
	return marks.Latest, err
}

// afterLastMark returns the time for a new mark. Readers take the mark with the latest time. But after a restart the
// log's time continues from its last entry, and until it has caught up it can be before that of the last mark.
func (c *continuity) afterLastMark(logMs int64) int64 {
	if found := c.found.Load(); found != nil {
		return max(logMs, found.mark.TimeMs+1)
	}
	return logMs
}

// newestOnL1 returns the newest batch that L1 holds; 0 if it does not answer.
func (r *replica) newestOnL1(ctx context.Context) uint64 {
	ctx, cancel := context.WithTimeout(ctx, firstL1Timeout)
	defer cancel()
	seen, err := r.l1.contract.Inspect(ctx, 0, layer1.Latest)
	if err != nil || seen.State.Lineage != r.parts.Machine.Status().Lineage { // successorFence handles another lineage
		return 0
	}
	return seen.State.LastCommitted
}

// gather returns the facts about the present state, as if the leadership began now. It reads the status before the
// batches: a batch that is sealed in between then still counts as cut, and is compared at the next step.
func (c *continuity) gather(found *traces) oldercopy.Facts {
	stage, s, mark := oldercopy.Stage(c.stage.Load()), c.parts.Machine.Status(), found.mark
	f := oldercopy.Facts{
		Stage: stage, NowMs: time.Now().UnixMilli(), Unread: found.markErr != nil,
		Mark:  oldercopy.Mark{Sequence: mark.Sequence, Batch: mark.Batch, Index: mark.Index, TimeMs: mark.TimeMs},
		Index: s.Index, BeganIndex: s.Index, Sealed: s.Batch, Began: s.Heads.Applied, Applied: s.Heads.Applied,
		Open: uint64(s.Open.Transitions), OpenFirstMs: s.Open.FirstTimeMs, Cut: s.Cut.Number != 0,
		IntakeHalted: s.IntakeHalted && !s.TakesCancels, OnCopy: c.parts.OnCopy,
	}
	if c.config.Strategy != "" && c.config.Strategy != consistency.AlertOnly {
		f.L1Batch = found.l1Batch
	}
	if mark.Sequence == 0 { // every order comes this way while the archive is away
		return f
	}
	cur := c.parts.Machine.Cursor()
	f.Waived = cur.ResumedDespite(mark.TimeMs)
	for _, r := range cur.Rollbacks() {
		f.Rollbacks = append(f.Rollbacks, oldercopy.Rollback{Index: r.Index, From: r.AppliedFrom, To: r.AppliedTo})
	}
	if mark.Sequence <= f.Applied {
		f.Holder, f.Next = c.batchWith(mark.Sequence), c.batchWith(mark.Sequence+1)
		if newest, err := c.parts.Machine.SealedHeader(s.Batch); err == nil {
			f.InSealed = newest.Header.LastSequence
		}
	}
	return f
}

// batchWith returns the sealed batch that holds a transition; nil if none is retained.
func (c *continuity) batchWith(sequence uint64) *oldercopy.Batch {
	machine := c.parts.Machine
	before := sort.Search(int(machine.Status().Batch), func(i int) bool {
		b, err := machine.SealedHeader(uint64(i) + 1)
		return err == nil && b.Header.LastSequence >= sequence
	})
	if b, err := machine.SealedHeader(uint64(before) + 1); err == nil && b.Header.FirstSequence <= sequence {
		return &oldercopy.Batch{Number: b.Header.Number, Index: b.Index, FirstMs: b.Header.FirstTimeMs}
	}
	return nil
}

// begin decides by the first look, before the duties of a leadership start. If that is not enough, step goes on.
func (c *continuity) begin(ctx context.Context) {
	if c.confirmed() {
		return
	}
	c.began = c.parts.Machine.Status()
	f := c.gather(c.firstLook(ctx))
	f.Began, f.BeganIndex = c.began.Heads.Applied, c.began.Index
	stage := oldercopy.Begin(f)
	if stage == oldercopy.Undecided && f.Unread {
		c.closeOpenBatch(ctx)
	}
	if c.enter(stage); stage == oldercopy.Behind {
		_ = c.step(ctx) // so that nothing is anchored meanwhile; the mark duty repeats it, and reports its error
	}
}

// closeOpenBatch makes the next transition begin a batch, whose header then says when it was accepted. It gives up at
// an error: the seal duty meets the same one, and reports it.
func (c *continuity) closeOpenBatch(ctx context.Context) {
	s := c.parts.Machine.Status()
	for ; s.Open.Transitions > 0 && s.Cut.Number != 0; s = c.parts.Machine.Status() {
		if _, err := (&sealer{replica: c.replica}).seal(ctx, s.Cut.Number, s.Cut.ProgramVersion); err != nil {
			return
		}
	}
	if s.Open.Transitions > 0 {
		cut := command.Cut{Number: s.Open.Number, TimeMs: c.parts.Cluster.TimeMs(), ProgramVersion: s.ProgramVersion}
		_ = c.propose(ctx, command.TypeCut, cut.Append(nil))
	}
}

// step looks again, because the first look may have failed or be out of date, and halts if the state is behind.
func (c *continuity) step(ctx context.Context) error {
	if c.confirmed() {
		return nil
	}
	if c.parts.Machine.Cursor().HaltedFor(cursor.HaltOlderCopy)&command.ScopeIntake != 0 {
		return nil
	}
	found, err := c.lookAgain(ctx)
	if err != nil {
		return err
	}
	f := c.gather(found)
	f.Began, f.BeganIndex = c.began.Heads.Applied, c.began.Index
	d := oldercopy.Decide(f)
	if d.Halt != oldercopy.None {
		c.enter(oldercopy.Behind) // intake is refused even if the halt cannot be recorded
		if err = c.halt(ctx, haltForSign(d.Halt, f, found)); err != nil {
			return err
		}
	}
	if c.enter(d.Stage); d.Stage == oldercopy.Undecided && f.Unread {
		return fmt.Errorf("read the high-water marks: %w", found.markErr)
	}
	return nil
}

// haltForSign returns the halt that a sign calls for.
func haltForSign(sign oldercopy.Sign, f oldercopy.Facts, found *traces) cursor.Halting {
	if sign == oldercopy.BehindL1 {
		reason := fmt.Sprintf("L1 holds batches up to %d that this history does not", found.l1Batch)
		return halting(bothScopes, cursor.HaltL1Differs, reason)
	}
	m, state := found.mark, "the state has gone on with other transitions"
	if sign == oldercopy.Shorter {
		state = fmt.Sprintf("the state had reached transition %d", f.Reached())
	}
	reason := fmt.Sprintf("%s: %s, but %s had accepted %d transitions in %d batches at %s",
		olderCopy, state, m.Node, m.Sequence, m.Batch, time.UnixMilli(m.TimeMs).UTC().Format(time.RFC3339Nano))
	h := halting(bothScopes, cursor.HaltOlderCopy, reason)
	h.MarkMs = m.TimeMs
	return h
}

// unlessBehind returns a step that does nothing while the state is known to be an older copy. A batch that such a state
// sealed would be the newest in the archive, and a restore would follow it.
func (c *continuity) unlessBehind(step func(context.Context) (bool, error)) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if oldercopy.Stage(c.stage.Load()) == oldercopy.Behind {
			return false, nil
		}
		return step(ctx)
	}
}

// onceConfirmed returns a step that writes to the archive only when the state is known to be the end of its history.
// Every commit needs its batches in the archive, so an archive that is away stops nothing more this way. A
// reconciliation does not wait: it follows L1, and needs the batches that it adopts in the archive.
func (c *continuity) onceConfirmed(step func(context.Context) (bool, error)) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if c.confirmed() {
			return step(ctx)
		}
		if _, active := c.parts.Machine.Cursor().Reconciling(); active {
			return step(ctx)
		}
		if err := c.found.Load().markErr; err != nil {
			return false, fmt.Errorf("read the high-water marks first: %w", err)
		}
		return false, nil
	}
}
