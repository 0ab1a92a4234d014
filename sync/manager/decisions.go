package manager

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
)

const decisionsCheckInterval = 100 * time.Millisecond

// decidingMachine is a Machine that also shows its decisions, as *fsm.Machine does.
type decidingMachine interface{ Decisions() *fsm.Decisions }

// decisionsRecorder is the duty of one leadership that writes the cluster's decisions to the archive when they change.
type decisionsRecorder struct {
	*replica
	machine decidingMachine
	lost    *atomic.Bool // the archive lacks the record
	written [32]byte     // digest of the last record; zero before the first

	// When the decisions were last found to be recorded:
	at      time.Time
	audited uint64 // entries of the audit trail
}

// step compares the decisions with the record at once after an audit entry, which every command of an operator and
// every halt makes. Otherwise it does so as often as a mark is written, because the outflow changes with each
// withdrawal.
func (r *decisionsRecorder) step(ctx context.Context) (bool, error) {
	store, cur, interval := r.parts.DA.Archive(), r.parts.Machine.Cursor(), bucketMarkInterval
	if store.IsDirectory() {
		interval = markInterval
	}
	unused := cur.Heads().Applied == 0 && len(cur.Rollbacks()) == 0 // there is nothing to recover
	if unused || cur.AuditCount() == r.audited && time.Since(r.at) < interval && !r.lost.Load() {
		return false, nil
	}
	ctx, cancel := context.WithTimeout(ctx, markTimeout)
	defer cancel()
	if r.lost.Swap(false) {
		r.written = [32]byte{}
	}
	d, first := r.machine.Decisions(), r.written == [32]byte{}
	if digest := d.Digest(); digest != r.written {
		var signer layer1.Signer
		if r.l1 != nil {
			signer = r.l1.config.Submitter
		}
		if err := archive.WriteDecisions(ctx, store, signer, r.term.Load(), d); err != nil {
			return false, err
		}
		r.written = digest
	}
	r.at, r.audited = time.Now(), cur.AuditCount()
	if !first {
		return false, nil
	}
	return false, archive.RemoveOldDecisions(ctx, store, d.Genesis.Lineage, r.term.Load())
}
