package server

import (
	"context"
	"fmt"
	"sync"
	"time"

	"golang.org/x/time/rate"
	"google.golang.org/protobuf/proto"

	"github.com/holdfast-rollup/holdfast/cluster"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// Each identity has one rate limit at this replica, for all its connections together. Without TLS there are no identities and
// no rate limits.

// Rate limits each identity.
type Rate struct {
	// Messages per second, calls and messages of streams alike; 0 for no limit. A message of SubmitShared counts once for
	// each of its calls.
	Messages int
	// Bytes per second; 0 for no limit. A single message may always have the
	// largest size that the server accepts.
	Bytes int
}

// maxRateLimits is the number of identities from which the server forgets the idle ones.
const maxRateLimits = 4096

// rateLimit has the rate limits of one identity.
type rateLimit struct{ messages, bytes *rate.Limiter }

// rateLimits has the rate limits of all identities.
type rateLimits struct {
	rate  Rate
	burst int // bytes of the largest message

	mu sync.Mutex // guards of
	of map[string]*rateLimit
}

func newRateLimits(r Rate, largest int) *rateLimits {
	return &rateLimits{rate: r, burst: largest, of: map[string]*rateLimit{}}
}

// forCaller returns a caller's rate limits; nil for a replica, and without TLS.
func (l *rateLimits) forCaller(c caller) *rateLimit {
	if !c.proven || c.node() {
		return nil
	}
	return l.forIdentity(c.who, time.Now())
}

func (l *rateLimits) forIdentity(who string, now time.Time) *rateLimit {
	l.mu.Lock()
	defer l.mu.Unlock()
	if b := l.of[who]; b != nil {
		return b
	}
	if len(l.of) >= maxRateLimits {
		for old, b := range l.of { // a full bucket has nothing to remember
			if b.messages.TokensAt(now) >= float64(b.messages.Burst()) && b.bytes.TokensAt(now) >= float64(b.bytes.Burst()) {
				delete(l.of, old)
			}
		}
	}
	b := &rateLimit{messages: bucket(l.rate.Messages, l.rate.Messages), bytes: bucket(l.rate.Bytes, max(l.rate.Bytes, l.burst))}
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

// take accepts a message of this many bytes, or returns an error that says when
// to try again.
func (b *rateLimit) take(_ context.Context, who string, bytes int) error {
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

// wait accepts a message of this many bytes as soon as the limits allow.
// Meanwhile HTTP/2's flow control slows down the sender of the stream.
func (b *rateLimit) wait(ctx context.Context, who string, bytes int) error {
	if err := b.messages.Wait(ctx); err != nil {
		return rateExceeded(who, "messages", time.Second)
	}
	if err := b.bytes.WaitN(ctx, bytes); err != nil {
		return rateExceeded(who, "bytes", time.Second)
	}
	return nil
}

// takeUpTo accepts as many of n messages as the limit allows now, and returns their number. A nil limit accepts all.
func (b *rateLimit) takeUpTo(n int) int {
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

// sizeOf returns the size of a message in its encoded form, in bytes.
func sizeOf(req any) int {
	switch m := req.(type) {
	case *wire.Raw:
		return len(*m)
	case proto.Message:
		return proto.Size(m)
	default:
		return 0
	}
}
