package server

import (
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// The cluster takes a bounded number of transitions at a time. An identity may have three quarters of the room that the
// others leave. So identities that flood end with equal parts, and there is always room for one that sends little
// (Choudhury and Hahne, "Dynamic queue length thresholds for shared-memory packet switches", 1998).

// inFlight counts the transitions of each identity that have no outcome yet.
type inFlight struct {
	most int

	mu    sync.Mutex // guards the fields below
	total int
	of    map[string]int
}

func newInFlight(most int) *inFlight { return &inFlight{most: most, of: map[string]int{}} }

// admit counts n transitions until release, or refuses them. A caller without an identity is not counted.
func (f *inFlight) admit(c caller, n int) error {
	if !c.proven {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	own := f.of[c.who]
	if room := f.most - (f.total - own); own > 0 && own+n > room*3/4 {
		return &cluster.OverloadError{RetryAfter: 10 * time.Millisecond, Reason: c.who + " has its share of the transitions in flight"}
	}
	f.of[c.who] += n
	f.total += n
	return nil
}

func (f *inFlight) release(c caller, n int) {
	if !c.proven {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	f.total -= n
	if f.of[c.who] -= n; f.of[c.who] == 0 {
		delete(f.of, c.who)
	}
}
