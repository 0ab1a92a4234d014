// Package stall decides whether a leader has stalled: it keeps its lease, but cannot do its work.
//
// A leader waits for two things. It waits for the commit of each entry in its log, and for a confirmation of its
// leadership while too few voters reply to it. It has stalled if any wait has lasted for the limit. The commit of an
// older entry shortens no other wait, because a leader that is far too slow still commits now and then. But one that
// commits briskly is only overloaded, or is working off the backlog of a fault that has ended.
//
// A wait continues into that leader's next term, because one whose links are slow loses its lease now and then, and its
// long log wins the election again. It is forgotten when the replica has not led for the limit.
//
// Missing replies may be a follower's fault, and then elections only cost writes. So the limit for a confirmation doubles
// whenever a leader that has reached it is elected again in vain.
package stall

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	// brisk is the longest pause between the commits of a leader that works off a backlog. A full request, of up to
	// 768 KiB by default, takes 1.3 s on the slowest supported link, of 5 Mbit/s.
	brisk        = 1500 * time.Millisecond
	maxDoublings = 6
	// turns is for how many of its doubled limits a replica remembers them while others lead. Each of the other voters
	// may have to take a turn of that length.
	turns = 8
)

// Raft is what a detector needs of the consensus instance.
type Raft interface {
	Leads() bool
	CurrentTerm() uint64
	CommitIndex() uint64
	LastIndex() uint64
}

// wait is the time at which a wait began; zero if there is none.
type wait struct{ since time.Time }

// look returns for how long the wait has lasted.
func (w *wait) look(waiting bool, now time.Time) time.Duration {
	if !waiting {
		*w = wait{}
		return 0
	}
	if w.since.IsZero() {
		w.since = now
	}
	return now.Sub(w.since)
}

// logEnd says that the log reached an index at that time.
type logEnd struct {
	index uint64
	at    time.Time
}

// backlog holds the ends of the log that are not committed yet, oldest first. Each has an entry that the one before lacks.
type backlog []logEnd

// look returns for how long the oldest uncommitted entry has waited.
func (b *backlog) look(commit, last uint64, now time.Time) time.Duration {
	// An end beyond the log was removed by another leader.
	*b = slices.DeleteFunc(*b, func(e logEnd) bool { return e.index <= commit || e.index > last })
	if last <= commit {
		return 0
	}
	if len(*b) == 0 || (*b)[len(*b)-1].index < last {
		*b = append(*b, logEnd{last, now})
	}
	return now.Sub((*b)[0].at)
}

// Detector measures a leader's waits. It sees them only when Why is called, which must happen many times within the
// limit. It is safe for concurrent use.
type Detector struct {
	limit      time.Duration
	raft       Raft
	unanswered func() uint64

	mu                       sync.Mutex // guards the fields below
	looked                   time.Time  // when this replica was last seen leading
	term, commit             uint64     // at that time
	forCommit, forConfirming wait
	backlog                  backlog
	uncommitted, oldest      time.Duration // the waits for any commit and for the oldest entry's, as of the last look
	unconfirmed              bool          // for the limit, as of the last look
	doublings                int
}

// New returns a detector. unanswered returns the term of the last confirmation if too few voters have replied to it,
// and otherwise 0.
func New(limit time.Duration, r Raft, unanswered func() uint64) *Detector {
	return &Detector{limit: limit, raft: r, unanswered: unanswered}
}

// Why says what this leader has been unable to do. It is empty if it has not stalled, or if this replica does not lead.
func (d *Detector) Why() string {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.raft.Leads() {
		d.uncommitted = 0
		return ""
	}
	d.look(time.Now())
	switch {
	case d.oldest >= d.limit && d.uncommitted >= min(brisk, d.limit):
		return fmt.Sprintf("an entry has not been committed for %v", d.oldest)
	case d.unconfirmed:
		return "no majority replies when it confirms its leadership"
	}
	return ""
}

// Uncommitted returns for how long this leader has had entries to commit, and has committed none.
func (d *Detector) Uncommitted() time.Duration {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.uncommitted
}

func (d *Detector) look(now time.Time) {
	term, commit, unanswered := d.raft.CurrentTerm(), d.raft.CommitIndex(), d.unanswered()
	if term != d.term {
		d.elected(now.Sub(d.looked))
	}
	if commit != d.commit {
		d.forCommit = wait{}
	}
	if unanswered == 0 {
		d.doublings = 0
	}
	d.looked, d.term, d.commit = now, term, commit
	last := d.raft.LastIndex()
	d.uncommitted, d.oldest = d.forCommit.look(last > commit, now), d.backlog.look(commit, last, now)
	// The fault may have ended with the election, so the voters must have been asked since.
	d.unconfirmed = d.forConfirming.look(unanswered != 0, now) >= d.limit<<d.doublings && unanswered == term
}

// elected decides what continues into a new term, after a time in which this replica has not led.
func (d *Detector) elected(pause time.Duration) {
	if d.unconfirmed {
		d.forConfirming, d.doublings = wait{}, min(d.doublings+1, maxDoublings)
	}
	if pause > d.limit {
		d.forCommit, d.forConfirming, d.backlog = wait{}, wait{}, nil
	}
	if pause > turns*d.limit<<d.doublings {
		d.doublings = 0
	}
}
