// Package logclock generates the timestamps of log entries, so that no single wall clock controls the log's time.
//
//	clock := logclock.New("node1", nil, voters, appliedMs)
//	clock.ObserveVoter("node2", itsUnixMs, sent, received) // after each status exchange
//	entry.TimeMs = clock.NowMs()                           // on the leader
//
// The state machine's time is the latest timestamp in the log, and is monotonic. Sessions expire by it. If leaders used
// their own clocks, one that is an hour ahead would stall that time for an hour under the next leader, and one that is
// a day ahead would expire every session.
//
// So the leader extrapolates from the log's last timestamp with its monotonic clock, and slews towards the median of
// the voters' wall clocks. L1's block times are a second source: if they contradict the median, the log's own time
// breaks the tie.
//
// # Why it is safe
//
//   - A minority of wrong clocks cannot move the median outside the range of the correct ones. While fewer than a
//     majority of the clocks are known, none counts, and the log's time only extrapolates.
//   - The log's time never jumps. If it is behind, for example after an outage, it runs up to 288 times faster: a day
//     in five minutes. A client that submits more often than that keeps its session, even if all clocks are wrong.
//   - The log's time never stalls. If it is ahead, it runs at half speed.
//
// Consensus does not depend on this package: a wrong timestamp is replicated like a right one.
package logclock

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/cluster/internal/task"
)

const (
	// catchUpSpeed is the maximum speed of the log's time, as a multiple of real time.
	catchUpSpeed = 288
	// slowDown divides the speed of the log's time while it is ahead.
	slowDown = 2
	// clockExpiry is how long a reading of a voter's clock stays valid.
	clockExpiry = 10 * time.Second
	// clockInterval is how often the clocks are compared.
	clockInterval = 250 * time.Millisecond
	// l1Tolerance is how far the time of L1's latest block may differ from the voters' clocks without contradicting
	// them. A block's time is that of its slot: slots are missed, and blocks take a while to arrive.
	l1Tolerance = 2 * time.Minute
	// skewLimit is the skew above which a replica logs a warning.
	skewLimit = 2 * time.Second
	// awaitInterval is how often AwaitVoters polls.
	awaitInterval = 10 * time.Millisecond
)

// reading is what a clock showed at one instant of this replica's monotonic clock.
type reading struct {
	unixNs int64 // 0 for none
	at     time.Time
}

// on returns what the clock shows at a later instant if it runs at the right speed.
func (r reading) on(now time.Time) int64 { return r.unixNs + int64(now.Sub(r.at)) }

// Clock generates the timestamps of the entries that this replica proposes. It is safe for concurrent use.
type Clock struct {
	self    string
	wall    func() time.Time // this replica's
	applied func() int64     // the log's time here, in Unix milliseconds; 0 before there is one
	voters  func() []string

	mu     sync.Mutex // guards the fields below
	heard  map[string]reading
	log    reading // the newest timestamp
	agreed reading // by the voters, when they were last compared
	l1     reading // time of L1's newest block, when that was first seen
	l1Live bool    // L1's newest two blocks were seen as far apart as their times are: this replica sees L1 live
	skew   time.Duration
}

// New returns the clock of replica self. wall is its wall clock, or nil for the host's. applied returns the state
// machine's time in Unix milliseconds, or 0 while it has none.
func New(self string, wall func() time.Time, voters func() []string, applied func() int64) *Clock {
	if wall == nil {
		wall = time.Now
	}
	return &Clock{self: self, wall: wall, voters: voters, applied: applied, heard: map[string]reading{}}
}

// WallMs returns this replica's wall clock in Unix milliseconds, which it reports to the other voters.
func (c *Clock) WallMs() int64 { return c.wall().UnixMilli() }

// ObserveVoter records the time that a voter's clock showed at some instant between a request and its response.
func (c *Clock) ObserveVoter(id string, unixMs int64, asked, answered time.Time) {
	if unixMs == 0 {
		return // a replica of an older version
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard[id] = reading{unixNs: unixMs * int64(time.Millisecond), at: asked.Add(answered.Sub(asked) / 2)}
}

// ObserveL1 records the time of L1's latest block, and when this replica first saw that block.
func (c *Clock) ObserveL1(unixMs int64, seen time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	block := reading{unixNs: unixMs * int64(time.Millisecond), at: seen}
	if seen.Equal(c.l1.at) || unixMs == 0 {
		return
	}
	c.l1Live = c.l1.unixNs != 0 && time.Duration(block.unixNs-c.l1.on(seen)).Abs() <= l1Tolerance
	c.l1 = block
}

// withL1 returns the time that the log steers towards, given the median of the voters' clocks. If L1's clock differs
// from that, the log's time decides which of them is right. L1 does not count if it has stalled, or if it is behind the
// log itself, as a development chain may be.
func (c *Clock) withL1(voters int64, now time.Time) int64 {
	l1, log := c.l1.on(now), c.log.on(now)
	switch {
	case !c.l1Live || now.Sub(c.l1.at) > l1Tolerance || c.log.unixNs == 0:
		return voters
	case time.Duration(voters-l1).Abs() <= l1Tolerance || time.Duration(log-l1) > l1Tolerance:
		return voters
	case time.Duration(log-l1).Abs() <= l1Tolerance:
		return log
	}
	three := []int64{voters, l1, log}
	slices.Sort(three)
	return three[1]
}

// NowMs returns the log's current time, in Unix milliseconds.
func (c *Clock) NowMs() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advance(time.Now()) / int64(time.Millisecond)
}

// advance brings the log's time up to now and returns it. Every replica calls it all the time, so that a new leader
// knows how much time has passed since the newest entry. mu is held.
func (c *Clock) advance(now time.Time) int64 {
	provisional := c.log.unixNs == 0 // without the log's time, the agreed time may be that of one clock
	if applied := c.applied() * int64(time.Millisecond); applied > c.log.unixNs {
		c.log = reading{unixNs: applied, at: now}
	}
	if provisional || now.Sub(c.agreed.at) >= clockInterval {
		c.compare(now)
	}
	if c.log.unixNs == 0 { // a log that begins, or one of which nothing is applied yet
		return c.agreed.on(now)
	}
	c.log = reading{unixNs: steer(c.log.unixNs, int64(now.Sub(c.log.at)), c.agreed.on(now)), at: now}
	return c.log.unixNs
}

// steer returns the log's next time, when elapsed has passed since last and the log steers towards goal.
func steer(last, elapsed, goal int64) int64 {
	switch ahead := last + elapsed - goal; {
	case ahead > 0:
		return max(goal, last+elapsed/slowDown)
	case (goal-last)/catchUpSpeed > elapsed:
		return last + elapsed*catchUpSpeed
	}
	return goal
}

// compare sets the agreed time to the median of the voters' clocks, unless L1's clock contradicts it. If the number of
// clocks is even, the log's time is one more, and decides between the two halves. While less than a majority of the
// clocks is known, as after a start, or the voters are unknown, the clocks do not count: the log's time only
// extrapolates. mu is held.
func (c *Clock) compare(now time.Time) {
	own, voters := c.wall().UnixNano(), c.voters()
	clocks := []int64{own}
	for _, id := range voters {
		if r, ok := c.heard[id]; ok && id != c.self && now.Sub(r.at) <= clockExpiry {
			clocks = append(clocks, r.on(now))
		}
	}
	minority := len(voters) == 0 || len(clocks) <= len(voters)/2
	switch begun := c.log.unixNs != 0; {
	case begun && minority:
		clocks = []int64{c.log.on(now)}
	case begun && len(clocks)%2 == 0:
		clocks = append(clocks, c.log.on(now))
	}
	slices.Sort(clocks)
	median := c.withL1(clocks[(len(clocks)-1)/2], now)
	c.agreed = reading{unixNs: median, at: now}
	if !minority { // the time of an old log says nothing about this replica's clock
		c.skew = time.Duration(own - median)
	}
}

// known reports whether all voters' clocks were read.
func (c *Clock) known() bool {
	voters := c.voters()
	c.mu.Lock()
	defer c.mu.Unlock()
	return !slices.ContainsFunc(voters, func(id string) bool { return id != c.self && c.heard[id].unixNs == 0 })
}

// Offsets returns how far this replica's wall clock (skew) and the log's time (lead) are ahead of the agreed time.
func (c *Clock) Offsets() (skew, lead time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	log := c.advance(now)
	return c.skew, time.Duration(log - c.agreed.on(now))
}

// AwaitVoters waits until all voters' clocks are known, so that a new history starts at their median. It needs a
// timeout: a replica may be down, or run an older release that does not report its clock.
func (c *Clock) AwaitVoters(ctx context.Context, timeout time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for !c.known() && ctx.Err() == nil {
		task.Sleep(ctx, awaitInterval)
	}
}

// WatchSkew compares the clocks once a second. It logs when this replica's clock begins to differ from the others', and
// when it agrees with them again.
func (c *Clock) WatchSkew(ctx context.Context, logger *slog.Logger) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for off := false; ; {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return
		}
		skew, _ := c.Offsets()
		if now := skew.Abs() > skewLimit; now == off {
			continue
		}
		if off = !off; off {
			logger.Warn("this replica's clock differs from the other voters': fix it; the log's time ignores it",
				slog.Duration("ahead", skew))
		} else {
			logger.Info("this replica's clock agrees with the other voters' again")
		}
	}
}
