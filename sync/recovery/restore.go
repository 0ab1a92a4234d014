package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

// RestorePlan is a planned restore.
type RestorePlan struct{ plan *Plan }

// PlanRestore is [PlanNewest] with one backup as the only whole state. It corrects no earlier recovery, and its run
// reads the whole archive to repair it. The caller closes the plan.
func PlanRestore(ctx context.Context, c Config, b *Backup) (*RestorePlan, error) {
	p := newPlan(c, wayRestore, "the backup")
	p.sources.Backups = []*Backup{b}
	err := p.add(ctx, checkpointCandidate("the backup", NewCheckpoints(b.store), b.Manifest))
	if err == nil {
		err = p.planNewest(ctx)
	}
	if err != nil {
		p.Close()
		return nil, err
	}
	return &RestorePlan{p}, nil
}

// Close releases the backup's state.
func (r *RestorePlan) Close() { r.plan.Close() }

// Check reads every payload that the restore needs, as [Plan.Check] does.
func (r *RestorePlan) Check(ctx context.Context) error { return r.plan.Check(ctx) }

// DryRun returns the plan's report.
func (r *RestorePlan) DryRun() *Report { return r.plan.DryRun() }

// Run puts back what is missing or damaged in the archive, and then makes the data directory as [Plan.Run] does.
func (r *RestorePlan) Run(ctx context.Context) (*Report, error) { return r.plan.Run(ctx) }

func (p *Plan) backupStores() (stores []*da.Archive) {
	for _, b := range p.sources.Backups {
		stores = append(stores, b.store)
	}
	return stores
}

// refillArchive gives the archive the backups' objects that it lacks.
func (p *Plan) refillArchive(ctx context.Context) error {
	archive := p.config.Set.Archive()
	for _, b := range p.sources.Backups {
		p.config.Progress(Progress{Stage: StagePayloads})
		switch err := copyCheckpoints(ctx, b.store, archive, b.Manifest); {
		case errors.Is(err, errUnread): // the restored state does not depend on it
			p.Report.refuse("the backup's book", err)
		case errors.Is(err, ErrDamaged) && p.way == wayNewest: // the plan has reported it
		case err != nil:
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		_, copied, err := copyObjects(ctx, b.store, archive, p.way == wayRestore)
		if err != nil {
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		p.Report.Refused = append(p.Report.Refused, copied.Damaged...)
	}
	return nil
}
