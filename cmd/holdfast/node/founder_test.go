package node

import (
	"context"
	"log/slog"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster"
)

func TestAnEmptyFounderRecallsItsVoters(t *testing.T) {
	archive := openTestArchive(t, "file://"+t.TempDir())
	voters := []cluster.Peer{{ID: "a", Addr: "127.0.0.1:1"}, {ID: "b", Addr: "127.0.0.1:2"}, {ID: "c", Addr: "127.0.0.1:3"}}
	for _, count := range []int{2, 3, 1} { // the cluster grows, and shrinks again
		c := cluster.Config{NodeID: "a", Cluster: "book", DataDir: t.TempDir(), Peers: voters[:1]}
		f := founderOf(&c, archive, slog.New(slog.DiscardHandler))
		if err := f.write(t.Context(), voters[1:count]); err != nil {
			t.Fatal(err)
		}
		if err := f.recall(t.Context(), &c); err != nil || len(c.Peers) != count || c.Join != (count == 2) {
			t.Errorf("%d voters: peers %v, join %t", count, c.Peers, c.Join)
		}
	}
	c := cluster.Config{NodeID: "a", Cluster: "book", DataDir: t.TempDir(), Peers: voters[:1]}
	unanswered, cancel := context.WithCancel(t.Context())
	cancel()
	f := founderOf(&c, archive, slog.New(slog.DiscardHandler))
	if err := f.recall(unanswered, &c); err == nil {
		t.Error("an empty founder starts although its archive does not answer")
	}
}
