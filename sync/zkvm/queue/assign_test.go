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
		if l, err := b.Take("old", worker(1), 3); err != nil || l.Job.Batch != 3 {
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
