package cluster

import (
	"context"

	"github.com/holdfast-rollup/holdfast/cluster/internal/roots"
	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
	"github.com/holdfast-rollup/holdfast/fsm"
)

// feedBuffer is the number of seals that a SealFeed holds.
const feedBuffer = 4096

// Root is one replica's claim about one seal. Node, Lineage, Index (in the Raft log) and Batch identify it. Root,
// Digest (of the replicated state outside the root) and HeaderHash must be equal on all replicas.
type Root = roots.Root

// SealFeed carries seals from the state machine to the node. It exists before both: its Add is the machine's OnSeal.
type SealFeed struct {
	ch chan fsm.SealInfo
}

// NewSealFeed returns an empty feed.
func NewSealFeed() *SealFeed { return &SealFeed{ch: make(chan fsm.SealInfo, feedBuffer)} }

// Add never blocks. When the feed is full the oldest seal is dropped: a root
// commits to the whole state, so a divergence shows in every later one.
func (f *SealFeed) Add(s fsm.SealInfo) { task.Offer(f.ch, s) }

// Roots returns the claims about the newest seal of a batch, by node; nil if none is kept. The caller owns the map.
func (n *Node) Roots(batch uint64) map[string]Root { return n.roots.Claims(batch) }

// MajorityRoot returns the root that a majority of the voters stated for the newest seal of a batch, if there is one.
func (n *Node) MajorityRoot(batch uint64) (Root, bool) { return n.roots.Majority(batch) }

// resign transfers leadership if this node leads.
func (n *Node) resign(ctx context.Context, successor string) error {
	if !n.raft.Leads() {
		return nil
	}
	return n.TransferLeadership(ctx, successor)
}
