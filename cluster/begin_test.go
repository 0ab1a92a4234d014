package cluster

import (
	"bytes"
	"encoding/gob"
	"io"
	"testing"
	"testing/synctest"
	"time"
)

// A leader that is stopped while it restores a recovered history finishes the restore first.
func TestALeaderClosesWhileItRestores(t *testing.T) {
	for _, n := range []int{1, 3} {
		synctest.Test(t, func(t *testing.T) {
			g := newMeshGroup(t, n, nil)
			(&client{g: g, session: 1}).commit(t)
			g.awaitEqual()
			for _, r := range g.replicas {
				r.wrap = func(l *ledger) Machine { return &slowLedger{ledger: l, restore: 3 * time.Second} }
				g.crash(r)
				r.cfg.Seams.Transport = g.net.transport(r.id)
				g.open(r)
			}
			leader, lineage := g.leader(), [16]byte{7}
			var recovered bytes.Buffer
			if err := gob.NewEncoder(&recovered).Encode(ledgerState{Lineage: lineage}); err != nil {
				t.Fatal(err)
			}
			node := leader.node
			node.tasks.Go(func() {
				_ = node.leadership.restore(t.Context(), func(w io.Writer) error { // leadership may end first
					_, err := recovered.WriteTo(w)
					return err
				})
			})
			time.Sleep(time.Second)
			g.crash(leader)
			if got := leader.ledger.Position().Lineage; got != lineage {
				t.Errorf("%d replicas: the leader stopped with lineage %x", n, got)
			}
		})
	}
}
