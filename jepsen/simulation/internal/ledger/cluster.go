package ledger

import (
	"math"
	"slices"
	"sort"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
)

// Cluster is the log of one cluster, from its founding or recovery until it is lost.
type Cluster struct {
	l       *Ledger
	before  *Cluster // that was lost last
	lineage [16]byte
	// copied says that all replicas run on older copies. They must accept nothing, so they have nothing to lose.
	copied    bool
	steps     []step
	acked     uint64             // the highest Raft index of a receipt
	rollbacks []*rollback        // that an operator has asked for
	stopped   bool               // the operator has halted intake
	yields    []*sealed          // the chains on L1 that it may adopt
	removals  map[uint64][]*node // by the number of the rollback
	cancelled map[*node]bool     // the orders that stand, and that removed transitions had cancelled
}

// State is what a state machine holds.
type State struct {
	Lineage  [16]byte
	Sealed   [32]byte // the header hash of the newest batch; zero if there is none
	Unsealed []command.Transition

	RolledBack bool // the entry has gone back to the end of a batch, whatever it has added afterwards
	Protects   bool // the minimum version is at least 6
	Settles    bool // the entry has taken removed batches from their queue
}

// step is the state after an entry of the log.
type step struct {
	index uint64
	time  time.Time
	batch *sealed
	tip   *node
}

// NewCluster records that a cluster is founded or recovered.
func (l *Ledger) NewCluster() *Cluster {
	defer l.lock()()
	l.newest = &Cluster{l: l, before: l.newest, removals: map[uint64][]*node{}, cancelled: map[*node]bool{}}
	return l.newest
}

// Copy records that all replicas start again on copies of their disks, which had applied the log up to an index.
func (c *Cluster) Copy(index uint64) *Cluster {
	older := c.l.NewCluster()
	defer c.l.lock()()
	older.lineage, older.copied, older.steps = c.lineage, true, slices.Clip(c.upTo(index))
	return older
}

func (c *Cluster) upTo(index uint64) []step {
	return c.steps[:sort.Search(len(c.steps), func(i int) bool { return c.steps[i].index > index })]
}

// at returns the state at a Raft index.
func (c *Cluster) at(index uint64) step {
	if steps := c.upTo(index); len(steps) > 0 {
		return steps[len(steps)-1]
	}
	empty := c.l.batch(hash{})
	return step{batch: empty, tip: empty.end}
}

func (c *Cluster) now() step { return c.at(math.MaxUint64) }

// Index returns the Raft index of the newest recorded entry.
func (c *Cluster) Index() uint64 {
	defer c.l.lock()()
	return c.now().index
}

// Header returns the header of a batch of the cluster's present history.
func (c *Cluster) Header(number uint64) (_ batch.Header, exists bool) {
	defer c.l.lock()()
	b := c.now().batch.at(number)
	return b.Header, b.Number == number
}

// Applied records the state after the next entry, or the state that a recovered cluster begins with. It checks that
// whatever the entry removes has a permit.
func (c *Cluster) Applied(index uint64, s State) {
	defer c.l.lock()()
	if s.RolledBack && len(s.Unsealed) > 0 { // the protective acts may be the same nodes as before
		c.applied(index, State{Lineage: s.Lineage, Sealed: s.Sealed, Protects: s.Protects})
		s.Settles = true
	}
	c.applied(index, s)
}

func (c *Cluster) applied(index uint64, s State) {
	before, after := c.now(), step{index: index, time: time.Now(), batch: c.l.batch(s.Sealed)}
	c.l.settling = s.Settles
	after.tip, c.l.settling = c.l.extend(after.batch.end, s.Unsealed), false
	for n := after.tip; n != nil && n.index == 0; n = n.parent {
		n.index = index
	}
	if len(c.steps) == 0 && c.before != nil { // a recovery
		for _, n := range c.l.nodes {
			n.doubtful = false
		}
		doubt(after.tip.after(0))
	}
	c.lineage, c.steps = s.Lineage, append(c.steps, after)
	if s.Settles {
		c.settled(after.tip.after(before.tip.sequence))
	} else {
		c.checkStopped(before.tip, after.tip)
	}
	if kept := before.tip.common(after.tip); kept != before.tip && !c.copied {
		c.rolledBack(before, kept)
		c.noteRemoved(before.tip, kept, s.Protects)
		for _, n := range before.tip.after(kept.sequence) {
			n.doubtful = false // an exit is applied again, and may be the same node
		}
	}
}

// lost reports whether the cluster has at any time after an index been without a history.
func (c *Cluster) lost(n *node, index uint64) bool {
	steps := c.steps[len(c.upTo(index)):]
	for i, s := range steps {
		if shrunk := i == 0 || s.tip.sequence < steps[i-1].tip.sequence; shrunk && !s.tip.contains(n) {
			return true
		}
	}
	return false
}
