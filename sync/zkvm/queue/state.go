package queue

import (
	"slices"
	"strings"
	"time"
)

// Counts are how leases ended.
type Counts struct {
	Proved    uint64 // with a proof that was recorded
	Invalid   uint64 // with one that does not hold
	Malformed uint64 // with bytes that are no proof
	Expired   uint64
	Released  uint64
	Failed    uint64 // given back because the prover failed
	Revoked   uint64
}

// Waiting is a job that waits for a proof, with its lease.
type Waiting struct {
	Job
	Lease       *Lease // the oldest one; nil if no worker holds the job
	Failures    uint32 // leases on it that expired, failed, or ended with a refused proof
	LastFailure string // the prover and the reason
	Overdue     bool
	// Halve says that the job is divisible, has failed twice, and that no worker is proving it. The caller must replace
	// it by its halves, because it is not handed out again.
	Halve bool
}

// Prover sums up a prover's work in this term.
type Prover struct {
	Name    string
	Leases  int
	Backoff time.Duration // until its next job; 0 for none
	Counts
}

// State is the queue at one moment.
type State struct {
	Term    uint64 // 0 if this replica does not lead: the rest is empty then
	Waiting []Waiting
	Provers []Prover      // by name
	Totals  Counts        // of this process, over all terms
	Leases  []Lease       // on the waiting jobs, in their order; a job may have several
	Grace   time.Duration // for which jobs are still kept for workers that resume them
	// Silence is the time since a prover last asked for a job or reported on one, or since the term began.
	Silence time.Duration
}

// State shows the queue.
func (q *Queue) State() State {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.term == 0 {
		return State{Totals: q.totals}
	}
	now := time.Now()
	jobs := q.sweep(now)
	s := State{Term: q.term, Totals: q.totals, Silence: now.Sub(q.began)}
	if len(q.inherited) > 0 {
		s.Grace = q.graceEnd.Sub(now)
	}
	held := map[string]int{}
	for _, j := range jobs {
		w := Waiting{Job: j, Overdue: q.overdue(j, now)}
		if a := q.attempts[j.key()]; a != nil {
			w.Failures, w.LastFailure = a.failures, a.lastFailure
			w.Halve = q.failing(j) && len(a.leases) == 0 && !now.Before(a.resumeBy)
		}
		for i, l := range q.leases(j) {
			if i == 0 {
				w.Lease = new(*l)
			}
			s.Leases = append(s.Leases, *l)
			held[l.Prover]++
		}
		if j.Ready || w.Lease != nil {
			s.Waiting = append(s.Waiting, w)
		}
	}
	for name, p := range q.provers {
		s.Silence = min(s.Silence, now.Sub(p.heard))
		s.Provers = append(s.Provers, Prover{Name: name, Leases: held[name], Backoff: max(0, p.until.Sub(now)), Counts: p.counts})
	}
	slices.SortFunc(s.Provers, func(a, b Prover) int { return strings.Compare(a.Name, b.Name) })
	return s
}
