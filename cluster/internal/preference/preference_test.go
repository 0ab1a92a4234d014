package preference

import (
	"testing"
	"time"
)

// observer is the replica "far", which leads whenever the preferred replica "near" does not.
type observer struct {
	Book
	now     time.Time
	process uint64 // of near
}

// tenure has near lead for a time, and lose leadership.
func (o *observer) tenure(length time.Duration) {
	o.SawLeader("near", o.process, []string{"near"}, o.now)
	o.now = o.now.Add(length)
	o.SawLeader("", 0, []string{"near"}, o.now)
	o.SawLeader("far", 0, []string{"near"}, o.now)
}

// wait returns how long near is fit before it is due.
func (o *observer) wait() time.Duration {
	for began := o.now; ; o.now = o.now.Add(time.Second) {
		if o.SawFit("near", true, o.now); o.Due("near", o.process, o.now) {
			return o.now.Sub(began)
		}
	}
}

func TestRests(t *testing.T) {
	o := &observer{now: time.Unix(1e9, 0)}
	o.SawLeader("far", 0, []string{"near"}, o.now)
	if got := o.wait(); got != Steady {
		t.Errorf("a replica that never led waits %v", got)
	}
	for i, c := range []struct {
		tenure    time.Duration
		restarted bool
		want      time.Duration
	}{
		{time.Minute, true, 15 * time.Second},
		{time.Minute, true, 30 * time.Second}, // it crashes again and again
		{time.Minute, true, time.Minute},
		{time.Minute, false, 40 * time.Minute},
		{time.Minute, false, time.Hour},
		{time.Hour, false, 5 * time.Minute},
		{0, false, 10 * time.Minute},
		{time.Hour, true, 15 * time.Second},
	} {
		if o.tenure(c.tenure); c.restarted {
			o.process++
		}
		if got := o.wait(); got != c.want {
			t.Errorf("loss %d: it waits %v, want %v", i+1, got, c.want)
		}
	}
	for range 100 {
		o.tenure(0)
	}
	if got := o.wait(); got != time.Hour {
		t.Errorf("after many losses it waits %v", got)
	}
}

func TestABreakOrAFailedProbeDelays(t *testing.T) {
	o := &observer{now: time.Unix(1e9, 0)}
	o.wait()
	if o.SawFit("near", false, o.now); o.wait() != Steady {
		t.Error("the time before a break counts")
	}
	if o.Refused("near", o.now); o.wait() != probePause {
		t.Error("the probe is repeated early or late")
	}
}

func TestANewPreferenceNeedsNoRest(t *testing.T) {
	o := &observer{now: time.Unix(1e9, 0)}
	o.SawLeader("near", 0, []string{"far"}, o.now)
	o.SawLeader("far", 0, []string{"far"}, o.now)
	if got := o.wait(); got != Steady {
		t.Errorf("a replica that has handed leadership to a preferred one waits %v", got)
	}
}
