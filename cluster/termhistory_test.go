package cluster

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-rollup/holdfast/cluster/internal/admission"
)

// Invariant 6: no leader makes a replica delete committed entries, and the replica reports them.
func TestCommittedEntriesStay(t *testing.T) {
	t.Parallel()
	for store, tune := range logStores {
		t.Run(store, func(t *testing.T) {
			t.Parallel()
			g := newTCP(t, 1, tune)
			g.submitIn(t, 1)
			n := g.replicas[0].node
			last := n.machine.AppliedIndex()
			err := n.stores.Log.DeleteRange(last, last+5)
			lost, ok := errors.AsType[*admission.CommittedError](err)
			if !ok || lost.First != last || lost.Last != last {
				t.Errorf("entry %d: %v", last, err)
			}
			if !strings.Contains(n.gate.Problem(), fmt.Sprintf("entries %d to %d", last, last)) {
				t.Errorf("it says %q", n.gate.Problem())
			}
			if err = n.stores.Log.DeleteRange(last+1, last+5); err != nil {
				t.Errorf("entries that were never committed: %v", err)
			}
		})
	}
}
