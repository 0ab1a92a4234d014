package server

import (
	"context"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// A client that leaks sessions locks only itself out. When sessions or receipts run short, the leader opens no session for
// an owner that has more than half of them. The state machine has the hard limits.

// roomForSession returns an error if the owner may not have another session now.
func (q *sequencerService) roomForSession(ctx context.Context, open *command.SessionOpen) error {
	st := q.cfg.Machine.Status()
	most := int(st.Limits.Sessions)
	fewSessions := st.Sessions >= most-most/16 && st.Sessions < most
	fewReceipts := st.Receipts >= fsm.MaxReceipts
	if !fewSessions && !fewReceipts {
		return nil
	}
	return q.reader.readLocked(ctx, func(r *fsm.Reader) error {
		if r.HasSession(open.Nonce) { // a repeated call
			return nil
		}
		sessions, receipts := 0, 0
		r.Sessions(0, func(s session.Info) bool {
			idleMs := open.TimeMs - s.LastActiveMs
			if s.Owner == open.Owner && idleMs <= st.Limits.SessionExpiryMs {
				sessions++
				if idleMs <= session.RestMs { // the next seal may remove older receipts, and it needs a transition
					receipts += s.Held
				}
			}
			return true
		})
		// An owner with few sessions is no leak: it may hold the fills of a sweep, and be restarting.
		if fewSessions && sessions > most/2 || fewReceipts && receipts > st.Receipts/2 && sessions >= leakedSessions {
			return fail(wire.ReasonSessionLimit, "%q has %d open sessions with %d unacknowledged receipts and fills; "+
				"close some, or see `holdfast cluster sessions end`",
				open.Owner, sessions, receipts)
		}
		return nil
	})
}

// leakedSessions is the least number of sessions for which an owner is refused because of their receipts.
const leakedSessions = 16

// spareSessions is how many sessions the command line of one identity may have, however full the table is.
const spareSessions = 16

// mayHaveSpare reports whether the table is nearly full, and the owner may open a session beyond its limit.
func (q *sequencerService) mayHaveSpare(ctx context.Context, open *command.SessionOpen) bool {
	st := q.cfg.Machine.Status()
	if most := int(st.Limits.Sessions); st.Sessions < most-most/16 {
		return false
	}
	has := 0
	err := q.reader.readLocked(ctx, func(r *fsm.Reader) error {
		r.Sessions(0, func(s session.Info) bool {
			if s.Owner == open.Owner {
				has++
			}
			return has < spareSessions
		})
		return nil
	})
	return err == nil && has < spareSessions
}
