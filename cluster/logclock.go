package cluster

import (
	"context"
	"log/slog"
	"slices"
	"sync"
	"time"
)

// The state machine's time is the newest timestamp in the log, and never goes back. If leaders used their own clocks, one
// that is an hour ahead would stop that time for an hour once others lead, and one that is a day ahead would end every
// session.
//
// So a leader counts on from the log's last time by its monotonic clock, and steers towards the median of the voters' wall
// clocks. If L1's clock contradicts that median, the log's time decides between them. If the log is behind, because no
// replica led for a while, its time runs faster until it has caught up. If it is ahead, its time runs slower, and does not
// stand still. It never leaps.

const (
	// catchUpSpeed is how many times faster the log's time runs at most. At this speed a day takes five minutes: a client
	// that submits more often than that keeps its session, however long the cluster was down and whatever a clock says.
	catchUpSpeed = 288
	// slowDown divides the speed of the log's time while it is ahead.
	slowDown = 2
	// clockExpiry is how long a voter's clock counts after it was read.
	clockExpiry = 10 * time.Second
	// clockInterval is how often the clocks are compared.
	clockInterval = 250 * time.Millisecond
	// l1Tolerance is how far L1's clock, as its newest block shows it, may be from the voters' before it counts. A block's
	// time is that of its slot: slots are missed, and blocks take a while to be seen.
	l1Tolerance = 2 * time.Minute
	// skewLimit is how far a replica's clock may be from the others' before the replica logs a warning.
	skewLimit = 2 * time.Second
)

// reading is what a clock showed at one instant of this replica's monotonic clock.
type reading struct {
	unixNs int64 // 0 for none
	at     time.Time
}

// on returns what the clock shows at a later instant if it runs at the right speed.
func (r reading) on(now time.Time) int64 { return r.unixNs + int64(now.Sub(r.at)) }

// logClock makes the timestamps of the entries that this replica proposes.
type logClock struct {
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

func newLogClock(n *Node) *logClock {
	c := &logClock{
		self: n.cfg.NodeID, wall: n.cfg.Seams.Clock, heard: map[string]reading{}, voters: n.voters,
		applied: func() int64 { return n.machine.Status().ClockMs },
	}
	if c.wall == nil {
		c.wall = time.Now
	}
	return c
}

// hear takes the time that a voter's clock showed between two instants.
func (c *logClock) hear(id string, unixMs int64, asked, answered time.Time) {
	if unixMs == 0 {
		return // a replica of an older version
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.heard[id] = reading{unixNs: unixMs * int64(time.Millisecond), at: asked.Add(answered.Sub(asked) / 2)}
}

// hearL1 takes the time of L1's newest block, and when that was first seen.
func (c *logClock) hearL1(unixMs int64, seen time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	block := reading{unixNs: unixMs * int64(time.Millisecond), at: seen}
	if seen.Equal(c.l1.at) || unixMs == 0 {
		return
	}
	c.l1Live = c.l1.unixNs != 0 && time.Duration(block.unixNs-c.l1.on(seen)).Abs() <= l1Tolerance
	c.l1 = block
}

// withL1 returns the time that the log steers towards, given the median of the voters' clocks. If L1's clock differs from
// that, the log's time decides which of them is right. L1 does not count if it stands still, or if it is behind the log
// itself, as a development chain may be.
func (c *logClock) withL1(voters int64, now time.Time) int64 {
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

// stamp returns the log's present time, in Unix milliseconds.
func (c *logClock) stamp() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.advance(time.Now()) / int64(time.Millisecond)
}

// advance brings the log's time up to now and returns it. Every replica calls it all the time, so that a new leader knows
// how much time has passed since the newest entry. mu is held.
func (c *logClock) advance(now time.Time) int64 {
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
// clocks is even, the log's time is one more, and decides between the two halves. While less than a majority of the clocks
// is known, as after a start, or the voters are unknown, the clocks do not count: the log's time counts on. mu is held.
func (c *logClock) compare(now time.Time) {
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
func (c *logClock) known() bool {
	voters := c.voters()
	c.mu.Lock()
	defer c.mu.Unlock()
	return !slices.ContainsFunc(voters, func(id string) bool { return id != c.self && c.heard[id].unixNs == 0 })
}

// Clock says how the times that this replica knows differ.
type Clock struct {
	Skew time.Duration // by which this replica's clock is ahead of the agreed time; negative if it is behind
	Lead time.Duration // by which the log's time is ahead of the agreed time; negative if it is behind
}

func (c *logClock) status() Clock {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now()
	log := c.advance(now)
	return Clock{Skew: c.skew, Lead: time.Duration(log - c.agreed.on(now))}
}

// TimeMs is the log's time on the leader, in Unix milliseconds. Every timestamp that enters the log is this one.
func (n *Node) TimeMs() int64 { return n.clock.stamp() }

// HearL1 takes the time of L1's newest block, in Unix milliseconds, and when this replica first saw that block.
func (n *Node) HearL1(unixMs int64, seen time.Time) { n.clock.hearL1(unixMs, seen) }

// awaitVoters waits until all voters' clocks are known, because a history begins at their time. It waits at most limit: a
// replica may be silent, or of an older version, which does not report its clock.
func (c *logClock) awaitVoters(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	for !c.known() && ctx.Err() == nil {
		sleep(ctx, markerBackoff)
	}
}

// watchSkew compares the clocks once a second. It logs when this replica's clock begins to differ from the others', and
// when it agrees with them again.
func (c *logClock) watchSkew(done <-chan struct{}, logger *slog.Logger) {
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for off := false; ; {
		select {
		case <-tick.C:
		case <-done:
			return
		}
		skew := c.status().Skew
		if now := skew.Abs() > skewLimit; now == off {
			continue
		}
		if off = !off; off {
			logger.Warn("this replica's clock differs from the other voters': set it right, the log does not follow it", slog.Duration("ahead", skew))
		} else {
			logger.Info("this replica's clock agrees with the other voters' again")
		}
	}
}
