package server

import (
	"sync"

	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// What must hold here: a caller that waits for news at a replica without contact to the cluster gets an error, and can
// wait at another replica. An election does not end a wait.

// leaderless is how many checks in a row, one each readinessInterval, find no leader before a replica counts as cut off.
// An election takes less time.
const leaderless = 5

// errCutOff is the error for a caller that waits at a replica that is cut off.
var errCutOff = fail(wire.ReasonStale, "this replica has known no leader for %v", leaderless*readinessInterval)

// contact says whether this replica has contact with the cluster.
type contact struct {
	mu     sync.Mutex    // guards the fields below
	missed int           // checks in a row that found no leader
	lost   chan struct{} // closed when there are too many; replaced when there is a leader again
}

func newContact() *contact { return &contact{lost: make(chan struct{})} }

// look notes whether a leader is known. A replica forgets a leader that it does not hear, and a leader without a majority
// steps down.
func (c *contact) look(led bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !led {
		if c.missed++; c.missed == leaderless {
			close(c.lost)
		}
		return
	}
	if c.missed >= leaderless {
		c.lost = make(chan struct{})
	}
	c.missed = 0
}

// cutOff returns a channel that is closed when this replica is cut off.
func (c *contact) cutOff() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.lost
}

func (c *contact) isCutOff() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.missed >= leaderless
}
