package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// The survivor's directory is read and never changed. Its state goes into a new directory under a new lineage, and the old
// directory stays as evidence.

const useEverySource = "continue from L1 with `holdfast recover --config FILE --survivor DIR`"

// QuorumPlan is the recovery of a cluster that lost its majority, from one survivor.
type QuorumPlan struct {
	Report Report
	Held   Held

	plan *Plan
}

// PlanQuorum plans to continue with a survivor's whole state, even if other sources have more. The last entries of its
// log may never have been committed. The caller closes the plan.
func PlanQuorum(ctx context.Context, c Config, survivor string) (*QuorumPlan, error) {
	p, state := newPlan(c, "quorum", ""), directoryCandidate(survivor)
	m, err := p.load(ctx, state)
	if err == nil {
		state.name, p.Report.Target = "the log of "+state.held.Node, "what "+state.held.Node+" holds"
		p.candidates = []*candidate{state}
		p.continueWhole(state)
		err = p.compareSurvivor(ctx, m.Cursor().Contract().Frozen)
	}
	if err == nil {
		err = p.learn(ctx, origin{})
	}
	if err == nil {
		err = p.inherit(ctx, &p.whole.Remains)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	p.countSurvivorsLoss(ctx)
	p.warnOfReplacedEnd()
	return &QuorumPlan{Report: p.Report, Held: state.held, plan: p}, nil
}

// compareSurvivor returns an error if the survivor cannot continue on L1. frozen is what it knows of its own contract.
func (p *Plan) compareSurvivor(ctx context.Context, frozen bool) error {
	c, s := p.config.Contract, &p.whole.status
	if frozen && (c == nil || c.Address() != s.Genesis.Contract) {
		return fmt.Errorf("recovery: the survivor's own contract: %w", cursor.ErrFrozen)
	}
	if c == nil {
		if s.Genesis.Contract != ([20]byte{}) {
			return errors.New("recovery: this cluster anchors on L1, so its contract must be read first: " +
				"configure l1.endpoints and l1.contract")
		}
		return nil
	}
	if _, err := p.readAnchors(ctx); err != nil {
		return err
	}
	if err := c.CheckNotFrozen(ctx); err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	if last := p.history.State.LastCommitted; last > s.Batch {
		return fmt.Errorf("%w: L1 holds batch %d, the survivor's newest is %d: it is behind L1; %s",
			fsm.ErrStanding, last, s.Batch, useEverySource)
	}
	return nil
}

// countSurvivorsLoss counts the loss if a mark is ahead of the survivor. Otherwise only the lost nodes knew it.
func (p *Plan) countSurvivorsLoss(ctx context.Context) {
	r, held := &p.Report, p.whole.held
	if p.config.Contract != nil {
		p.estimateLoss(ctx)
	}
	if own := hexOf(held.Lineage[:]); r.OldLineage != own || r.Lost.LastSequence <= p.sequence {
		r.OldLineage, r.Lost = own, Loss{Basis: "none", Text: fmt.Sprintf(
			"unknown: %s holds entries up to index %d of term %d, and knew that those up to %d were committed; "+
				"the later ones may not have been, and the lost nodes may have held more",
			held.Node, held.Index, held.Term, held.Known)}
	}
	if r.settleLoss(p.sequence); r.Batch == 0 {
		r.HeaderHash = ""
	}
}

// Close releases the survivor's state.
func (q *QuorumPlan) Close() { q.plan.Close() }

// Check does nothing, because a whole state needs no payload.
func (q *QuorumPlan) Check(context.Context) error { return nil }

// DryRun returns the plan's report.
func (q *QuorumPlan) DryRun() *Report { return q.plan.DryRun() }

// Run makes the new cluster's directory.
func (q *QuorumPlan) Run(ctx context.Context) (*Report, error) {
	r, err := q.plan.Run(ctx)
	q.Report = q.plan.Report
	return r, err
}
