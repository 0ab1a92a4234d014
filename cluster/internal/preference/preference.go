// Package preference decides when leadership may return to a replica that the operator prefers.
//
//	book.SawLeader(id, process, preferred, now) // on every replica, at intervals
//	book.SawFit(id, fit, now)                   // on the leader, for each preferred replica
//	if book.Due(id, process, now) { ... } // probe it, and transfer leadership
//
// # Why it does not flap
//
// Leadership only moves from a replica that is not preferred to one that is, and all replicas read the same setting. So
// it can circle only if a preferred replica keeps losing it. A replica that has lost it therefore rests first, and twice
// as long after each further short tenure. Every replica keeps this book, because any of them may lead next.
//
// The book does not ask why a tenure ended. If the process is still the same, it gave leadership up for a fault, was
// cut off, or was told to by an operator, and it rests for minutes. A new process was restarted, as in an upgrade.
//
// No decision here can lose a write: a transfer is an ordinary election.
package preference

import (
	"slices"
	"sync"
	"time"
)

const (
	// Steady is how long a replica must have been fit without a break. It is also the first rest of a new process.
	Steady = 15 * time.Second
	// rest is the first rest of a process that has lost leadership.
	rest = 5 * time.Minute
	// proven is the longest rest, and the tenure after which a replica's earlier losses are forgotten.
	proven = time.Hour
	// probePause follows a failed probe, which has used the replica's signers and the archive.
	probePause = time.Minute
)

// Book is what one replica has seen of the others. The zero Book is empty. It is safe for concurrent use.
type Book struct {
	mu       sync.Mutex // guards the fields below
	leader   string
	replicas map[string]*replica
}

type replica struct {
	process  uint64    // that led last
	elected  time.Time // when its last tenure began
	lost     time.Time // and ended
	losses   int       // since it last led for the time proven
	fitSince time.Time // zero while it is unfit
	refused  time.Time // when its probe last failed
}

func (b *Book) of(id string) *replica {
	if b.replicas == nil {
		b.replicas = map[string]*replica{}
	}
	if b.replicas[id] == nil {
		b.replicas[id] = &replica{}
	}
	return b.replicas[id]
}

// SawLeader notes who leads, and the random id of its process. An empty id, as during an election, changes nothing.
// Only a preferred replica counts as having lost leadership: any other is meant to give it up.
func (b *Book) SawLeader(id string, process uint64, preferred []string, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if id == "" {
		return
	}
	if id != b.leader {
		if slices.Contains(preferred, b.leader) {
			b.of(b.leader).lose(now)
		}
		b.leader, b.of(id).elected = id, now
		for _, r := range b.replicas { // only a leader can tell
			r.fitSince = time.Time{}
		}
	}
	b.of(id).process = process
}

func (r *replica) lose(now time.Time) {
	if now.Sub(r.elected) >= proven {
		r.losses = 0
	}
	r.lost, r.losses = now, r.losses+1
}

// SawFit notes whether a replica could lead now, as far as its status shows.
func (b *Book) SawFit(id string, fit bool, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if r := b.of(id); !fit {
		r.fitSince = time.Time{}
	} else if r.fitSince.IsZero() {
		r.fitSince = now
	}
}

// Refused notes that a replica has failed the probe of its duties.
func (b *Book) Refused(id string, now time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.of(id).refused = now
}

// Rests reports whether a replica, which now runs the given process, has lost leadership too recently to get it back.
func (b *Book) Rests(id string, process uint64, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.of(id).rests(process, now)
}

func (r *replica) rests(process uint64, now time.Time) bool {
	if r.losses == 0 {
		return false
	}
	wait := rest
	if process != r.process {
		wait = Steady
	}
	const doublings = 8 // after so many, any rest is longer than proven
	return now.Sub(r.lost) < min(wait<<min(r.losses-1, doublings), proven)
}

// Due reports whether a replica should be probed, and get leadership if it passes.
func (b *Book) Due(id string, process uint64, now time.Time) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	r := b.of(id)
	steady := !r.fitSince.IsZero() && now.Sub(r.fitSince) >= Steady
	return steady && !r.rests(process, now) && now.Sub(r.refused) >= probePause
}
