package cluster

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A commit waits for the slower of the leader's and a follower's sync, not for their sum. The time is simulated.
func TestCommitWaitsForOneSync(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		replicas         int
		leader, follower time.Duration
		want             time.Duration
	}{
		"equal disks":    {3, 10 * ms, 10 * ms, 10 * ms},
		"a slow leader":  {3, 30 * ms, 10 * ms, 30 * ms},
		"slow followers": {5, 10 * ms, 30 * ms, 30 * ms},
		"a single voter": {1, 10 * ms, 0, 10 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				delays := map[string]*atomic.Int64{}
				g := newMeshGroup(t, c.replicas, slowLogs(delays))
				leader, cl := g.leader(), &client{g: g, session: 1}
				for _, r := range g.members() {
					delays[r.id].Store(int64(c.follower))
				}
				delays[leader.id].Store(int64(c.leader))
				fastest := time.Hour // the leader's own entries may delay some
				for range 5 {
					time.Sleep(170 * ms)
					began := time.Now()
					if _, err := cl.next(t.Context()); err != nil {
						t.Fatal(err)
					}
					fastest = min(fastest, time.Since(began))
				}
				if fastest < c.want || fastest > c.want+c.want/4 {
					t.Errorf("a commit takes %v, want %v", fastest, c.want)
				}
			})
		})
	}
}
