package logclock

import (
	"testing"
	"testing/synctest"
	"time"
)

func ids(n int) []string { return []string{"a", "b", "c", "d", "e"}[:n] }

// fastClock is a wall clock that is more than a day ahead.
func fastClock() time.Time { return time.Now().Add(25 * time.Hour) }

// A replica that has just started knows few clocks. Until it knows a majority of them, its own does not count either.
func TestAMinorityOfClocksMovesNoLog(t *testing.T) {
	for _, x := range []struct{ voters, known int }{{3, 1}, {5, 1}, {5, 2}, {3, 2}, {5, 3}} {
		synctest.Test(t, func(t *testing.T) {
			c := New("a", fastClock, func() []string { return ids(x.voters) }, time.Now().UnixMilli)
			for range 10 {
				time.Sleep(time.Second)
				for _, id := range ids(x.voters)[1:x.known] {
					c.ObserveVoter(id, time.Now().UnixMilli(), time.Now(), time.Now())
				}
				if ahead := time.Until(time.UnixMilli(c.NowMs())); ahead.Abs() > time.Second {
					t.Fatalf("%d of %d clocks known: the log's time is ahead by %v", x.known, x.voters, ahead)
				}
			}
			if skew, _ := c.Offsets(); (skew != 0) != (x.known > x.voters/2) { // it takes a majority
				t.Errorf("%d of %d clocks known: the skew is %v", x.known, x.voters, skew)
			}
		})
	}
}

// A replica looks at its clock before it has applied anything, and before it knows the voters. That clock must not
// steer the log's time afterwards.
func TestAStartingReplicasClockMovesNoLog(t *testing.T) {
	for _, voters := range [][]string{ids(3), nil} {
		synctest.Test(t, func(t *testing.T) {
			applied := int64(0)
			c := New("a", fastClock, func() []string { return voters }, func() int64 { return applied })
			c.Offsets()
			applied = time.Now().UnixMilli()
			for range 10 {
				if ahead := time.Until(time.UnixMilli(c.NowMs())); ahead.Abs() > time.Millisecond {
					t.Fatalf("voters %v: the log's time is ahead by %v", voters, ahead)
				}
				time.Sleep(clockInterval / 4)
			}
		})
	}
}

// Where the voters' clocks and L1's differ, the log's time decides; an L1 that has stalled, catches up or is behind the
// log does not count.
func TestL1SpeaksAgainstTheClocks(t *testing.T) {
	const hour = time.Hour
	for _, c := range []struct {
		name                  string
		voters, l1, log, want time.Duration
		seen                  time.Duration // since L1's newest block
		pace                  time.Duration // of L1's time between its two newest blocks, 12 s apart
	}{
		{name: "a clock that jumped", voters: hour, l1: -13 * time.Second, want: 0},
		{name: "a clock that fell back", voters: -hour, l1: -13 * time.Second, want: 0},
		{name: "a clock that is ahead after an outage", voters: hour, log: -8 * hour, want: 0},
		{name: "an outage", log: -8 * hour, want: 0},
		{name: "a log that is ahead", log: hour, want: 0},
		{name: "a chain with a time of its own, ahead", l1: 100 * hour, log: -hour, want: 0},
		{name: "a chain with a time of its own, behind", l1: -100 * hour, log: -hour, want: 0},
		{name: "an L1 that has stalled", voters: hour, want: hour, seen: 10 * time.Minute},
		{name: "an L1 that catches up", voters: hour, want: hour, pace: hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			now := time.Now()
			at := func(d time.Duration) int64 { return now.Add(d).UnixMilli() }
			k := &Clock{log: reading{unixNs: now.Add(c.log).UnixNano(), at: now}}
			seen := now.Add(-c.seen)
			k.ObserveL1(at(c.l1-c.seen-max(c.pace, 12*time.Second)), seen.Add(-12*time.Second))
			k.ObserveL1(at(c.l1-c.seen), seen)
			if got := time.Duration(k.withL1(now.Add(c.voters).UnixNano(), now) - now.UnixNano()); got != c.want {
				t.Errorf("%s: the time is off by %v, want %v", c.name, got, c.want)
			}
		})
	}
}

// Even if the only clock jumps by a day, the log's time advances at a bounded speed, and it never stalls.
func TestTheLogsSpeedIsBounded(t *testing.T) {
	for _, jump := range []time.Duration{25 * time.Hour, -25 * time.Hour} {
		synctest.Test(t, func(t *testing.T) {
			wall := func() time.Time { return time.Now().Add(jump) }
			c := New("a", wall, func() []string { return ids(1) }, time.Now().UnixMilli)
			last := c.NowMs()
			for range 600 {
				time.Sleep(time.Second)
				now := c.NowMs()
				if step := now - last; step < 500 || step > 288_000 {
					t.Fatalf("jump of %v: the log's time advanced by %d ms in a second", jump, step)
				}
				last = now
			}
			if jump > 0 && last != c.WallMs() {
				t.Errorf("the log's time is still %d ms behind", c.WallMs()-last)
			}
		})
	}
}
