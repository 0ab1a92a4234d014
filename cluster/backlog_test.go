package cluster

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// The leader refuses transitions at a quarter of the smallest member's memory, or at too many batches. It says why,
// shows it before, and resumes by itself.
func TestFullBacklogStopsIntake(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		memories := []uint64{0, 4000, 8000} // the first is of a release that reports none
		g := newMeshGroup(t, 3, func(c *Config) { c.MemoryBytes, memories = memories[0], append(memories[1:], memories[0]) })
		l := g.leader()
		time.Sleep(10 * membersInterval)
		for _, r := range append(g.followers(l), l) {
			if got := r.node.Memory(); got != 4000 {
				t.Fatalf("the smallest member has %d bytes", got)
			}
		}
		sequence := uint64(1)
		for _, c := range []struct {
			backlog fsm.Backlog
			fill    float64
		}{
			{fsm.Backlog{Bytes: 500}, 0.5},
			{fsm.Backlog{Bytes: 1000}, 1},
			{fsm.Backlog{Batches: fsm.MaxUnfinalized}, 1},
			{fsm.Backlog{Bytes: 999}, 0.999},
		} {
			l.ledger.backlog.Store(&c.backlog)
			_, _, err := l.node.Submit(t.Context(), []command.Submission{submission(1, sequence)}, nil)
			if err == nil {
				sequence++
			}
			over, refused := errors.AsType[*OverloadError](err)
			if refused != (c.fill == 1) || refused && !strings.Contains(over.Reason, "not final") || !refused && err != nil {
				t.Errorf("%+v: %v", c.backlog, err)
			}
			if s := l.node.Status(); s.BacklogFill != c.fill || s.Backlog == "" || s.InFlight != 0 {
				t.Errorf("%+v: fill %v, %q, %d in flight", c.backlog, s.BacklogFill, s.Backlog, s.InFlight)
			}
			if _, _, err = l.node.Submit(t.Context(), nil, []command.Ack{{Session: 1, Low: 1}}); err != nil {
				t.Errorf("%+v: an acknowledgement: %v", c.backlog, err)
			}
		}
	})
}
