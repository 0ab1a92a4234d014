package session

import (
	"errors"
	"fmt"
)

// After a rollback, a client's submissions in flight would run on a state that it has never seen: an order that it has
// cancelled is back, and the id of a removed order belongs to another one. So a session is stopped when it loses a
// submission, unless its client has declined that. A stopped session rejects its submissions rather than refusing them.
// A refusal would leave their numbers free, and a delayed retry could then run after the client has acknowledged the
// rollback.

// ErrStopped refuses to continue a session whose client has not seen the rollback that stopped it.
var ErrStopped = errors.New("session: a later rollback has stopped it")

// StopOnRollback makes the session one that Stop stops.
func (t *Table) StopOnRollback(reference uint64, nowMs int64) error {
	i, err := t.owned(reference, nowMs)
	if err == nil {
		t.edit(i).stops = true
	}
	return err
}

// StopAllOnRollback is StopOnRollback for all open sessions, except those of leases, which a rollback ends.
func (t *Table) StopAllOnRollback() {
	for i := range t.sessions {
		if t.sessions[i].lease == notLeased {
			t.edit(i).stops = true
		}
	}
}

// Stop notes that a rollback has removed submissions of a session. It stops the session if that has asked for it.
func (t *Table) Stop(id, rollback uint64) {
	if i, ok := t.find(id); ok && t.sessions[i].stops {
		t.edit(i).stoppedBy = rollback
	}
}

// Continue lets a session execute submissions again, because its client has seen the rollbacks up to a number.
func (t *Table) Continue(reference, rollback uint64, nowMs int64) error {
	i, err := t.owned(reference, nowMs)
	if err != nil {
		return err
	}
	if r := t.sessions[i]; r.stoppedBy > rollback {
		return fmt.Errorf("session %d must acknowledge rollback %d: %w", r.id, r.stoppedBy, ErrStopped)
	}
	r := t.edit(i)
	r.stoppedBy, r.lastMs = 0, nowMs
	return nil
}
