package recovery

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// The state is written only after its newest header hash was compared with the contract's.

// DryRun returns the plan's report. Only after Check does it promise that the recovery can be done.
func (p *Plan) DryRun() *Report {
	r := p.Report
	if r.DryRun = true; p.refusal != nil {
		r.Blocked = p.refusal.Why
	}
	r.settleLoss(p.sequence)
	if p.sequence == 0 && r.Lost.Basis != "none" { // the state's newest transition is not known before it is rebuilt
		r.Lost.Text = fmt.Sprintf("all that was accepted after batch %d; by the %s, the lost cluster had at least "+
			"sequence %d, and %d more sealed batches", r.Batch, r.Lost.Basis, r.Lost.LastSequence, r.Lost.Batches)
		r.Lost.FirstSequence, r.Lost.Transitions = 0, 0
	}
	return &r
}

// checkRun returns the error that a run would end with, as far as that is known without reading a payload. A dry run
// needs neither a directory nor a signer, so it checks those only if they are given.
func (p *Plan) checkRun(dry bool) error {
	if p.span { // it takes nothing over, and may continue in its directory
		return nil
	}
	c, r := p.config, &p.Report
	if c.TakeOver != nil && c.Contract != nil {
		if key, want := c.TakeOver.Address(), p.history.State.Guardian; key != want {
			return fmt.Errorf("recovery: the key is of %x, but the contract's guardian is %x", key, want)
		}
		if r.Batch < r.L1Last {
			return fmt.Errorf("%w: L1 is at batch %d, recovered is %d: %s",
				ErrBelowL1, r.L1Last, r.Batch, r.belowL1(r.Batch))
		}
	}
	switch {
	case c.Directory != "":
		return storage.Vacant(c.Directory)
	case dry && c.Submitter == nil:
		return nil
	}
	_, err := p.offerSigner()
	return err
}

// Run carries out the plan: it rebuilds the state, proves it, takes the contract over if a guardian is configured, and
// makes the data directory or the offer. To continue an interrupted run, plan and run again.
func (p *Plan) Run(ctx context.Context) (*Report, error) {
	began, deliver := time.Now(), p.writeDirectory
	if p.config.Directory == "" {
		deliver = p.writeOffer
	}
	if p.refusal != nil {
		return nil, p.refusal
	}
	if err := p.checkRun(false); err != nil {
		return nil, err
	}
	unlock, err := p.work.open()
	if err != nil {
		return nil, err
	}
	defer unlock()
	state, err := p.renew(ctx, 1)
	if err == nil {
		err = deliver(ctx, state, began)
	}
	if err != nil {
		return nil, err
	}
	p.config.Progress(Progress{Stage: StageDone})
	return &p.Report, p.work.remove()
}

// Restore rebuilds and proves the state as Run does, for a leader of empty replicas. It returns a function that writes
// the state as a snapshot at a Raft index.
func (p *Plan) Restore(ctx context.Context, index uint64) (write func(io.Writer) error, err error) {
	if p.whole != nil {
		return nil, errors.New("recovery: a whole state keeps its Raft index: plan with Sources.OnlySealed")
	}
	if p.refusal != nil {
		return nil, p.refusal
	}
	unlock, err := p.work.open()
	if err != nil {
		return nil, err
	}
	defer unlock()
	state, err := p.renew(ctx, max(index, 1))
	if err != nil {
		return nil, err
	}
	p.keepIfBeyondL1(ctx, state)
	return func(w io.Writer) error {
		if err := state.write(w); err != nil {
			return err
		}
		return p.work.remove()
	}, nil
}

// renewed is a recovered state under its new lineage.
type renewed struct {
	lineage     [16]byte
	index, term uint64 // of its snapshot
	l1Block     uint64 // at which it has L1's position
	write       func(io.Writer) error
}

// renew returns the proved state that the new lineage begins with. A replayed one gets the given Raft index.
func (p *Plan) renew(ctx context.Context, index uint64) (*renewed, error) {
	if err := p.refillArchive(ctx); err != nil {
		return nil, err
	}
	if p.whole != nil {
		p.Report.settleLoss(p.sequence)
		return p.renewWhole(ctx)
	}
	state, err := p.rebuild(ctx)
	if err != nil {
		return nil, err
	}
	newest, err := p.chain.CheckEnd(state)
	if err != nil {
		return nil, err
	}
	p.Report.settleLoss(newest.Header.LastSequence)
	h, err := p.handover(ctx, newest)
	h.Index = index
	return &renewed{
		lineage: h.Genesis.Lineage, index: index, term: 1, l1Block: h.Standing.Verified.Block.Number,
		write: func(w io.Writer) error { return state.WriteSnapshot(w, h) },
	}, err
}

// keepIfBeyondL1 writes a state to the archive if it has more than L1, because its cluster may be lost before it has
// archived anything. A failure does not stop the recovery, whose archive may be read-only.
func (p *Plan) keepIfBeyondL1(ctx context.Context, s *renewed) {
	if p.config.Contract == nil || p.whole == nil && len(p.unanchored) == 0 {
		return
	}
	if _, err := p.keepState(ctx, s); err != nil {
		p.Report.refuse("the archive, for the recovered state", err)
	}
}

func (p *Plan) writeDirectory(ctx context.Context, s *renewed, began time.Time) error {
	dir, seed := p.config.Directory, p.config.Cluster
	seed.Lineage, seed.Index, seed.Term = s.lineage, s.index, s.term
	p.keepIfBeyondL1(ctx, s)
	err := storage.Seed(dir, seed, func(w io.Writer) error {
		return s.write(&progressWriter{w: w, report: func(n int64) {
			p.config.Progress(Progress{Stage: StageWrite, Bytes: n})
		}})
	})
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	p.Report.finish(began, fmt.Sprintf("give each voter a copy of %s as its data directory, and start them all", dir))
	return saveReport(dir, &p.Report, p.Report.Text)
}

func (p *Plan) writeOffer(ctx context.Context, s *renewed, began time.Time) error {
	p.config.Progress(Progress{Stage: StageWrite})
	m, err := p.keepState(ctx, s)
	if err != nil {
		return err
	}
	p.Report.finish(began, "start all replicas: each takes this state from the archive, and sets its old data aside")
	return p.offer(ctx, s, m)
}

type progressWriter struct {
	w      io.Writer
	n      int64
	report func(int64)
}

func (r *progressWriter) Write(b []byte) (int, error) {
	n, err := r.w.Write(b)
	r.n += int64(n)
	r.report(r.n)
	return n, err
}
