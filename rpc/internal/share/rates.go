package share

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/holdfast-rollup/holdfast/cluster"
)

// maxIdentities is the number of identities from which the server forgets the idle ones.
const maxIdentities = 4096

// Limit has the rate limits of one identity.
type Limit struct{ messages, bytes *rate.Limiter }

// Rates has the rate limits of all identities.
type Rates struct {
	messages, bytes int // per second
	burst           int // bytes of the largest message

	mu sync.Mutex // guards of
	of map[string]*Limit
}

// NewRates allows each identity so many messages and bytes per second; 0 for no limit. A single message may always have
// the largest size.
func NewRates(messages, bytes, largest int) *Rates {
	return &Rates{messages: messages, bytes: bytes, burst: largest, of: map[string]*Limit{}}
}

// Of returns the limits of an identity.
func (l *Rates) Of(who string) *Limit {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b := l.of[who]; b != nil {
		return b
	}
	if len(l.of) >= maxIdentities {
		now := time.Now()
		for old, b := range l.of { // a full bucket has nothing to remember
			if b.messages.TokensAt(now) >= float64(b.messages.Burst()) && b.bytes.TokensAt(now) >= float64(b.bytes.Burst()) {
				delete(l.of, old)
			}
		}
	}
	b := &Limit{messages: bucket(l.messages, l.messages), bytes: bucket(l.bytes, max(l.bytes, l.burst))}
	l.of[who] = b
	return b
}

// bucket makes a rate limiter that holds one second's messages or bytes.
func bucket(perSecond, burst int) *rate.Limiter {
	if perSecond <= 0 {
		return rate.NewLimiter(rate.Inf, burst)
	}
	return rate.NewLimiter(rate.Limit(perSecond), burst)
}

// Take accepts a message of this many bytes, or returns an error that says when
// to try again.
func (b *Limit) Take(_ context.Context, who string, bytes int) error {
	now := time.Now()
	for _, one := range []struct {
		of    *rate.Limiter
		n     int
		units string
	}{{b.messages, 1, "messages"}, {b.bytes, bytes, "bytes"}} {
		r := one.of.ReserveN(now, one.n)
		if d := r.DelayFrom(now); d > 0 {
			r.CancelAt(now)
			return rateExceeded(who, one.units, d)
		}
	}
	return nil
}

// Wait accepts a message of this many bytes as soon as the limits allow.
// Meanwhile HTTP/2's flow control slows down the sender of the stream.
func (b *Limit) Wait(ctx context.Context, who string, bytes int) error {
	if err := b.messages.Wait(ctx); err != nil {
		return rateExceeded(who, "messages", time.Second)
	}
	if err := b.bytes.WaitN(ctx, bytes); err != nil {
		return rateExceeded(who, "bytes", time.Second)
	}
	return nil
}

// TakeUpTo accepts as many of n messages as the limit allows now, and returns their number. A nil limit accepts all.
func (b *Limit) TakeUpTo(n int) int {
	if b == nil || n == 0 {
		return n
	}
	now := time.Now()
	for n > 0 && !b.messages.AllowN(now, n) {
		n = min(n-1, int(b.messages.TokensAt(now))) // another call may take some of these first
	}
	return max(n, 0)
}

func rateExceeded(who, units string, retry time.Duration) error {
	return &cluster.OverloadError{RetryAfter: retry, Reason: fmt.Sprintf("%s takes more %s per second than one identity may", who, units)}
}
