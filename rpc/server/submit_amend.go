package server

import (
	"slices"

	"github.com/holdfast-rollup/holdfast/fsm"
	"github.com/holdfast-rollup/holdfast/fsm/command"
	"github.com/holdfast-rollup/holdfast/fsm/session"
)

// boundAmends applies the rule of fsm.BoundedAmends in the leader, until the replicas may. It marks an amend that would
// add size as declined, which every replica rejects: as malformed, or with the claim's code in the session of a lease.
// Refusing the request instead would keep a retry from its first receipt, and leave a gap in the session.
//
// The leader's state lacks the entries in flight, so only the activation protects against a fill among those.
func (q *sequencerService) boundAmends(subs []command.Submission) {
	if !slices.ContainsFunc(subs, func(s command.Submission) bool { return s.Transition.Kind == command.Amend }) {
		return
	}
	if q.cfg.Machine.Status().MinVersion >= fsm.BoundedAmends {
		return
	}
	_ = q.cfg.Machine.Read(func(r *fsm.Reader) error { // fails only if this function does
		for i := range subs {
			s := &subs[i]
			if !s.Claim.Stated() && r.AddsSizeUnasked(&s.Transition) {
				s.Claim = command.Claim{Covers: command.Declined, Code: uint16(session.AmendAddsSize)}
			}
			if s.Transition.Kind == command.Amend { // an older leader drops the flag, and may get the retry
				s.Transition.Status = 0
			}
		}
		return nil
	})
}
