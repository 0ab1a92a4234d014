package manager

// What must hold here: a reported root counts only for the batch that it was reported for, not for one that took its number.

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// reportedRoots returns the roots that replicas reported for local batch n, and the batch's header hash. Right after a seal the
// newest reports may be of a batch that a rollback removed; they are left out.
func (r *replica) reportedRoots(n uint64) (roots map[string]cluster.Root, sealed [32]byte) {
	b, err := r.parts.Machine.SealedHeader(n)
	if err != nil {
		return nil, sealed
	}
	roots = r.parts.Cluster.Roots(n)
	maps.DeleteFunc(roots, func(_ string, root cluster.Root) bool { return root.Index != b.Index })
	return roots, b.Hash
}

// window is how many batches a duty looks at in one poll, however many wait.
const window = 1024

// reportStep records the roots that replicas reported for the newest batches that are not committed yet. Older ones
// need no reports (see newestAgreed), and the cluster has forgotten them.
func (r *replica) reportStep(ctx context.Context) (bool, error) {
	cur := r.parts.Machine.Cursor()
	heads := cur.Heads()
	progress := false
	for n := max(heads.Committed, heads.Sealed-min(heads.Sealed, window)) + 1; n <= heads.Sealed; n++ {
		batch, ok := cur.Batch(n)
		if !ok {
			continue
		}
		roots, sealed := r.reportedRoots(n)
		for node, root := range roots {
			i := slices.IndexFunc(batch.Reports, func(report cursor.Report) bool { return report.Node == node })
			if i >= 0 && (batch.Reports[i].Root == batch.Root || batch.Reports[i].Root == root.Root && batch.Reports[i].Digest == root.Digest) {
				continue
			}
			if err := r.record(ctx, cursor.ReplicaRoot{Node: node, Batch: n, Sealed: sealed, Root: root.Root, Digest: root.Digest}); err != nil {
				return progress, fmt.Errorf("report root of batch %d by %s: %w", n, node, err)
			}
			progress = true
		}
	}
	return progress, nil
}

// newestAgreed returns the newest batch whose root here a majority of the replicas reported too. That covers the earlier
// batches: a root commits to the whole state, and headers are chained. They may lack a majority of their own, because a replica
// does not report on batches that it received in a snapshot. The cursor does not repeat this check for an Intent; its
// package comment says why.
func (r *replica) newestAgreed(cur *cursor.Cursor) uint64 {
	heads := cur.Heads()
	for n := heads.Sealed; n > heads.Committed; n-- {
		if record, ok := cur.Batch(n); ok && r.majorityStates(cur, record) {
			return n
		}
	}
	return heads.Committed
}

// majorityStates says whether a majority of the replicas reported the root that is sealed here for a batch. The cluster has the
// reports since the last restart, the cursor has the recorded ones.
func (r *replica) majorityStates(cur *cursor.Cursor, record cursor.Batch) bool {
	if stated, ok := r.parts.Cluster.MajorityRoot(record.Number); ok {
		return stated.Root == record.Root && stated.HeaderHash == record.HeaderHash
	}
	agree := 0
	for _, report := range record.Reports {
		if report.Root == record.Root && !cur.Quarantined(report.Node) {
			agree++
		}
	}
	return agree > r.parts.Cluster.Replicas()/2
}
