package queue

// What must hold here: no lease outlives its term, and every lease that was given ends in exactly one way, which is
// counted.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-rollup/holdfast/fsm/cursor"
)

// Defaults of Config.
const (
	DefaultLease        = time.Minute
	DefaultMaxHold      = 12 * time.Hour
	DefaultFirstBackoff = time.Second
	DefaultMaxBackoff   = 10 * time.Minute
	DefaultMaxLeases    = 16
	DefaultMaxProvers   = 1024

	idle       = time.Second // how long to wait when there is nothing to prove
	keptEnds   = 1 << 12     // ended leases of which the end is remembered
	maxFailure = 200         // bytes that are kept of the reason for a failure
	halveAfter = 2           // failures of a divisible job, which may be too large for the provers
)

// MaxParallel is how many jobs a cluster lets one prover hold.
const MaxParallel = 256

// Job is a batch that needs a proof, or a range of batches that need one proof.
type Job struct {
	Batch      uint64   // of a range, the last batch
	HeaderHash [32]byte // of Batch
	SealedMs   int64    // of the first batch
	// Ready says that the job may be handed out. A batch whose commit L1 has reorged out is not ready, but a worker
	// that holds it keeps it.
	Ready bool
	// First is the first batch of a range. For a job of one batch it is 0, or equal to Batch.
	First uint64
	// Divisible says that the caller can halve the job. See [Waiting].Halve.
	Divisible bool
}

// Batches returns the number of batches in the job.
func (j Job) Batches() uint64 { return j.Batch - cmp.Or(j.First, j.Batch) + 1 }

// key identifies a job. A range and its second half end with the same header.
type key struct {
	last    [32]byte
	batches uint64
}

func (j Job) key() key { return key{j.HeaderHash, j.Batches()} }

// Worker tells the workers of one prover apart: 16 random bytes, chosen once. No other prover knows them. A call without
// the bytes of a lease's worker neither extends nor ends the lease.
type Worker [16]byte

// ID names a lease.
type ID struct {
	Term, Number uint64
	Worker       Worker
}

func (id ID) String() string { return fmt.Sprintf("%d-%d", id.Term, id.Number) }

// Lease is a job that a worker holds.
type Lease struct {
	ID      ID
	Job     Job
	Prover  string
	Began   time.Time
	Expires time.Time

	verifying bool
}

// Assignment is a lease with the statement that its proof must prove.
type Assignment struct {
	Lease
	System         cursor.ProofSystem
	Program        [32]byte // that must have run
	ProgramVersion uint32
	Public         []byte // the public values that the program must have written
}

// Config of a Queue; zeros take the defaults.
type Config struct {
	// Waiting returns the jobs that need a proof, the oldest first. It must not call the queue.
	Waiting func() []Job

	Lease                    time.Duration // without an extension
	MaxHold                  time.Duration // however often it is extended
	FirstBackoff, MaxBackoff time.Duration
	MaxLeases                int // of one prover
	MaxProvers               int

	// Grace is how long after Begin the jobs that waited then go only to workers that resume them; 0 for no time.
	Grace time.Duration
	// Overdue is how long a job is held before a second worker gets it too; 0 for never.
	Overdue time.Duration
}

func (c Config) withDefaults() Config {
	c.Lease = cmp.Or(c.Lease, DefaultLease)
	c.MaxHold = cmp.Or(c.MaxHold, DefaultMaxHold)
	c.FirstBackoff = cmp.Or(c.FirstBackoff, DefaultFirstBackoff)
	c.MaxBackoff = cmp.Or(c.MaxBackoff, DefaultMaxBackoff)
	c.MaxLeases = cmp.Or(c.MaxLeases, DefaultMaxLeases)
	c.MaxProvers = cmp.Or(c.MaxProvers, DefaultMaxProvers)
	return c
}

// prover is the record of one prover.
type prover struct {
	counts  Counts
	backoff time.Duration // the last one since a proof was recorded
	until   time.Time     // no job before
	heard   time.Time
}

// attempts is the record of one job that was leased in this term.
type attempts struct {
	leases      []*Lease  // the oldest first
	since       time.Time // when the work of the present leases began
	failures    uint32    // leases that ended without a proof
	lastFailure string
	resumeBy    time.Time // until when a worker that may still be proving has time to resume
}

// Queue hands out jobs. See the package comment.
type Queue struct {
	config Config

	mu       sync.Mutex // guards the fields below; only Waiting is called while it is held
	term     uint64     // 0 while this replica does not lead
	began    time.Time  // of this term
	number   uint64     // of the last lease of this term
	attempts map[key]*attempts
	byID     map[uint64]*Lease
	ends     map[uint64]End
	ended    []uint64       // the keys of ends, oldest first
	recorded map[uint64]Job // leases that ended with their proof; their keys are in ended too
	provers  map[string]*prover
	totals   Counts // of the process, over all terms

	inherited map[key]bool // jobs that a worker of the previous leader may be proving
	graceEnd  time.Time
}

// New returns a queue that does not hand out anything before Begin.
func New(config Config) *Queue { return &Queue{config: config.withDefaults()} }

// Begin opens the queue for one leadership; the leases of any other are stale from here on.
func (q *Queue) Begin(term uint64) {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.term, q.began, q.number = term, time.Now(), 0
	q.attempts, q.byID = map[key]*attempts{}, map[uint64]*Lease{}
	q.ends, q.ended, q.recorded = map[uint64]End{}, nil, map[uint64]Job{}
	q.provers = map[string]*prover{}
	q.inherited, q.graceEnd = map[key]bool{}, time.Now().Add(q.config.Grace)
	if term == 0 || q.config.Grace == 0 {
		return
	}
	for _, j := range q.config.Waiting() {
		q.inherited[j.key()] = true // even if it is not ready here: it may have been under the previous leader
	}
}

// End closes the queue.
func (q *Queue) End() { q.Begin(0) }

// sweep ends the leases that expired, and those whose job no longer waits. It returns the jobs that wait.
func (q *Queue) sweep(now time.Time) []Job {
	jobs := q.config.Waiting()
	waiting := make(map[key]bool, len(jobs))
	for _, j := range jobs {
		waiting[j.key()] = true
	}
	for _, l := range q.byID {
		switch {
		case l.verifying:
		case !waiting[l.Job.key()]:
			q.end(l, Gone)
		case !now.Before(l.Expires):
			q.count(l.Prover, func(c *Counts) { c.Expired++ })
			q.strike(l.Prover, now)
			q.fail(l, Expired, "the lease expired")
			q.awaitResume(l.Job, now)
		}
	}
	maps.DeleteFunc(q.attempts, func(k key, a *attempts) bool { return !waiting[k] && len(a.leases) == 0 })
	maps.DeleteFunc(q.inherited, func(k key, _ bool) bool { return !waiting[k] || !now.Before(q.graceEnd) })
	return jobs
}

// end removes a lease and remembers how it ended.
func (q *Queue) end(l *Lease, how End) {
	a := q.attempts[l.Job.key()]
	a.leases = slices.DeleteFunc(a.leases, func(held *Lease) bool { return held == l })
	delete(q.byID, l.ID.Number)
	q.remember(l.ID.Number, how)
}

// fail ends a lease, and counts that as a failure of its job.
func (q *Queue) fail(l *Lease, how End, reason string) {
	q.end(l, how)
	a := q.attempts[l.Job.key()]
	a.failures++
	a.lastFailure = l.Prover + ": " + strings.ToValidUTF8(reason[:min(len(reason), maxFailure)], "")
}

// awaitResume keeps a job whole for one lease time from a moment on. A worker keeps proving when its lease expires.
func (q *Queue) awaitResume(j Job, from time.Time) {
	if a, by := q.attempts[j.key()], from.Add(q.config.Lease); a != nil && by.After(a.resumeBy) {
		a.resumeBy = by
	}
}

// strike makes a prover wait for its next job, twice as long as the last time.
func (q *Queue) strike(name string, now time.Time) {
	if p := q.provers[name]; p != nil {
		p.backoff = min(max(2*p.backoff, q.config.FirstBackoff), q.config.MaxBackoff)
		p.until = now.Add(p.backoff)
	}
}

func (q *Queue) remember(number uint64, how End) {
	if len(q.ended) >= keptEnds {
		delete(q.ends, q.ended[0])
		delete(q.recorded, q.ended[0])
		q.ended = q.ended[1:]
	}
	q.ends[number] = how
	q.ended = append(q.ended, number)
}

func (q *Queue) count(name string, add func(*Counts)) {
	add(&q.totals)
	if p := q.provers[name]; p != nil {
		add(&p.counts)
	}
}

// find gives the lease of an id, or why there is none.
func (q *Queue) find(id ID, now time.Time) (*Lease, error) {
	if q.term == 0 {
		return nil, ErrNotLeading
	}
	if id.Term != q.term {
		return nil, &LeaseError{ID: id, End: Stale, Term: q.term}
	}
	q.sweep(now)
	l := q.byID[id.Number]
	if l != nil && l.ID != id {
		return nil, &LeaseError{ID: id, End: Unknown, Term: q.term}
	}
	if l != nil {
		if p := q.provers[l.Prover]; p != nil {
			p.heard = now
		}
		return l, nil
	}
	if _, done := q.recorded[id.Number]; done {
		return nil, ErrRecorded
	}
	return nil, &LeaseError{ID: id, End: cmp.Or(q.ends[id.Number], Unknown), Term: q.term}
}

// Extend extends a lease; it is the worker's sign of life. The error is ErrNotLeading, ErrRecorded or a *LeaseError.
func (q *Queue) Extend(id ID) (Lease, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	now := time.Now()
	l, err := q.find(id, now)
	if err != nil {
		return Lease{}, err
	}
	l.Expires = now.Add(q.config.Lease)
	if last := l.Began.Add(q.config.MaxHold); l.Expires.After(last) {
		l.Expires = last
	}
	return *l, nil
}

// Release gives a job back. Errors are those of Extend, and ErrBusy.
func (q *Queue) Release(id ID) error {
	return q.giveBack(id, func(l *Lease) {
		q.count(l.Prover, func(c *Counts) { c.Released++ })
		q.end(l, Released)
	})
}

// Fail gives a job back that its prover failed to prove. That is no strike, because the job may be at fault. Errors are
// those of Release.
func (q *Queue) Fail(id ID, reason string) error {
	return q.giveBack(id, func(l *Lease) {
		q.count(l.Prover, func(c *Counts) { c.Failed++ })
		q.fail(l, Released, reason)
	})
}

func (q *Queue) giveBack(id ID, end func(*Lease)) error {
	q.mu.Lock()
	defer q.mu.Unlock()
	l, err := q.find(id, time.Now())
	if err != nil {
		return err
	}
	if l.verifying {
		return ErrBusy
	}
	end(l)
	return nil
}

// Revoke ends the leases on the job that contains a batch, and returns their provers. These get no job for one lease
// time, so that another prover takes this one. The error is ErrNotLeading, ErrNoJob or ErrBusy.
func (q *Queue) Revoke(batch uint64) (provers []string, err error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.term == 0 {
		return nil, ErrNotLeading
	}
	now := time.Now()
	jobs := q.sweep(now)
	i := slices.IndexFunc(jobs, func(j Job) bool { return batch <= j.Batch && j.Batch-batch < j.Batches() })
	if i < 0 {
		return nil, fmt.Errorf("batch %d: %w", batch, ErrNoJob)
	}
	leases := slices.Clone(q.leases(jobs[i]))
	if slices.ContainsFunc(leases, func(l *Lease) bool { return l.verifying }) {
		return nil, ErrBusy
	}
	for _, l := range leases {
		q.count(l.Prover, func(c *Counts) { c.Revoked++ })
		q.end(l, Revoked)
		q.provers[l.Prover].until = now.Add(q.config.Lease)
		provers = append(provers, l.Prover)
	}
	return provers, nil
}

// Claim begins a submission. The caller must call Finish with the lease, whatever happens. Errors are those of Extend,
// and ErrBusy; with ErrRecorded the lease names the batch.
func (q *Queue) Claim(id ID) (Lease, error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	l, err := q.find(id, time.Now())
	if errors.Is(err, ErrRecorded) {
		return Lease{ID: id, Job: q.recorded[id.Number]}, err
	}
	if err != nil {
		return Lease{}, err
	}
	if l.verifying {
		return Lease{}, ErrBusy
	}
	l.verifying = true
	return *l, nil
}

// Outcome is the result of a submission.
type Outcome uint8

// Outcomes of a submission.
const (
	Recorded  Outcome = 1 + iota // the proof is in the replicated record
	Invalid                      // a proof that does not hold
	Malformed                    // no proof at all
	Failed                       // nothing was learnt of the proof; the lease stays
)

// Finish ends a submission that Claim began. It changes nothing after the end of the leadership.
func (q *Queue) Finish(l Lease, outcome Outcome) {
	q.mu.Lock()
	defer q.mu.Unlock()
	held := q.byID[l.ID.Number]
	if l.ID.Term != q.term || held == nil {
		return
	}
	now := time.Now()
	held.verifying = false
	switch outcome {
	case Recorded:
		q.count(l.Prover, func(c *Counts) { c.Proved++ })
		if p := q.provers[l.Prover]; p != nil {
			p.backoff, p.until = 0, time.Time{}
		}
		q.recorded[l.ID.Number] = l.Job
		q.end(held, Gone)
	case Invalid:
		q.count(l.Prover, func(c *Counts) { c.Invalid++ })
		q.strike(l.Prover, now)
		q.fail(held, Refused, "the proof is invalid")
	case Malformed:
		q.count(l.Prover, func(c *Counts) { c.Malformed++ })
		q.strike(l.Prover, now)
		q.fail(held, Refused, "the proof is malformed")
	case Failed:
	}
}
