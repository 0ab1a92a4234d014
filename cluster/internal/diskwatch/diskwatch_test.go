package diskwatch

import (
	"context"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster/internal/peers"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/cluster/proto/holdfast/peer/v1"
	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// leader is the Raft of a leader of a, b and c.
type leader struct{ Raft }

func (leader) Leads() bool      { return true }
func (leader) Voters() []string { return []string{"a", "b", "c"} }

// stallsAfter returns the verdict on a leader that stalls after a time.
func stallsAfter(d time.Duration) func() string {
	at := time.Now().Add(d)
	return func() string {
		if time.Now().Before(at) {
			return ""
		}
		return "stalled"
	}
}

// A leader refuses writes that could not be committed, and steps down only for a better voter, once per pause.
func TestDecisionsOfALeader(t *testing.T) {
	const reserve = 1 << 30
	fit, full := &peerv1.NodeStatus{LastIndex: 1}, &peerv1.NodeStatus{DiskRefuses: "full"}
	slow := &peerv1.NodeStatus{LastIndex: 2, SlowestWriteUs: 600_000}
	for name, c := range map[string]struct {
		free      uint64
		stalls    time.Duration
		b, c      *peerv1.NodeStatus
		refuses   bool
		transfers string // within 15 s
	}{
		"all is well":            {2 * reserve, time.Hour, fit, fit, false, ""},
		"one follower is full":   {2 * reserve, time.Hour, fit, full, false, ""},
		"both followers are":     {2 * reserve, time.Hour, full, full, true, ""},
		"the leader is full":     {reserve - 1, time.Hour, fit, slow, true, "bb"},
		"and a follower too":     {reserve - 1, time.Hour, fit, full, true, ""},
		"and the others slow":    {reserve - 1, time.Hour, slow, slow, true, ""},
		"the leader has stalled": {2 * reserve, 10 * time.Second, slow, fit, false, "c"},
	} {
		synctest.Test(t, func(t *testing.T) {
			set := peers.NewSet(peers.NewBook("a", []peers.Peer{{ID: "b"}, {ID: "c"}}), 0, nil)
			space := func() (free, total uint64, err error) { return c.free, 10 * reserve, nil }
			disk := storage.Config{DiskReserve: reserve, LogBudget: 1 << 20, Seams: storage.Seams{Space: space}}
			transfers := ""
			w := New(Config{
				Self: "a", SlowLimit: time.Second, Stalled: stallsAfter(c.stalls), Raft: leader{},
				Disk: storage.NewDiskGuard(disk), Writes: &storage.WriteWatch{}, Peers: set,
				Tasks: task.NewGroup(t.Context()), Logger: slog.New(slog.DiscardHandler),
				StepDown: func(bool, func(string) bool) bool { return false },
				Transfer: func(_ context.Context, to string) error { transfers += to; return nil },
			})
			for range 30 {
				for id, reported := range map[string]*peerv1.NodeStatus{"b": c.b, "c": c.c} {
					s := proto.CloneOf(reported)
					s.Node = id
					set.Record(s, 0)
				}
				w.yieldIfDue(w.poll(time.Now()), time.Now())
				time.Sleep(pollInterval)
			}
			if (w.Refusal() != "") != c.refuses || transfers != c.transfers {
				t.Errorf("%s: refusal %q, transfers to %q", name, w.Refusal(), transfers)
			}
		})
	}
}

// The time that the manual gives a stalled leader beyond its limit is needed for the election.
func TestAStallEndsOnTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		tasks, from := task.NewGroup(t.Context()), time.Now().Add(time.Millisecond)
		var after time.Duration
		tasks.Go(New(Config{
			SlowLimit: time.Second, Stalled: stallsAfter(10*time.Second + time.Millisecond), Raft: leader{},
			Writes: &storage.WriteWatch{}, Peers: peers.NewSet(peers.NewBook("a", nil), 0, nil),
			Tasks: tasks, Logger: slog.New(slog.DiscardHandler),
			StepDown: func(bool, func(string) bool) bool { after = time.Since(from); return true },
		}).Run)
		time.Sleep(15 * time.Second)
		tasks.Cancel()
		if <-tasks.Wait(); after < 10*time.Second || after > 10100*time.Millisecond {
			t.Errorf("it steps down after %v", after)
		}
	})
}

// If the stall ends during a transfer that fails, the step-down must still know its reason, and so can drop it.
func TestAStepDownAfterATransferKnowsOfTheStall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		set := peers.NewSet(peers.NewBook("a", []peers.Peer{{ID: "b"}, {ID: "c"}}), 0, nil)
		set.Record(&peerv1.NodeStatus{Node: "b"}, 0)
		set.Record(&peerv1.NodeStatus{Node: "c"}, 0)
		why, told := "stalled", false
		w := New(Config{
			Self: "a", SlowLimit: time.Second, Raft: leader{}, Peers: set, Logger: slog.New(slog.DiscardHandler),
			Stalled:  func() string { return why },
			Transfer: func(context.Context, string) error { why = ""; return context.DeadlineExceeded },
			StepDown: func(stalled bool, _ func(string) bool) bool { told = stalled; return false },
		})
		if err := w.Yield(t.Context(), why); err == nil || !told {
			t.Errorf("%v; told of the stall: %t", err, told)
		}
	})
}
