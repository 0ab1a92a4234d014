package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
)

func (p *Plan) backupStores() (stores []*da.Archive) {
	for _, b := range p.request.Backups {
		stores = append(stores, b.Store)
	}
	return stores
}

// refillArchive gives the archive the backups' objects that it lacks, and the annexes that the states have.
func (p *Plan) refillArchive(ctx context.Context) error {
	store := p.config.Set.Archive()
	for _, b := range p.request.Backups {
		p.config.Progress(Progress{Stage: StagePayloads})
		switch err := archive.CopyCheckpoints(ctx, b.Store, store, b.Manifest); {
		case errors.Is(err, archive.ErrUnread): // the restored state does not depend on it
			p.Report.refuse("the backup's book", err)
		case errors.Is(err, archive.ErrDamaged) && p.request.UsesEverySource(): // the plan has reported it
		case err != nil:
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		_, copied, err := archive.CopyObjects(ctx, b.Store, store, p.request.Restore)
		if err != nil {
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		for _, d := range copied.Damaged {
			p.Report.Refused = append(p.Report.Refused, Refusal(d))
		}
	}
	if err := p.keepAnnexes(ctx); err != nil { // the cluster can do without
		p.Report.refuse("the archive, for the annexes of recent batches", err)
	}
	return nil
}

// keepAnnexes archives those of the candidates, because a replay makes batches without annexes.
func (p *Plan) keepAnnexes(ctx context.Context) error {
	store := p.config.Set.Archive()
	for _, c := range p.candidates {
		for i := range c.Batches {
			h := &c.Batches[i]
			if c.annexes[*h] == nil {
				continue
			}
			held, err := archive.ReadAnnex(ctx, store, h)
			if held == nil && !archive.MayPass(err) {
				err = archive.KeepAnnex(ctx, store, h, c.annexes[*h])
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}
