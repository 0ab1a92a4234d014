package manager

// What must hold here: a process takes no order as leader before it has looked for a later part of its history, or
// has tried to for a few seconds. If it finds one, it takes none until an operator has decided.
//
// Replicas that all come back from backups agree with each other, so Raft cannot tell that they are behind. The
// archive can: the last high-water mark is ahead of the state, which a mark of this history never is, unless the state
// was rolled back since. L1 can too, if it holds a batch above the newest one. Each replica looks once, when it starts,
// so a failover waits for nothing. After an operator's resume, the next mark supersedes the one that was ahead.
//
// While the archive is away, an older copy takes orders and may pass the mark. Its batches then contradict the mark,
// which every later leader can see (contradicts). Until the marks are read it puts nothing into the archive, and so
// nothing on L1.

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/consistency"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager/internal/duty"
	"github.com/holdfast-rollup/holdfast/sync/recovery"
)

const (
	// firstMarkTimeout and firstL1Timeout bound how long a cluster that starts waits for its archive and for L1.
	firstMarkTimeout = 3 * time.Second
	firstL1Timeout   = time.Second
	// markClockSlack is how far a mark's time may be behind the log's: 0.2.0 dates marks by the leader's wall clock.
	markClockSlack = time.Second

	olderCopy = "the replicas run on older copies of their data"
)

// traces are the signs of how far the history had come.
type traces struct {
	mark    recovery.Mark // the last one that a leader wrote
	markErr error
	l1Batch uint64 // the newest that L1 holds; 0 if it did not answer
}

// continuity checks that the state is the end of its history.
type continuity struct {
	*replica
	first     sync.Once
	patience  time.Duration // of the first look
	begun     atomic.Bool   // begin has run once
	found     atomic.Pointer[traces]
	confirmed atomic.Bool // it is the end, or an operator has made it so; this never ends
	behind    atomic.Bool // it is not, and no operator has decided
	began     uint64      // of the duties alone: the newest accepted transition when the leadership began
}

// newContinuity returns a check that has passed if this replica writes no marks.
func newContinuity(r *replica) *continuity {
	c := &continuity{replica: r, patience: firstMarkTimeout}
	c.confirmed.Store(r.config.L1 == nil || r.parts.Snapshots == nil || r.config.SealOnly)
	return c
}

// IntakeRefusal says why this leader must not take orders yet; empty if it may. It has the form that
// cluster.Node.GuardIntake wants. In the first seconds of a process it may wait for the archive.
func (m *Manager) IntakeRefusal() string {
	c := m.continuity
	if c.confirmed.Load() {
		return ""
	}
	found, s := c.firstLook(context.Background()), c.parts.Machine.Status()
	if found.markErr != nil && s.Open.Transitions > 0 && !c.begun.Load() {
		return "the archive does not answer, and the open batch is being closed"
	}
	if s.IntakeHalted || !c.behind.Load() && !c.markAhead(found.mark, s.Heads.Applied) && !c.l1Ahead(found) {
		return "" // during a halt, the receipt tells more
	}
	return "the state is behind the archive or L1, and is being compared with them"
}

// prepare looks as soon as the lineage is known.
func (c *continuity) prepare(ctx context.Context) {
	for ; ctx.Err() == nil && !c.confirmed.Load(); duty.Pause(ctx, watchInterval, nil) {
		if c.parts.Machine.Status().Lineage != ([16]byte{}) {
			c.firstLook(ctx)
			return
		}
	}
}

// firstLook returns the newest traces, after it has waited for the first ones.
func (c *continuity) firstLook(ctx context.Context) *traces {
	c.first.Do(func() { c.look(context.WithoutCancel(ctx), c.patience) })
	return c.found.Load()
}

// look reads the marks and L1 concurrently.
func (c *continuity) look(ctx context.Context, timeout time.Duration) *traces {
	found, lineage := &traces{}, c.parts.Machine.Status().Lineage
	var l1 sync.WaitGroup
	l1.Go(func() {
		limited, cancel := context.WithTimeout(ctx, firstL1Timeout)
		defer cancel()
		seen, err := c.l1.contract.Inspect(limited, 0, layer1.Latest)
		if err == nil && seen.State.Lineage == lineage { // otherwise the checker reports it
			found.l1Batch = seen.State.LastCommitted
		}
	})
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	by := recovery.Authority{ChainID: c.l1.config.Client.ChainID(), Contract: c.l1.config.Contract}
	marks, err := recovery.ReadMarks(limited, c.parts.DA.Archive(), lineage, by, c.l1.config.Submitter.Address())
	found.mark, found.markErr = marks.Latest, err
	l1.Wait()
	c.found.Store(found)
	return found
}

// markAhead reports whether a mark counts transitions that the state lacks, and no rollback explains that.
func (c *continuity) markAhead(mark recovery.Mark, applied uint64) bool {
	return (mark.Sequence > applied || c.contradicts(mark)) && !slices.ContainsFunc(c.parts.Machine.Cursor().Rollbacks(),
		func(r cursor.RollbackRecord) bool { return r.Index > mark.Index })
}

// contradicts reports whether the retained batches show that this history never was where the mark says.
func (c *continuity) contradicts(mark recovery.Mark) bool {
	s := c.parts.Machine.Status()
	if mark.Sequence == 0 || mark.Sequence > s.Heads.Applied {
		return false
	}
	// The mark's transition was accepted after the mark. A time in the future is that of a wrong clock, and says nothing.
	late := func(firstMs int64) bool {
		return firstMs > mark.TimeMs+markClockSlack.Milliseconds() && firstMs < time.Now().Add(time.Minute).UnixMilli()
	}
	if mark.Sequence > s.Heads.Applied-uint64(s.Open.Transitions) && late(s.Open.FirstTimeMs) {
		return true
	}
	if b := c.batchWith(mark.Sequence); b != nil && late(b.Header.FirstTimeMs) {
		return true
	}
	// A later transition came before the mark. This shows what times cannot, while the log's time is still catching up.
	next := c.batchWith(mark.Sequence + 1)
	return s.Heads.Applied > mark.Sequence && s.Index <= mark.Index ||
		next != nil && (next.Index <= mark.Index || next.Header.Number <= mark.Batch)
}

// batchWith returns the sealed batch that holds a transition; nil if none is retained.
func (c *continuity) batchWith(sequence uint64) *fsm.SealedBatch {
	machine := c.parts.Machine
	before := sort.Search(int(machine.Status().Batch), func(i int) bool {
		b, err := machine.SealedHeader(uint64(i) + 1)
		return err == nil && b.Header.LastSequence >= sequence
	})
	if b, err := machine.SealedHeader(uint64(before) + 1); err == nil && b.Header.FirstSequence <= sequence {
		return b
	}
	return nil
}

// awaitsSeal reports whether the mark's transition is in a batch that is cut, and so cannot be compared with it yet.
func (c *continuity) awaitsSeal(mark recovery.Mark) bool {
	s := c.parts.Machine.Status()
	if s.Cut.Number == 0 || mark.Sequence == 0 || mark.Sequence > s.Heads.Applied-uint64(s.Open.Transitions) {
		return false
	}
	newest, err := c.parts.Machine.SealedHeader(s.Batch)
	return err != nil || newest.Header.LastSequence < mark.Sequence
}

// l1Ahead reports whether L1 holds batches above the state's, and the strategy halts intake for that.
func (c *continuity) l1Ahead(found *traces) bool {
	halts := c.config.Strategy != "" && c.config.Strategy != consistency.AlertOnly
	return halts && found.l1Batch > c.parts.Machine.Status().Batch
}

// begin decides by the first look, before the duties of a leadership start. If that is not enough, step goes on.
func (c *continuity) begin(ctx context.Context) {
	if c.confirmed.Load() {
		return
	}
	c.began = c.parts.Machine.Status().Heads.Applied
	found := c.firstLook(ctx)
	defer c.begun.Store(true)
	undecided := c.awaitsSeal(found.mark)
	switch {
	case c.markAhead(found.mark, c.began) || c.l1Ahead(found):
		c.behind.Store(true)
		_ = c.step(ctx) // so that nothing is anchored meanwhile; the mark duty repeats it, and reports its error
	case found.markErr != nil:
		c.closeOpenBatch(ctx)
	case !undecided && !c.behind.Load():
		c.confirmed.Store(true)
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
	if c.confirmed.Load() {
		return nil
	}
	if c.parts.Machine.Cursor().HaltedFor(cursor.HaltOlderCopy)&command.ScopeIntake != 0 {
		return nil
	}
	known := c.found.Load().mark
	found := c.look(ctx, markTimeout)
	if found.markErr != nil {
		found = &traces{mark: known, markErr: found.markErr, l1Batch: found.l1Batch}
		c.found.Store(found)
	}
	resumed := c.parts.Machine.Cursor().ResumedDespite(found.mark.TimeMs)
	undecided := c.awaitsSeal(found.mark)
	const both = command.ScopeIntake | command.ScopeAnchoring
	if m := found.mark; !resumed && c.markAhead(m, c.began) {
		c.behind.Store(true)
		state := fmt.Sprintf("the state ends at transition %d", c.began)
		if m.Sequence <= c.began {
			state = "the state has gone on with other transitions"
		}
		h := halting(both, cursor.HaltOlderCopy, fmt.Sprintf("%s: %s, but %s had accepted %d transitions in %d batches at %s",
			olderCopy, state, m.Node, m.Sequence, m.Batch, markTime(m)))
		h.MarkMs = m.TimeMs
		return c.halt(ctx, h)
	}
	if c.l1Ahead(found) {
		reason := fmt.Sprintf("L1 holds batches up to %d that this history does not", found.l1Batch)
		if err := c.halt(ctx, halting(both, cursor.HaltL1Differs, reason)); err != nil {
			return err
		}
	}
	c.behind.Store(false)
	if found.markErr != nil && !resumed {
		return fmt.Errorf("read the high-water marks: %w", found.markErr)
	}
	c.confirmed.Store(resumed || !undecided)
	return nil
}

func markTime(m recovery.Mark) string { return time.UnixMilli(m.TimeMs).UTC().Format(time.RFC3339Nano) }

// unlessBehind returns a step that does nothing while the state is known to be an older copy. A batch that such a state
// sealed would be the newest in the archive, and a restore would follow it.
func (c *continuity) unlessBehind(step func(context.Context) (bool, error)) func(context.Context) (bool, error) {
	return func(ctx context.Context) (bool, error) {
		if c.behind.Load() {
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
		if c.confirmed.Load() {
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
