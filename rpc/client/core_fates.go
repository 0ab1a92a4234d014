package client

import (
	"context"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// tellFates tells a core that has just got the lease about the rollbacks up to a number that are not final for it. A
// rollback that is still undecided ends this lease when it is settled, so the core hears of it again before it trades.
// A core that has just started hears of the newest rollback only.
func (l *coreLoop) tellFates(ctx context.Context, rollbacks uint64) error {
	if l.cfg.RolledBack == nil {
		return nil
	}
	if l.nextFate == 0 || l.nextFate > rollbacks+1 { // a recovery may forget rollbacks
		l.nextFate = max(rollbacks, 1)
	}
	for n := l.nextFate; n <= rollbacks; n++ {
		fates, err := l.client.Fates(ctx, n)
		unknown := isRefusal(err) || wire.ErrorDetails(err).Reason == wire.ReasonVersionReleased // below minimum version 6, or long ago
		if err != nil && !unknown {
			return reload("read what became of rollback %d: %w", n, err)
		}
		if !unknown {
			l.cfg.RolledBack(fates)
		}
		if n == l.nextFate && (unknown || fates.GetStage() == pb.RollbackStage_ROLLBACK_STAGE_FINAL) {
			l.nextFate++
		}
	}
	return nil
}
