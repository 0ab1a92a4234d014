package meter

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// Every call, and every byte that the server keeps for a call, counts for its holder, for the holder's caller and for
// the replica. A holder is a gRPC connection or an HTTP request. A caller is an identity, or without TLS a host.
//
// Calls beyond a limit are refused. Bytes cannot be refused, because they are in memory when they are counted. So the
// server closes the holder that has kept the most for the longest time. That is seldom the one that brought the last
// byte.

// Limits of calls and bytes in flight.
const (
	// MaxCalls is how many calls may be open at a time, and CallerCalls how many of them one caller may have.
	MaxCalls    = 32768
	CallerCalls = MaxCalls / 4
	// MaxHeldBytes bounds the unanswered requests and unread answers of all callers, and CallerHeldBytes those of one.
	MaxHeldBytes    = 256 << 20
	CallerHeldBytes = MaxHeldBytes / 2

	// LargestAnswer is the most that one call's answers count for. The receipts of a sweep are as large as the book,
	// and must reach a caller that reads them.
	LargestAnswer = CallerHeldBytes / 4
	// oldestHolder caps the age, in seconds, by which a holder's bytes are weighted.
	oldestHolder = 30
)

// usage is the calls and bytes of a holder, or their sum over several.
type usage struct{ calls, bytes atomic.Int64 }

func (u *usage) add(calls, bytes int64) {
	u.calls.Add(calls)
	u.bytes.Add(bytes)
}

// budget is the usage of all callers.
type budget struct {
	usage
	log   *slog.Logger
	freed atomic.Bool // a holder was closed for its memory, which has not been returned to the system yet

	mu      sync.Mutex // guards callers and their holders; no holder is closed under it
	callers map[string]*callerUsage
}

type callerUsage struct {
	usage
	who     string
	holders map[*Holder]struct{}
}

// Holder is a connection or request whose memory the server can free by closing it.
type Holder struct {
	usage
	all     *budget
	caller  *callerUsage
	address string
	close   func()       // must not block
	age     atomic.Int64 // seconds for which it has held bytes and given none back
	gone    atomic.Bool
}

func newBudget(log *slog.Logger) *budget {
	return &budget{log: log, callers: map[string]*callerUsage{}}
}

// Join adds a holder, which must leave in the end. closeIt frees its memory, and must not block.
func (m *Meter) Join(who, address string, closeIt func()) *Holder {
	b := m.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	c := b.callers[who]
	if c == nil {
		c = &callerUsage{who: who, holders: map[*Holder]struct{}{}}
		b.callers[who] = c
	}
	h := &Holder{all: b, caller: c, address: address, close: closeIt}
	c.holders[h] = struct{}{}
	return h
}

// Leave takes a holder and its usage out of the budget. It returns false if the holder had left already.
func (h *Holder) Leave() bool {
	if h.gone.Swap(true) {
		return false
	}
	h.Count(0, 0)
	h.all.mu.Lock()
	defer h.all.mu.Unlock()
	if delete(h.caller.holders, h); len(h.caller.holders) == 0 {
		delete(h.all.callers, h.caller.who)
	}
	return true
}

// evict closes a holder, and logs the reason.
func (h *Holder) evict(why string) {
	if held := h.bytes.Load(); h.Leave() {
		h.all.log.Warn("connection closed", "client", h.address, "reason", why, "held_bytes", held)
		h.all.freed.Store(true)
		h.close()
	}
}

// Count changes a holder's usage, and closes holders while the bytes exceed a limit. A holder that has left has no
// usage.
func (h *Holder) Count(calls, bytes int64) {
	h.add(calls, bytes)
	if h.gone.Load() {
		calls, bytes = calls-h.calls.Swap(0), bytes-h.bytes.Swap(0)
	}
	h.caller.add(calls, bytes)
	h.all.add(calls, bytes)
	if bytes < 0 {
		h.age.Store(0)
	}
	for bytes > 0 && (h.caller.bytes.Load() > CallerHeldBytes || h.all.bytes.Load() > MaxHeldBytes) {
		worst := h.all.nextToEvict()
		if worst == nil {
			return
		}
		worst.evict("its requests and unread answers take too much memory")
	}
}

// Reserve counts bytes that the holder could still do without. It refuses them if they would exceed the caller's limit.
func (h *Holder) Reserve(bytes int64) error {
	if h.caller.bytes.Load()+bytes > CallerHeldBytes {
		return &cluster.OverloadError{
			RetryAfter: time.Second, Reason: "the requests of " + h.caller.who + " take too much memory",
		}
	}
	h.Count(0, bytes)
	return nil
}

// nextToEvict returns the holder to close: of the caller with the most bytes, the one with the greatest product of
// bytes and age. It returns nil if the limits hold again.
func (b *budget) nextToEvict() (worst *Holder) {
	b.mu.Lock()
	defer b.mu.Unlock()
	largest := &callerUsage{}
	for _, c := range b.callers {
		if c.bytes.Load() > largest.bytes.Load() {
			largest = c
		}
	}
	most, staying := int64(0), int64(0) // another goroutine may be closing a holder, whose bytes are still in the sums
	for h := range largest.holders {
		bytes := h.bytes.Load()
		staying += bytes
		if weight := bytes * (1 + min(h.age.Load(), oldestHolder)); weight > most {
			worst, most = h, weight
		}
	}
	if staying <= CallerHeldBytes && b.bytes.Load() <= MaxHeldBytes {
		return nil
	}
	return worst
}

// tick makes the holders one second older.
func (b *budget) tick() {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, c := range b.callers {
		for h := range c.holders {
			if h.bytes.Load() > 0 {
				h.age.Add(1)
			}
		}
	}
}

// CheckCalls returns an error if the holder's caller, or the replica, has as many calls as it may have.
func (h *Holder) CheckCalls() error {
	switch {
	case h.caller.calls.Load() >= CallerCalls:
		return &cluster.OverloadError{RetryAfter: time.Second, Reason: fmt.Sprintf("%s has %d calls open", h.caller.who, CallerCalls)}
	case h.all.calls.Load() >= MaxCalls:
		return &cluster.OverloadError{RetryAfter: time.Second, Reason: fmt.Sprintf("this replica has %d calls open", MaxCalls)}
	}
	return nil
}
