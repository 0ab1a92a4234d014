package queue

// What must hold here: a job gets a second lease only if it is overdue, or for work that is running already.

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"
)

// proverName keeps names fit for logs and tables; identities are among them.
var proverName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._/-]{0,127}$`)

// ErrName says that a prover's name is not one.
var ErrName = errors.New("a prover's name is 1 to 128 of letters, digits, '-', '.', '_' and '/', beginning with a letter or digit")

// Request asks for a job.
type Request struct {
	Prover string
	Worker Worker
	Ranges bool   // the worker can prove a range of batches
	Resume uint64 // the last batch of a job that the worker prefers because it has worked on it; 0 for none
	// ResumeOnly says that the worker is still proving that job, or has its proof, and wants no other job.
	ResumeOnly bool
	Running    time.Duration // with ResumeOnly: how long it has been proving
}

// Assign hands out a job, or the one that the worker holds. The error is ErrName, ErrNotLeading, a *WaitError, or with
// ResumeOnly ErrNoJob.
func (q *Queue) Assign(r Request) (Lease, error) {
	if !proverName.MatchString(r.Prover) {
		return Lease{}, ErrName
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.term == 0 {
		return Lease{}, ErrNotLeading
	}
	now := time.Now()
	jobs := q.sweep(now)
	p, err := q.known(r.Prover, now)
	if err != nil {
		return Lease{}, err
	}
	held := 0
	for _, l := range q.byID {
		if l.Prover != r.Prover {
			continue
		}
		if l.ID.Worker == r.Worker {
			return *l, nil
		}
		held++
	}
	i := q.choose(jobs, r, now)
	switch {
	case i < 0 && r.ResumeOnly:
		return Lease{}, fmt.Errorf("batch %d: %w", r.Resume, ErrNoJob)
	case now.Before(p.until):
		if r.ResumeOnly {
			q.awaitResume(jobs[i], p.until)
		}
		return Lease{}, &WaitError{After: p.until.Sub(now), Reason: "the prover's last leases brought no proof that holds"}
	case held >= q.config.MaxLeases:
		return Lease{}, &WaitError{After: idle, Reason: fmt.Sprintf("the prover holds %d batches already", held)}
	case i < 0:
		return Lease{}, &WaitError{After: idle, Reason: "no batch waits for a prover"}
	}
	return q.grant(jobs[i], r, now), nil
}

// choose returns the index of the job for a request, or -1.
func (q *Queue) choose(jobs []Job, r Request, now time.Time) int {
	able := func(j Job) bool { return r.Ranges || j.Batches() == 1 }
	free := func(j Job) bool { return j.Ready && able(j) && len(q.leases(j)) == 0 }
	first := func(j Job) bool { return free(j) && !q.inherited[j.key()] && !q.failing(j) }
	second := func(j Job) bool {
		return j.Ready && able(j) && len(q.leases(j)) == 1 && q.overdue(j, now) && !q.failing(j)
	}

	resumed := slices.IndexFunc(jobs, func(j Job) bool { return j.Batch == r.Resume && able(j) })
	if r.ResumeOnly || resumed >= 0 && free(jobs[resumed]) {
		return resumed
	}
	// Only the oldest job blocks finality. If every overdue job came before the free ones, provers that are all slower
	// than Config.Overdue would do all work twice.
	if len(jobs) > 0 && second(jobs[0]) {
		return 0
	}
	if i := slices.IndexFunc(jobs, first); i >= 0 {
		return i
	}
	return slices.IndexFunc(jobs, second)
}

// grant adds a lease on a job.
func (q *Queue) grant(j Job, r Request, now time.Time) Lease {
	q.number++
	l := &Lease{
		ID: ID{Term: q.term, Number: q.number, Worker: r.Worker}, Job: j, Prover: r.Prover,
		Began: now, Expires: now.Add(q.config.Lease),
	}
	a := q.attempts[j.key()]
	if a == nil {
		a = &attempts{}
		q.attempts[j.key()] = a
	}
	if len(a.leases) == 0 {
		a.since = now.Add(-r.Running) // a change of leader does not give a hung prover more time
	}
	a.leases, q.byID[l.ID.Number] = append(a.leases, l), l
	delete(q.inherited, j.key())
	return *l
}

func (q *Queue) leases(j Job) []*Lease {
	if a := q.attempts[j.key()]; a != nil {
		return a.leases
	}
	return nil
}

// overdue reports whether a job has been held without a break for Config.Overdue.
func (q *Queue) overdue(j Job, now time.Time) bool {
	return q.config.Overdue > 0 && len(q.leases(j)) > 0 && now.Sub(q.attempts[j.key()].since) >= q.config.Overdue
}

// failing reports whether a job is to be halved when the work on it has ended. No worker begins it any more, because
// with overlapping leases that work would never end.
func (q *Queue) failing(j Job) bool {
	a := q.attempts[j.key()]
	return j.Divisible && a != nil && a.failures >= halveAfter
}

// known finds or adds a prover, and forgets one for it if there are too many.
func (q *Queue) known(name string, now time.Time) (*prover, error) {
	if p := q.provers[name]; p != nil {
		p.heard = now
		return p, nil
	}
	if len(q.provers) >= q.config.MaxProvers {
		holds := map[string]bool{}
		for _, l := range q.byID {
			holds[l.Prover] = true
		}
		oldest := ""
		for n, p := range q.provers {
			if !holds[n] && !now.Before(p.until) && (oldest == "" || p.heard.Before(q.provers[oldest].heard)) {
				oldest = n
			}
		}
		if oldest == "" {
			return nil, &WaitError{After: idle, Reason: fmt.Sprintf("%d provers are known, all with a batch or in back-off", len(q.provers))}
		}
		delete(q.provers, oldest)
	}
	p := &prover{heard: now}
	q.provers[name] = p
	return p, nil
}
