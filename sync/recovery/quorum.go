package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/sync/recovery/internal/decide"
)

// The survivor's directory is read and never changed. Its state goes into a new directory under a new lineage, and the old
// directory stays as evidence.

// QuorumPlan is the recovery of a cluster that lost its majority, from one survivor.
type QuorumPlan struct {
	Report Report
	Held   Held

	plan    *Plan
	machine *fsm.Machine
}

// PlanQuorum reads the survivor's whole state. The last entries of its log may never have been committed, and the lost nodes may
// have held later committed entries. Neither can be known. The caller closes the plan.
func PlanQuorum(ctx context.Context, c Config, survivor string) (*QuorumPlan, error) {
	machine, held, err := loadNode(ctx, survivor, c.Machine)
	if err != nil {
		return nil, fmt.Errorf("recovery: %s: %w", survivor, err)
	}
	q := &QuorumPlan{Held: held, machine: machine, plan: newPlan(c, "quorum", "what "+held.Node+" holds")}
	remains := machine.Remains()
	if err = q.describe(ctx); err == nil {
		err = q.plan.learn(ctx, origin{q.plan.Report.From, decide.Directory, held.entryTerm, remains})
	}
	if err == nil {
		err = q.plan.inheritWhole(ctx, &remains)
	}
	if err != nil {
		machine.Close()
		return nil, err
	}
	q.Report = q.plan.Report
	return q, nil
}

// Close releases the survivor's state.
func (q *QuorumPlan) Close() { q.machine.Close() }

func (q *QuorumPlan) describe(ctx context.Context) error {
	c, r, s := q.plan.config, &q.plan.Report, q.machine.Status()
	r.Batch, r.Root, r.Sequence, r.OldLineage = s.Batch, hexOf(s.Root[:]), s.Heads.Applied, hexOf(s.Lineage[:])
	r.From, r.FromBatch = "the log of "+q.Held.Node, s.Batch
	r.Lost = Loss{Basis: "none", Text: fmt.Sprintf(
		"unknown: %s holds entries up to index %d of term %d, and knew that those up to %d were committed; "+
			"the later ones may not have been, and the lost nodes may have held more",
		q.Held.Node, q.Held.Index, q.Held.Term, q.Held.Known)}
	if b, err := q.machine.SealedHeader(s.Batch); err == nil {
		r.HeaderHash = hexOf(b.Hash[:])
	}
	if q.machine.Cursor().Contract().Frozen && (c.Contract == nil || c.Contract.Address() != s.Genesis.Contract) {
		return fmt.Errorf("recovery: the survivor's own contract: %w", cursor.ErrFrozen)
	}
	if c.Contract == nil {
		if s.Genesis.Contract != ([20]byte{}) {
			return errors.New("recovery: this cluster anchors on L1, so its contract must be read first: configure l1.endpoints and l1.contract")
		}
		return nil
	}
	if _, err := q.plan.readAnchors(ctx); err != nil {
		return err
	}
	if err := c.Contract.CheckNotFrozen(ctx); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if r.L1Last > s.Batch {
		return fmt.Errorf("%w: L1 holds batch %d, the survivor's newest is %d: it is behind L1; recover from L1 (`holdfast recover l1 --evidence`)",
			fsm.ErrStanding, r.L1Last, s.Batch)
	}
	return nil
}

// Run makes the new cluster's directory.
func (q *QuorumPlan) Run(ctx context.Context) (*Report, error) {
	p, c := q.plan, q.plan.config
	began := time.Now()
	if err := storage.Vacant(c.Directory); err != nil {
		return nil, err
	}
	if err := p.work.open(); err != nil {
		return nil, err
	}
	standing, err := q.newStanding(ctx)
	if err != nil {
		return nil, err
	}
	q.Report.Lineage = hexOf(standing.Lineage[:])
	if err = q.machine.Renew(standing); err != nil {
		return nil, err
	}
	snapshot, err := q.machine.Snapshot()
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	defer snapshot.Release()
	seed := c.Cluster
	seed.Lineage, seed.Index, seed.Term = standing.Lineage, q.machine.AppliedIndex(), max(q.Held.Term, 1)
	err = storage.Seed(c.Directory, seed, func(w io.Writer) error {
		return snapshot.Persist(&writerSink{Writer: w})
	})
	if err != nil {
		return nil, fmt.Errorf("recovery: %w", err)
	}
	r := &q.Report
	r.TakeOver = p.Report.TakeOver
	r.Took = time.Since(began).Round(time.Millisecond).String()
	r.Next = append(r.Next, fmt.Sprintf("give each voter a copy of %s as its data directory, and start them all; the new cluster admits no node of the old lineage", c.Directory))
	if err := saveReport(c.Directory, r, r.Text); err != nil {
		return nil, err
	}
	return r, p.work.remove()
}

// newStanding returns L1's position, which the new lineage begins with. If there is a guardian, it takes the contract over
// first.
func (q *QuorumPlan) newStanding(ctx context.Context) (fsm.Standing, error) {
	p, c := q.plan, q.plan.config
	lineage, err := p.work.drawLineage(p.history.State.Lineage)
	now := time.Now().UnixMilli()
	s := fsm.Standing{
		Lineage: lineage, Witness: "recovery", TimeMs: now, Inherits: p.inherits, Payload: p.releasedPayload(ctx),
		// The lost nodes may have opened sessions that the survivor does not know: their ids must not be given again.
		FirstSession: firstSession(max(now, q.Held.ClockMs)),
		KeepSessions: p.backup == nil, // a backup's sessions may lack receipts that their clients have seen
	}
	if err != nil || c.Contract == nil {
		return s, err
	}
	s.Committed, s.HeaderHash = p.history.State.LastCommitted, p.history.State.LastHash
	if s.Committed > 0 {
		b, failed := q.machine.SealedHeader(s.Committed)
		if failed != nil {
			return s, fmt.Errorf("recovery: L1's batch %d: %w", s.Committed, failed)
		}
		if b.Hash != s.HeaderHash {
			return s, fmt.Errorf("%w: batch %d is %x here, L1 holds %x: recover from L1 (`holdfast recover l1 --evidence`)", ErrUnanchored, s.Committed, b.Hash, s.HeaderHash)
		}
	}
	err = p.joinL1(ctx, &s)
	return s, err
}

// writerSink is a raft.SnapshotSink that only writes.
type writerSink struct{ io.Writer }

func (*writerSink) ID() string    { return "" }
func (*writerSink) Cancel() error { return nil }
func (*writerSink) Close() error  { return nil }
