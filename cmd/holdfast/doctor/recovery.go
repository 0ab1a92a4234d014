package doctor

import (
	"context"
	"encoding/hex"
	"os"
	"slices"
	"time"

	"github.com/holdfast-rollup/holdfast/cmd/holdfast/node"
	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/da"
	"github.com/holdfast-rollup/holdfast/sync/layer1"
	"github.com/holdfast-rollup/holdfast/sync/manager"
	"github.com/holdfast-rollup/holdfast/sync/replay"
)

const (
	checkpointsKey = "checkpoints"
	// checkpointDelay is how long a checkpoint may be due, as in the alert HoldfastCheckpointOld.
	checkpointDelay = 30 * time.Minute
)

// recovery checks what a lost cluster would be recovered from.
func (x *examination) recovery(ctx context.Context) (out []Finding) {
	if x.cfg.ArchiveIsOnlyCopy() {
		out = append(out, note("da.primary", "the archive has the only copy of each batch, and a copy that lacks one "+
			"cannot restore the cluster: replicate it and set da.archive_replicated, or use a second provider "+
			"(deploy/manual/operate/backups.md)"))
	}
	var newest *pb.StatusResponse
	for _, m := range append([]*member{x.view.own}, x.view.others...) {
		if m.status.GetHeads().GetSealed() > newest.GetHeads().GetSealed() {
			newest = m.status
		}
	}
	if newest == nil && x.neverStarted() {
		return out
	}
	list, err := x.listCheckpoints(ctx)
	if err != nil {
		return append(out, note(checkpointsKey, "not examined: this needs an archive that answers"))
	}
	of := hex.EncodeToString(lineage(newest))
	var m *archive.Manifest
	if i := slices.IndexFunc(list, func(l archive.Listed) bool {
		return l.Manifest != nil && (of == "" || l.Manifest.Lineage == of)
	}); i >= 0 {
		m = list[i].Manifest
	}
	policy := manager.CheckpointPolicy{Interval: x.cfg.Checkpoints.Interval, Batches: x.cfg.Checkpoints.Batches}
	return append(out, checkpointAge(m, policy, newest, time.Now()))
}

// rebuild checks that a contract in rollup mode keeps its promise: that users need only L1.
func (x *examination) rebuild(ctx context.Context) []Finding {
	const key = "rebuild"
	if x.l1 == nil {
		return nil
	}
	c := layer1.NewContract(x.l1, x.cfg.ContractAddress())
	if terms, err := c.Terms(ctx, layer1.Latest); err != nil || !terms.Rollup { // the check of L1 reports an error
		return nil
	}
	if deadline, ok := ctx.Deadline(); ok { // a large checkpoint must not make the part fail
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)*3/4)
		defer cancel()
	}
	found := make(chan Finding, 1)
	go func() { // the first use of KZG takes seconds, and cannot be interrupted
		var needs replay.Needs
		beacon, err := node.OpenBeacon(x.cfg)
		if err == nil {
			needs, err = replay.NewPublished(c, beacon).Needs(ctx)
		}
		switch {
		case err != nil:
			found <- note(key, "not examined: %v", err)
		case needs.Left() != replay.Forever && !x.cfg.L1.PublisherKey.Given():
			found <- wrong(key, "name the key of a third account that has ether in l1.publisher_key",
				"without the operator it needs %s, and no account pays for a checkpoint on L1", needs)
		case needs.Left() < replay.RebuildWarning:
			found <- note(key, "without the operator it needs %s; the leader publishes a checkpoint, or logs why not", needs)
		default:
			found <- good(key, "without the operator it needs %s", needs)
		}
	}()
	select {
	case f := <-found:
		return []Finding{f}
	case <-ctx.Done():
		return []Finding{note(key, "not examined: this needs a longer --timeout")}
	}
}

func (x *examination) listCheckpoints(ctx context.Context) ([]archive.Listed, error) {
	cfg, err := node.DAConfig(x.cfg)
	if dir := x.cfg.ArchiveDirectory(); err == nil && dir != "" {
		_, err = da.InDirectory(ctx, dir, os.Stat) // opening the default archive would create it
	}
	if err != nil {
		return nil, err
	}
	a, err := da.OpenArchive(ctx, cfg.ArchiveURL, da.ArchiveOptions{})
	if err != nil {
		return nil, err
	}
	defer a.Close() //nolint:errcheck // read only
	return archive.NewCheckpoints(a).List(ctx)
}

// checkpointAge judges the newest checkpoint, nil if there is none, by the status of the replica that is furthest.
func checkpointAge(m *archive.Manifest, policy manager.CheckpointPolicy, s *pb.StatusResponse, now time.Time) Finding {
	if m == nil {
		return note(checkpointsKey, "there is none, so a recovery executes every batch; "+
			"`holdfast backup checkpoint create` makes one")
	}
	age, sealed := now.Sub(time.UnixMilli(m.MadeMs)).Round(time.Second), s.GetHeads().GetSealed()
	if age > checkpointDelay && policy.Due(m, sealed, now.Add(-checkpointDelay).UnixMilli()) {
		return note(checkpointsKey, "the newest is %v old and %d batches behind, and the next is overdue: "+
			"see deploy/manual/runbooks/HoldfastCheckpointOld.md", age, sealed-m.Batch)
	}
	return good(checkpointsKey, "the newest is %v old, of batch %d", max(age, 0), m.Batch)
}
