package cluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Intake slows down while another layer lags, to a rate that is not 0. It stops only when the backlog would fill the
// replicas' memory (backlog.go). A refused caller learns why, and when to try again.

// minRetry and maxRetry bound the delay that a refused caller is told.
const (
	minRetry = 5 * time.Millisecond
	maxRetry = time.Second
)

// intake slows admission while the zkVM layer or L1 is too far behind. Lag is counted in transitions, because batches
// differ in size, and a layer takes fewer transitions in a second if its batches are small. When the layer advances,
// intake admits as many transitions as the layer has processed. So in the long run intake is as fast as the slowest layer.
type intake struct {
	maxUnexecuted, maxUncommitted uint64 // transitions; 0 for no limit
	perTransition                 time.Duration

	mu   sync.Mutex // guards next
	next time.Time  // when the slowed rate allows more; generic cell rate algorithm

	refused atomic.Uint64 // transitions
}

func newIntake(c Config) *intake {
	return &intake{
		maxUnexecuted: c.MaxUnexecuted, maxUncommitted: c.MaxUncommitted,
		perTransition: time.Second / time.Duration(c.SlowRate),
	}
}

// backlog counts, for each layer, the accepted transitions from the first one of the layer's next sealed batch on.
type backlog struct{ unexecuted, uncommitted uint64 }

func backlogOf(c *cursor.Cursor) backlog {
	h := c.Heads()
	beyond := func(head uint64) uint64 {
		if next, ok := c.Batch(head + 1); ok && head < h.Sealed {
			return h.Applied + 1 - min(h.Applied+1, next.FirstSequence)
		}
		return 0
	}
	return backlog{unexecuted: beyond(h.Executed), uncommitted: beyond(h.Committed)}
}

// behind says which layer is beyond its limit; empty if none is.
func (in *intake) behind(b backlog) string {
	switch {
	case in.maxUnexecuted > 0 && b.unexecuted >= in.maxUnexecuted:
		return fmt.Sprintf("the zkVM layer is %d transitions behind", b.unexecuted)
	case in.maxUncommitted > 0 && b.uncommitted >= in.maxUncommitted:
		return fmt.Sprintf("anchoring is %d transitions behind", b.uncommitted)
	}
	return ""
}

// admit admits n transitions, or says when to try again. One call may exceed the slowed rate; the following calls wait for
// it.
func (in *intake) admit(b backlog, n int, now time.Time) error {
	why := in.behind(b)
	if why == "" {
		return nil
	}
	in.mu.Lock()
	defer in.mu.Unlock()
	if wait := in.next.Sub(now); wait > 0 {
		in.refused.Add(uint64(n))
		return &OverloadError{
			RetryAfter: min(max(wait, minRetry), maxRetry),
			Reason:     fmt.Sprintf("%s, intake is slowed to %d transitions per second", why, time.Second/in.perTransition),
		}
	}
	in.next = now.Add(time.Duration(n) * in.perTransition)
	return nil
}
