package server

import (
	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
	"github.com/holdfast-rollup/holdfast/fsm/state"
	"github.com/holdfast-rollup/holdfast/rpc/wire"
)

// The lease's session carries the orders of all traders, and its numbers have no gaps. If one invalid transition
// refused its whole request, the holder could only give the lease up. So under protocol 2 the server passes such a
// submission on as one that the holder has declined as malformed.

// standIn replaces an invalid transition, which the log may be unable to encode. The state rejects it, so a core that
// claims to have accepted the invalid one loses its lease.
var standIn = command.Transition{Kind: command.CancelAll}

// declineInvalid takes a decoded request with the decoder's error. If the request's session has protocol 2, it declines
// the invalid submissions, and returns an error only if something else is wrong.
func (q *sequencerService) declineInvalid(req *wire.Request, err error) error {
	if err != nil && !req.OnlyTransitionsInvalid {
		return err
	}
	status := q.cfg.Machine.Status()
	if !speaksProtocol2(&status.Lease, req.Session) && (err == nil || !q.wasLeased(&status, req.Session)) {
		return err
	}
	for i := range req.Submissions {
		s := &req.Submissions[i]
		kind := s.Transition.Kind
		forged := kind.FromInbox() && (kind != command.Deposit || !s.Claim.Stated())
		forged = forged || checkImport(&status.Genesis, kind) != nil
		if state.Rules(status.ProgramVersion).Allows(kind) && !forged {
			continue
		}
		if kind == 0 || forged { // the machine rejects a kind that is not active, so a retry stays the same submission
			s.Transition = standIn
		}
		if !s.Claim.Accepted {
			s.Claim = command.Claim{Covers: command.Declined, Code: uint16(state.Malformed)}
		}
	}
	return nil
}

func speaksProtocol2(l *fsm.Lease, reference uint64) bool {
	return l.Session == reference && l.Protocol == command.Protocol2
}

// wasLeased reports whether a session belongs to a lease before the newest one, whose protocol is no longer known. It
// executes nothing new, but its holder must still get the receipts of the valid submissions in a request.
func (q *sequencerService) wasLeased(status *fsm.Status, reference uint64) (leased bool) {
	if reference == status.Lease.Session {
		return false
	}
	id, _ := session.Split(reference)
	_ = q.cfg.Machine.Read(func(r *fsm.Reader) error { // fails only if this function does
		leased = r.Leased(id)
		return nil
	})
	return leased
}
