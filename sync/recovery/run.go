package recovery

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// The state is written only after its newest header hash was compared with the contract's.

// DryRun returns the plan's report. Only after Check does it promise that the recovery can be done.
func (p *Plan) DryRun() *Report {
	r := p.Report
	r.DryRun = true
	r.settleLoss(0)
	if r.Lost.Basis != "none" { // the state's newest transition is not known before it is rebuilt
		r.Lost.Text = fmt.Sprintf("by %s: the transitions accepted after batch %d, up to sequence %d; %d sealed batches", r.Lost.Basis, r.Batch, r.Lost.LastSequence, r.Lost.Batches)
		r.Lost.FirstSequence, r.Lost.Transitions = 0, 0
	}
	return &r
}

// Run carries out the plan: it rebuilds the state, proves it, takes the contract over if a guardian is configured, and makes the
// data directory. To continue an interrupted run, plan and run again.
func (p *Plan) Run(ctx context.Context) (*Report, error) {
	began := time.Now()
	if err := storage.Vacant(p.config.Directory); err != nil {
		return nil, err
	}
	state, handover, err := p.restored(ctx)
	if err != nil {
		return nil, err
	}
	if err := p.write(state, handover); err != nil {
		return nil, err
	}
	p.Report.Took = time.Since(began).Round(time.Millisecond).String()
	p.Report.Next = append(p.Report.Next, fmt.Sprintf("give each voter a copy of %s as its data directory, and start them all", p.config.Directory))
	if err := saveReport(p.config.Directory, &p.Report, p.Report.Text); err != nil {
		return nil, err
	}
	p.config.Progress(Progress{Stage: StageDone})
	return &p.Report, p.work.remove()
}

// Restore rebuilds and proves the state as Run does, for a leader of empty replicas. It returns a function that writes the state
// as a snapshot at a Raft index.
func (p *Plan) Restore(ctx context.Context, index uint64) (write func(io.Writer) error, err error) {
	state, h, err := p.restored(ctx)
	if err != nil {
		return nil, err
	}
	h.Index = max(index, 1)
	return func(w io.Writer) error {
		if err := state.WriteSnapshot(w, h); err != nil {
			return err
		}
		return p.work.remove()
	}, nil
}

// restored rebuilds the state, proves it, and returns it with the facts that the new lineage begins with.
func (p *Plan) restored(ctx context.Context) (*fsm.Replayer, fsm.Handover, error) {
	if err := p.work.open(); err != nil {
		return nil, fsm.Handover{}, err
	}
	state, err := p.rebuild(ctx)
	if err != nil {
		return nil, fsm.Handover{}, err
	}
	newest, err := p.chain.checkEnd(state)
	if err != nil {
		return nil, fsm.Handover{}, err
	}
	p.Report.settleLoss(newest.Header.LastSequence)
	h, err := p.handover(ctx, newest)
	return state, h, err
}

// write makes the data directory.
func (p *Plan) write(state *fsm.Replayer, h fsm.Handover) error {
	seed := p.config.Cluster
	seed.Lineage, seed.Index, seed.Term = h.Genesis.Lineage, h.Index, 1
	err := storage.Seed(p.config.Directory, seed, func(w io.Writer) error {
		return state.WriteSnapshot(&progressWriter{w: w, report: func(n int64) {
			p.config.Progress(Progress{Stage: StageWrite, Bytes: n})
		}}, h)
	})
	if err != nil {
		return fmt.Errorf("recovery: %w", err)
	}
	return nil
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
