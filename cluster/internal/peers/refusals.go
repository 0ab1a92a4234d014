package peers

import (
	"maps"
	"sync"
	"time"
)

// Refusals counts the peers that refuse this replica at present. A peer that still refuses is dialled again and again,
// so a refusal expires after MaxStatusAge. Otherwise those of peers that have been repaired or removed since would add
// up to a majority that never existed. The zero value is empty, and is safe for concurrent use.
type Refusals struct {
	mu sync.Mutex
	at map[string]time.Time // of each peer's latest refusal
}

// Add records a refusal, and returns how many peers refuse.
func (r *Refusals) Add(peer string) int {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[string]time.Time{}
	}
	r.at[peer] = time.Now()
	maps.DeleteFunc(r.at, func(_ string, at time.Time) bool { return time.Since(at) > MaxStatusAge })
	return len(r.at)
}

// remove drops a peer's refusal before it expires.
func (r *Refusals) remove(peer string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.at, peer)
}
