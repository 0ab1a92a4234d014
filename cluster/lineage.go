package cluster

import (
	"cmp"
	"errors"
	"log/slog"
	"sync"

	"github.com/holdfast-rollup/holdfast/cluster/storage"
)

// A directory belongs to one lineage. A replica of another lineage than the majority's ends its process.

// lineageGuard records this replica's lineage, and counts the peers that have another one.
type lineageGuard struct {
	node *Node

	mu      sync.Mutex      // guards foreign; nothing blocks under it
	foreign map[string]bool // peers that refused our lineage
}

// current returns the lineage that this node states in a hello.
func (lg *lineageGuard) current() [16]byte {
	n := lg.node
	return cmp.Or(n.machine.Position().Lineage, n.dir.Lineage())
}

// learn records the lineage once the state machine knows it.
func (lg *lineageGuard) learn() {
	n := lg.node
	for n.tasks.Context().Err() == nil {
		index := n.machine.AppliedIndex()
		if lineage := n.machine.Position().Lineage; lineage != ([16]byte{}) {
			if err := errors.Join(n.dir.SetInitialized(), n.dir.SetLineage(lineage)); err != nil {
				n.fatal(err)
			}
			return
		}
		if err := n.machine.WaitApplied(n.tasks.Context(), index+1); err != nil {
			return // the node closes, or the machine has called its own OnFatal
		}
	}
}

// refusedBy notes that a peer refused this node's lineage. If a majority does, this directory
// belongs to another history, and the process ends.
func (lg *lineageGuard) refusedBy(peer string, err *storage.ForeignError) {
	n := lg.node
	lg.mu.Lock()
	lg.foreign[peer] = true
	count := len(lg.foreign)
	lg.mu.Unlock()
	n.logger.Error("peer has another lineage", slog.String("peer", peer), slog.Any("error", err))
	if count > len(n.peers.Peers())/2 {
		n.fatal(err)
	}
}
