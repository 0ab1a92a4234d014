package queue_test

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-rollup/holdfast/sync/zkvm/queue"
)

func (b *bench) assign(r queue.Request) queue.Lease {
	b.t.Helper()
	l, err := b.Assign(r)
	if err != nil {
		b.t.Fatal(err)
	}
	return l
}

func (b *bench) takes(name string, w byte, want uint64) queue.Lease {
	b.t.Helper()
	l := b.take(name, w)
	if l.Job.Batch != want {
		b.t.Fatalf("%s got batch %d, want %d", name, l.Job.Batch, want)
	}
	return l
}

func span(first, last uint64) queue.Job {
	j := job(last)
	j.First = first
	return j
}

// Only a worker that asks for ranges gets one. The second half of a range is another job.
func TestRanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{})
		b.jobs = []queue.Job{span(1, 4), span(5, 5)}
		b.takes("old", 1, 5)
		ranges := queue.Request{Prover: "new", Ranges: true}
		if err := b.Fail(b.assign(ranges).ID, "out of memory"); err != nil {
			t.Fatal(err)
		}
		whole := b.assign(ranges)
		if w := b.State().Waiting[0]; whole.Job != span(1, 4) || w.Failures != 1 {
			t.Errorf("got %+v of %+v", whole, w)
		}
		b.jobs = []queue.Job{span(1, 2), span(3, 4)}
		b.ended(whole.ID, queue.Gone)
		if w := b.State().Waiting[1]; w.Failures != 0 || w.Lease != nil {
			t.Errorf("the second half inherits %+v", w)
		}
	})
}

// A new leader keeps the jobs that it found for the workers that resume them, and hands out newer ones at once.
func TestGrace(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{Lease: time.Hour, Grace: time.Minute}, 1, 2, 3)
		b.waits("idle", 1)
		b.jobs = append(b.jobs, job(4))
		b.takes("idle", 1, 4)
		if l, err := b.ask("old", worker(1), 3); err != nil || l.Job.Batch != 3 {
			t.Errorf("a worker of an older release resumes %+v, %v", l, err)
		}
		resumed := b.assign(queue.Request{Prover: "busy", Resume: 2, ResumeOnly: true})
		time.Sleep(time.Minute - time.Second)
		if b.waits("idle", 2); resumed.Job.Batch != 2 || b.State().Grace != time.Second {
			t.Errorf("resumed %+v in %+v", resumed, b.State())
		}
		time.Sleep(time.Second)
		b.takes("idle", 2, 1)

		late := b.assign(queue.Request{Prover: "late", Resume: 1, ResumeOnly: true})
		if s := b.State(); late.Job.Batch != 1 || len(s.Leases) != 5 || s.Grace != 0 {
			t.Errorf("a late worker got %+v in %+v", late, s)
		}
		if _, err := b.Assign(queue.Request{Prover: "x", Resume: 9, ResumeOnly: true}); !errors.Is(err, queue.ErrNoJob) {
			t.Errorf("resuming a job that does not wait gives %v", err)
		}
	})
}

// After a restart no job is ready before the leader has found its inputs, but a worker may be proving it.
func TestGraceCoversJobsThatAreNotReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{Grace: time.Minute}, 1)
		b.jobs[0].Ready = false
		b.Begin(8)
		b.jobs[0].Ready = true
		b.waits("idle", 1)
		time.Sleep(time.Minute)
		b.takes("idle", 1, 1)
	})
}

func (b *bench) takesRange(name string, last uint64) queue.Lease {
	b.t.Helper()
	l := b.assign(queue.Request{Prover: name, Ranges: true})
	if l.Job.Batch != last {
		b.t.Fatalf("%s got %+v, want the job that ends with batch %d", name, l.Job, last)
	}
	return l
}

func (b *bench) fails(l queue.Lease) {
	b.t.Helper()
	if err := b.Fail(l.ID, "out of memory"); err != nil {
		b.t.Fatal(err)
	}
}

func (b *bench) halves(when string, want bool) {
	b.t.Helper()
	if w := b.State().Waiting[0]; w.Halve != want {
		b.t.Fatalf("%s: %+v", when, w)
	}
}

// Two workers whose leases overlap do not keep a failing range whole. One that cannot be halved is tried again.
func TestFailingRangeGetsNoNewWorker(t *testing.T) {
	for divisible, next := range map[bool][2]uint64{true: {5, 6}, false: {4, 4}} {
		synctest.Test(t, func(t *testing.T) {
			b := newBench(t, queue.Config{Lease: time.Hour, Overdue: time.Minute})
			b.jobs = []queue.Job{span(1, 4), job(5), job(6)}
			b.jobs[0].Divisible = divisible
			one := b.takesRange("a", 4)
			time.Sleep(time.Minute)
			two := b.takesRange("b", 4)
			b.fails(one)
			one = b.takesRange("a", 4)
			b.fails(two)
			b.takesRange("b", next[0])
			b.halves("while a worker holds it", false)
			b.fails(one)
			b.takesRange("a", next[1])
			b.halves("after the last lease", divisible)
		})
	}
}

// A worker whose lease has expired has time to resume, even after a long backoff. If it is dead, the range is halved.
func TestExpiredRangeIsHalvedAfterAWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{Lease: time.Minute, FirstBackoff: 5 * time.Minute})
		b.jobs = []queue.Job{span(1, 4)}
		b.jobs[0].Divisible = true
		for _, name := range []string{"a", "b"} {
			b.takesRange(name, 4)
			time.Sleep(time.Minute)
			b.halves("at an expiry", false)
		}
		resume := queue.Request{Prover: "b", Ranges: true, Resume: 4, ResumeOnly: true}
		_, err := b.Assign(resume)
		wait, ok := errors.AsType[*queue.WaitError](err)
		if !ok {
			t.Fatalf("resuming during the backoff gives %v", err)
		}
		time.Sleep(wait.After)
		b.halves("after the backoff", false)
		b.assign(resume)
		time.Sleep(time.Minute)
		b.halves("at the third expiry", false)
		time.Sleep(time.Minute)
		b.halves("a lease time later", true)
	})
}

// The oldest job gets a second worker before free jobs get their first, and other overdue jobs after that.
func TestOverdue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{Lease: time.Hour, Overdue: 10 * time.Minute}, 1, 2)
		hung := b.assign(queue.Request{Prover: "hung", Resume: 1, ResumeOnly: true, Running: time.Minute})
		b.takes("slow", 1, 2)
		time.Sleep(9*time.Minute - time.Second)
		b.waits("second", 1)
		time.Sleep(time.Second)
		if w := b.State().Waiting; !w[0].Overdue || w[1].Overdue {
			t.Errorf("%+v", w)
		}
		time.Sleep(time.Minute)
		b.jobs = append(b.jobs, job(3))
		second := b.takes("second", 1, 1)
		b.takes("second", 2, 3)
		b.takes("second", 3, 2)
		b.waits("third", 1)
		b.submit(second, queue.Recorded)
		b.ended(hung.ID, queue.Gone)
	})
}

func TestFailAndRevoke(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := newBench(t, queue.Config{Lease: time.Minute})
		b.jobs = []queue.Job{span(3, 5)}
		a := queue.Request{Prover: "a", Ranges: true}
		if err := b.Fail(b.assign(a).ID, "x"+strings.Repeat("ä", 200)); err != nil {
			t.Fatal(err)
		}
		held := b.assign(a)
		for _, outside := range []uint64{2, 6} {
			if _, err := b.Revoke(outside); !errors.Is(err, queue.ErrNoJob) {
				t.Errorf("revoking batch %d gives %v", outside, err)
			}
		}
		if names, err := b.Revoke(3); err != nil || !slices.Equal(names, []string{"a"}) {
			t.Errorf("revoked from %q, %v", names, err)
		}
		b.ended(held.ID, queue.Revoked)
		if after := b.waits("a", 0); after != time.Minute {
			t.Errorf("the prover waits %v", after)
		}
		b.assign(queue.Request{Prover: "b", Ranges: true})
		s := b.State()
		if w := s.Waiting[0]; w.Failures != 1 || w.LastFailure != "a: x"+strings.Repeat("ä", 99) {
			t.Errorf("%+v", w)
		}
		if want := (queue.Counts{Failed: 1, Revoked: 1}); s.Totals != want || s.Provers[0].Counts != want {
			t.Errorf("%+v", s)
		}
	})
}
