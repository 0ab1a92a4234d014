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

// refillArchive gives the archive the backups' objects that it lacks.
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
	return nil
}
