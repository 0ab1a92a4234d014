package server

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// overloadedCluster refuses submissions until a given time.
type overloadedCluster struct {
	Cluster
	until time.Time
	calls int
}

func (b *overloadedCluster) SubmitAsync(context.Context, []command.Submission, []command.Ack, func(cluster.Outcome)) error {
	if b.calls++; time.Now().Before(b.until) {
		return &cluster.OverloadError{RetryAfter: 50 * time.Millisecond, Reason: "test"}
	}
	return nil
}

// A stream waits for room in an overloaded cluster. After streamPatience its caller gets the OverloadError.
func TestStreamWaitsForRoom(t *testing.T) {
	for name, c := range map[string]struct {
		busy time.Duration
		ok   bool
	}{
		"room at once": {0, true},
		"room soon":    {streamPatience / 2, true},
		"no room":      {time.Hour, false},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				start := time.Now()
				b := &overloadedCluster{until: start.Add(c.busy)}
				q := &sequencerService{Server: &Server{cfg: Config{Cluster: b, Machine: fsm.New(fsm.Config{})}}}
				err := q.submitWithRetry(t.Context(), &group{started: start})
				var over *cluster.OverloadError
				if c.ok != (err == nil) || !c.ok && !errors.As(err, &over) {
					t.Fatalf("%v after %v", err, time.Since(start))
				}
				if took := time.Since(start); took > min(c.busy, streamPatience)+streamPoll || b.calls < 1 {
					t.Fatalf("took %v, %d calls", took, b.calls)
				}
			})
		})
	}
	ctx, leave := context.WithCancel(t.Context())
	leave()
	overloaded := &overloadedCluster{until: time.Now().Add(time.Hour)}
	q := &sequencerService{Server: &Server{cfg: Config{Cluster: overloaded, Machine: fsm.New(fsm.Config{})}}}
	if err := q.submitWithRetry(ctx, &group{started: time.Now()}); err == nil {
		t.Fatal("a caller that left waits for room")
	}
}
