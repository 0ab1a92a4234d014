package recovery

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-rollup/holdfast/sync/da"
)

func (p *Plan) backupStores() (stores []*da.Archive) {
	for _, b := range p.request.Backups {
		stores = append(stores, b.store)
	}
	return stores
}

// refillArchive gives the archive the backups' objects that it lacks.
func (p *Plan) refillArchive(ctx context.Context) error {
	archive := p.config.Set.Archive()
	for _, b := range p.request.Backups {
		p.config.Progress(Progress{Stage: StagePayloads})
		switch err := copyCheckpoints(ctx, b.store, archive, b.Manifest); {
		case errors.Is(err, errUnread): // the restored state does not depend on it
			p.Report.refuse("the backup's book", err)
		case errors.Is(err, ErrDamaged) && p.request.UsesEverySource(): // the plan has reported it
		case err != nil:
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		_, copied, err := copyObjects(ctx, b.store, archive, p.request.Restore)
		if err != nil {
			return fmt.Errorf("recovery: refill the archive: %w", err)
		}
		p.Report.Refused = append(p.Report.Refused, copied.Damaged...)
	}
	return nil
}
