package cluster

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
)

// stuckLedger is a state machine that answers nothing until it is released.
type stuckLedger struct {
	*ledger
	released chan struct{}
}

func (s *stuckLedger) Unfinalized() []fsm.SealInfo {
	<-s.released
	return s.ledger.Unfinalized()
}

// The leader, a follower, and a replica that has lost all others are alive; one whose state machine hangs is not.
func TestAlive(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newMeshGroup(t, 3, nil)
		lead := g.leader()
		alive := func(r *replica) error {
			ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
			defer cancel()
			return r.current().Alive(ctx)
		}
		for _, r := range g.replicas {
			if err := alive(r); err != nil {
				t.Errorf("%s, led by %s: %v", r.id, lead.id, err)
			}
		}
		for _, r := range g.followers(lead) {
			g.net.partition(lead.id, r.id, true)
		}
		if err := alive(lead); err != nil {
			t.Errorf("%s, alone: %v", lead.id, err)
		}
		hung := g.followers(lead)[0]
		released := make(chan struct{})
		hung.wrap = func(l *ledger) Machine { return &stuckLedger{l, released} }
		g.crash(hung)
		g.restart(hung)
		if err := alive(hung); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s, whose state machine hangs: %v", hung.id, err)
		}
		close(released)
	})
}
