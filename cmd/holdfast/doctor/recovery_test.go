package doctor

import (
	"strings"
	"testing"
	"time"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/sync/archive"
	"github.com/holdfast-rollup/holdfast/sync/manager"
)

// An old checkpoint is overdue only if batches were sealed since.
func TestCheckpointAge(t *testing.T) {
	now := time.UnixMilli(1 << 40)
	for want, c := range map[string]struct {
		age    time.Duration
		sealed uint64
		state  State
	}{
		"the newest is 1h10m0s old, of batch 7":             {70 * time.Minute, 9, Good},
		"the newest is 48h0m0s old, of batch 7":             {48 * time.Hour, 7, Good},
		"the newest is 2h0m0s old and 2 batches behind, an": {2 * time.Hour, 9, Note},
	} {
		m := &archive.Manifest{Batch: 7, MadeMs: now.Add(-c.age).UnixMilli()}
		status := &pb.StatusResponse{Heads: &pb.Heads{Sealed: c.sealed}}
		got := checkpointAge(m, manager.CheckpointPolicy{Interval: time.Hour}, status, now)
		if got.State != c.state || !strings.HasPrefix(got.Found, want) {
			t.Errorf("%s: %s; want %s: %s", got.State, got.Found, c.state, want)
		}
	}
}
