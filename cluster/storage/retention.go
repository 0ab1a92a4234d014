package storage

import (
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// A member that receives and restores a snapshot needs the entries behind it afterwards. Under load the leader would compact
// them meanwhile, send the next snapshot, and never get the member to follow. So the leader keeps them until the member has
// caught up, while the log holds less than half of its budget.

// keepLimit is how long entries are kept for a member that confirms none of them.
const keepLimit = time.Minute

// Keeper knows which entries this leader keeps for each member.
type Keeper struct {
	mu    sync.Mutex // guards needs
	needs map[raft.ServerID]*need
}

// need says which entries one member still needs.
type need struct {
	lastIndex uint64    // last entry that the member has; Raft compares it before it sends the next one
	receiving int       // snapshots that are being sent
	changedAt time.Time // when lastIndex was last set
}

// Begin notes that this leader sends a member the snapshot of an index. The caller calls End when the member has restored
// the snapshot, or failed to.
func (k *Keeper) Begin(id raft.ServerID, index uint64) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.needs == nil {
		k.needs = map[raft.ServerID]*need{}
	}
	n := k.needs[id]
	if n == nil {
		n = &need{}
		k.needs[id] = n
	}
	n.lastIndex, n.changedAt = index, time.Now()
	n.receiving++
}

// End notes that a snapshot is no longer being sent.
func (k *Keeper) End(id raft.ServerID) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if n := k.needs[id]; n != nil {
		n.changedAt = time.Now()
		n.receiving--
	}
}

// Confirmed notes that a member has the entries of a request. A request that was not full reached the end of the log, so
// the member has caught up.
func (k *Keeper) Confirmed(id raft.ServerID, q *raft.AppendEntriesRequest, full int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	n := k.needs[id]
	switch {
	case n == nil || n.receiving > 0:
	case len(q.Entries) < full:
		delete(k.needs, id)
	default:
		n.lastIndex, n.changedAt = q.PrevLogEntry+uint64(len(q.Entries)), time.Now()
	}
}

// compactionLimit returns the index up to which a compaction may go: last, or less if a member still needs entries.
func (k *Keeper) compactionLimit(last uint64) uint64 {
	k.mu.Lock()
	defer k.mu.Unlock()
	for id, n := range k.needs {
		if n.receiving == 0 && time.Since(n.changedAt) > keepLimit {
			delete(k.needs, id)
			continue
		}
		last = min(last, n.lastIndex-1)
	}
	return last
}
