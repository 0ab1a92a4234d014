package client

// A replica whose machine has lost power closes no connection, and a try there would last until its timeout. So a write
// that has waited for a while asks the other replicas who leads. When one of them leads, or names a newer leader than
// before, the write is repeated there. It stays with a replica that still answers and knows that leader, so a slow cluster
// costs nothing but these questions. Its session or key keeps it from running twice.

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	pb "github.com/holdfast-rollup/holdfast/rpc/proto/holdfast/v1"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

const (
	// lookAfter is how long a write waits before it asks. It is shorter than an election with the default timers.
	lookAfter = 200 * time.Millisecond
	// lookEvery is the pause between two questions to a replica. It grows to a twentieth of the time that a write has waited.
	lookEvery = 30 * time.Millisecond
	// silentAfter is how long a question to the replica of a try may be open before that counts as silent.
	silentAfter = 100 * time.Millisecond
)

// errLeft says that a try was given up for another replica.
var errLeft = status.Error(codes.Unavailable, "no answer, and another replica knows a newer leader")

// lookout belongs to one call or stream, through all its tries. Session.Submit passes it to the sharer as an option, because
// a context and a timer for each order would cost a tenth of the throughput.
type lookout struct {
	grpc.EmptyCallOption

	client  *Client
	best    atomic.Uint64 // the highest rank of an answer; 0 before the first one
	guided  atomic.Bool   // there was news since the present try began
	strayed atomic.Bool   // a failure, and not news, has led to the present try

	began  time.Time // since when the write has waited
	at     string    // the replica of the present try
	left   string    // the replica that a try has left last
	leftAt time.Time
}

func (c *Client) newLookout() *lookout { return &lookout{client: c, began: time.Now()} }

// choose returns the address for the next try: the client's target, unless that was left less than one try's time ago.
func (l *lookout) choose(target string, write bool) string {
	c := l.client
	l.strayed.Store(!l.guided.Swap(false))
	if l.at = target; target == l.left && time.Since(l.leftAt) < c.cfg.TryTimeout {
		c.failed(target, errLeft)
		l.at = c.target(write)
	}
	return l.at
}

// failed notes that try n has failed, and waits for the next one, whose number it returns. News ends the wait for
// an election, and the backoff with it.
func (l *lookout) failed(ctx context.Context, n int, err error) (next int, _ error) {
	c := l.client
	c.failed(l.at, err)
	if errors.Is(err, errLeft) {
		l.left, l.leftAt = l.at, time.Now()
		return 0, context.Cause(ctx)
	}
	if reason := wire.ErrorDetails(err).Reason; reason != wire.ReasonNotLeader && reason != wire.ReasonUnknownOutcome {
		return n + 1, c.wait(ctx, n, err)
	}
	pause, end := context.WithCancelCause(ctx)
	defer end(nil)
	began := l.began
	defer time.AfterFunc(lookPause(began), func() { l.watch(pause, "", began, end) }).Stop()
	if errors.Is(c.wait(pause, n, err), errLeft) {
		l.left = ""
		return 0, context.Cause(ctx)
	}
	return n + 1, context.Cause(ctx)
}

// rank orders answers by the term of the leader that they name. The leader's own comes after its followers'.
func rank(s *pb.StatusResponse) uint64 {
	switch s.GetLeader() {
	case "":
		return 1
	case s.GetId():
		return 2*s.GetTerm() + 1
	default:
		return 2 * s.GetTerm()
	}
}

// isNews reports whether an answer is a reason to go to its replica. A follower's first answer is none: it may name the
// replica that is only slow. A known leader is news again for a try that a failure has sent to a silent replica.
func (l *lookout) isNews(s *pb.StatusResponse, trying bool) bool {
	leads := s.GetLeader() != "" && s.GetLeader() == s.GetId()
	for now := rank(s); ; {
		if before := l.best.Load(); now <= before {
			return now == before && leads && trying && l.strayed.Load()
		} else if l.best.CompareAndSwap(before, now) {
			return s.GetLeader() != "" && (before > 0 || leads)
		}
	}
}

// during runs a try. It begins to ask after a time, and ends the try with errLeft if there is news.
func (l *lookout) during(ctx context.Context, after time.Duration, try func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if after > 0 && l.best.Load() > 0 { // the call has waited already
		after = lookPause(l.began)
	}
	addr := l.at
	slow := time.AfterFunc(after, func() { l.watch(ctx, addr, l.began, cancel) })
	defer slow.Stop()
	return orLeft(ctx, try(ctx))
}

// orLeft replaces the error of a try that was cancelled for another replica.
func orLeft(ctx context.Context, err error) error {
	cancelled := status.Code(err) == codes.Canceled || errors.Is(err, context.Canceled)
	if cancelled && errors.Is(context.Cause(ctx), errLeft) {
		return errLeft
	}
	return err
}

// watch asks every replica but addr until ctx ends. After news it directs the client there, and calls leave.
func (l *lookout) watch(ctx context.Context, addr string, began time.Time, leave context.CancelCauseFunc) {
	c := l.client
	var all sync.WaitGroup
	for _, other := range slices.Concat(c.cfg.Endpoints, c.Members()) {
		if other == addr {
			continue
		}
		all.Go(func() {
			for {
				q := c.question(other)
				select {
				case <-ctx.Done():
					return
				case <-q.answered:
				}
				if q.status != nil && c.keepsUp(addr, q.status) {
					l.best.CompareAndSwap(0, 1) // the next answer is no first one
				} else if q.status != nil && ctx.Err() == nil && l.isNews(q.status, addr != "") {
					l.guided.Store(true)
					c.prefer(other)
					leave(errLeft)
				}
				select {
				case <-ctx.Done():
					return
				case <-time.After(lookPause(began)):
				}
			}
		})
	}
	all.Wait()
}

func lookPause(began time.Time) time.Duration { return max(lookEvery, time.Since(began)/20) }

// keepsUp reports whether the replica at addr answers, and knows a leader that is as new as the one in another's status.
func (c *Client) keepsUp(addr string, other *pb.StatusResponse) bool {
	if addr == "" {
		return false
	}
	q := c.question(addr)
	select {
	case <-q.answered:
		return q.status.GetLeader() != "" && q.status.GetTerm() >= other.GetTerm()
	case <-time.After(time.Until(q.asked.Add(silentAfter))):
		return false
	}
}

// question is a request for a replica's status, which all waiting writes share.
type question struct {
	asked    time.Time
	answered chan struct{}      // closed when status is set
	status   *pb.StatusResponse // nil if the replica did not answer
}

// question returns the one to addr that is open or recent, or else a new one.
func (c *Client) question(addr string) *question {
	c.mu.Lock()
	defer c.mu.Unlock()
	if q := c.questions[addr]; q != nil {
		select {
		case <-q.answered:
			if time.Since(q.asked) < lookEvery {
				return q
			}
		default:
			return q
		}
	}
	q := &question{asked: time.Now(), answered: make(chan struct{})}
	c.questions[addr] = q
	go func() {
		defer close(q.answered)
		q.status, _ = AskAt(c.life, c, addr, pb.NewAdminServiceClient, pb.AdminServiceClient.Status, &pb.StatusRequest{})
	}()
	return q
}

// prefer gives the next tries to an endpoint or a member.
func (c *Client) prefer(addr string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leader, c.detour = "", addr
	if at := slices.Index(c.order, addr); at >= 0 {
		c.order, c.detour = slices.Concat(c.order[at:], c.order[:at]), ""
	}
}
