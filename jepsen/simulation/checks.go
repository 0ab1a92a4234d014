package simulation

import (
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// checks has the first finding of a run, and compares the replicas with each other and with their own past.
type checks struct {
	stop func() // ends the run

	mu     sync.Mutex // guards the fields below
	broken error      // the first finding
	seals  map[seal]fsm.SealInfo
	lives  map[*fsm.Machine]seen // newest of each life of a replica
}

// seen is the last state that a replica showed.
type seen struct {
	heads     cursor.Heads
	rollbacks int
}

func newChecks(stop func()) *checks {
	return &checks{stop: stop, seals: map[seal]fsm.SealInfo{}, lives: map[*fsm.Machine]seen{}}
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
	lineage      *lineage
	index, batch uint64
}

// sealed checks invariant 1: the same index gives the same root on every replica, in every life of it.
func (c *checks) sealed(p *process, info fsm.SealInfo) (first bool) {
	at := seal{p.lineage, info.Index, info.Batch}
	c.mu.Lock()
	known, again := c.seals[at]
	c.seals[at] = info
	c.mu.Unlock()
	if again && known != info {
		c.fail("invariant 1: %s sealed %+v, before it was %+v", p.replica.id, info, known)
	}
	return !again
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
