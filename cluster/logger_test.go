package cluster

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/transport"
)

// A warning that Raft repeats is logged once a minute for each peer and cause, with the number of repetitions.
func TestRaftsRepeatedWarnings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var out bytes.Buffer
		l := newRaftLogger(slog.New(slog.NewTextHandler(&out, nil)))
		lines := func(event string) int { return strings.Count(out.String(), event) }
		for i := range 150 { // two and a half minutes
			for _, peer := range []string{"node2", "node3"} {
				l.With("of", "replication").Error("failed to heartbeat to", "peer", peer, "backoff time", i, "error", fmt.Errorf("read tcp :%d: refused", 40000+i))
			}
			l.Info("entering candidate state", "term", i)
			time.Sleep(time.Second)
		}
		if got := lines("peer=node2"); got != 3 || lines("peer=node3") != 3 || lines("repeated=59") != 4 {
			t.Errorf("%d lines of node2:\n%s", got, out.String())
		}
		if got := lines("entering candidate state"); got != 150 {
			t.Errorf("%d of 150 events that are no warnings", got)
		}
		l.Error("failed to heartbeat to", "peer", "node2", "error", errors.New("it waits for its invitation"))
		if lines("waits for its invitation") != 1 {
			t.Error("another cause is not logged at once")
		}
		l.Error("failed to make requestVote RPC", "error", errors.New(transport.ErrExcluded.Error()))
		if lines(`level=WARN msg="raft log" source=raft event="failed to make requestVote`) != 1 {
			t.Errorf("a peer that is not admitted yet is no warning:\n%s", out.String())
		}
	})
}
