package simulation

import (
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/batch"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
	"github.com/holdfast-rollup/holdfast/fsm/tree"
)

// The checks know nothing of the rules in fsm/state; the models have their own.

type checks struct {
	queue func() []command.Transition // l1.finalQueue
	stop  func()                      // ends the run

	mu        sync.Mutex // guards the fields below; queue is not called while it is held
	broken    error      // the first finding
	seals     map[seal]fsm.SealInfo
	batches   map[uint64]fsm.SealInfo // by number
	finalized uint64
	lives     map[*fsm.Machine]seen     // newest of each life of a replica
	funds     map[tree.Hash]*batchFunds // by header hash
	created   []uint64                  // accounts that entries of the queue named
}

// seen is the last state that a replica showed.
type seen struct {
	heads     cursor.Heads
	rollbacks int
}

func newChecks(queue func() []command.Transition, stop func()) *checks {
	return &checks{
		queue: queue, stop: stop, seals: map[seal]fsm.SealInfo{}, batches: map[uint64]fsm.SealInfo{},
		lives: map[*fsm.Machine]seen{}, funds: map[tree.Hash]*batchFunds{},
	}
}

func (c *checks) fail(format string, args ...any) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.broken == nil {
		c.broken = fmt.Errorf(format, args...)
		c.stop()
	}
}

func (c *checks) err() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.broken
}

func (c *checks) count() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.seals)
}

// seal is a batch and the Raft index at which it was sealed: a group that is shared among batches seals several at one.
type seal struct {
	lineage      int
	index, batch uint64
}

// sealed checks invariant 1: the same index gives the same root on every
// replica, in every life of it.
func (c *checks) sealed(p *process, info fsm.SealInfo) {
	id, at := p.replica.id, seal{p.lineage.number, info.Index, info.Batch}
	c.mu.Lock()
	known, again := c.seals[at]
	if c.seals[at] = info; !again && !p.lineage.stale { // otherwise a replica catches up, or goes through its past
		c.batches[info.Batch] = info
	}
	c.mu.Unlock()
	if again && known != info {
		c.fail("invariant 1: %s sealed %+v, before it was %+v", id, info, known)
	}
}

// heads checks invariant 2. A replica that starts again may begin further back. Within its life a reorganization may
// take the committed and proven heads back, and a rollback all but the finalized one.
func (c *checks) heads(id string, m *fsm.Machine) {
	cur := m.Cursor()
	h, rollbacks := cur.Heads(), len(cur.Rollbacks())
	if h.Sealed < h.Executed || h.Executed < h.Committed || h.Committed < h.Proven || h.Proven < h.Finalized ||
		h.Published > h.Sealed || h.Committed > h.Published {
		c.fail("invariant 2: %s has heads out of order: %+v", id, h)
	}
	c.mu.Lock()
	if cur.HaltedFor(cursor.HaltRecoveredWithoutL1) == 0 { // that halt says that L1 has confirmed none of the heads
		c.finalized = max(c.finalized, h.Finalized)
	}
	before := c.lives[m]
	c.lives[m] = seen{h, rollbacks}
	c.mu.Unlock()
	last := before.heads
	if h.Finalized < last.Finalized || rollbacks <= before.rollbacks &&
		(h.Sealed < last.Sealed || h.Executed < last.Executed || h.Published < last.Published) {
		c.fail("invariant 2: heads of %s moved back from %+v to %+v", id, last, h)
	}
}

// clockTolerance is how far the log's time may be from the true one.
const clockTolerance = 2 * time.Second

// notAhead checks that the log's time follows no clock that is ahead.
func (c *checks) notAhead(id string, m *fsm.Machine) {
	if ahead := time.Until(time.UnixMilli(m.Status().ClockMs)); ahead > clockTolerance {
		c.fail("the log's time at %s is %v ahead", id, ahead.Round(time.Second))
	}
}

// header returns the header of the batch that was last sealed under a number.
func (c *checks) header(number uint64) (batch.Header, bool) {
	c.mu.Lock()
	hash := c.batches[number].HeaderHash
	c.mu.Unlock()
	return c.headerOf(hash)
}

func (c *checks) headerOf(hash tree.Hash) (batch.Header, bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if x := c.funds[hash]; x != nil {
		return x.header, true
	}
	return batch.Header{}, false
}

// chain checks invariant 5: the contract holds the cluster's headers. Until the take-over, the last commits of a lost
// cluster may still land.
func (c *checks) chain(at *contractState) {
	for _, held := range at.committed {
		if h, ok := c.header(held.Number); !ok {
			c.fail("invariant 5: L1 holds batch %d, which no replica sealed", held.Number)
		} else if h != held {
			if _, sealed := c.headerOf(held.Hash()); sealed && h.Lineage != held.Lineage {
				continue
			}
			c.fail("invariant 5: L1 holds header %x for batch %d, the cluster %x", held.Hash(), h.Number, h.Hash())
		}
	}
}

// final checks that the contract has verified every batch that a replica ever showed as finalized.
func (c *checks) final(at *contractState) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at.verified < c.finalized {
		return fmt.Errorf("%d batches finalized, %d verified on L1", c.finalized, at.verified)
	}
	return nil
}
