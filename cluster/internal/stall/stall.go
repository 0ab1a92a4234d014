// Package stall decides whether a leader has stalled: it keeps its lease, but cannot do its work.
//
// A leader waits for two things. It waits for a commit while its log has uncommitted entries, and for a confirmation of
// its leadership while too few voters reply to it. It has stalled if either wait has lasted for the limit.
//
// A wait continues into that leader's next term, because one whose links are slow loses its lease now and then, and its
// long log wins the election again. It is forgotten when the replica has not led for the limit.
//
// Missing replies may be a follower's fault, and then elections only cost writes. So the limit for a confirmation doubles
// whenever a leader that has reached it is elected again in vain.
package stall

import (
	"fmt"
	"sync"
	"time"
)

const (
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
	uncommitted              time.Duration // as of the last look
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
	case d.uncommitted >= d.limit:
		return fmt.Sprintf("nothing was committed for %v", d.uncommitted)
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
	d.uncommitted = d.forCommit.look(d.raft.LastIndex() > commit, now)
	// The fault may have ended with the election, so the voters must have been asked since.
	d.unconfirmed = d.forConfirming.look(unanswered != 0, now) >= d.limit<<d.doublings && unanswered == term
}

// elected decides what continues into a new term, after a time in which this replica has not led.
func (d *Detector) elected(pause time.Duration) {
	if d.unconfirmed {
		d.forConfirming, d.doublings = wait{}, min(d.doublings+1, maxDoublings)
	}
	if pause > d.limit {
		d.forCommit, d.forConfirming = wait{}, wait{}
	}
	if pause > turns*d.limit<<d.doublings {
		d.doublings = 0
	}
}
